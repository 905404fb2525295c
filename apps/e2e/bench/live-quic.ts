/**
 * The QUIC figures of the `live` benchmark, with Chromium as the client. The browser only moves bytes and
 * records when they arrive, and this process decodes them.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { DatagramReceiver } from '@ringwatch/live';
import type { BrowserContext, Page } from 'playwright-core';
import { quicChildOf } from '../src/quic-child.ts';
import { UdpRelay } from '../src/udp-relay.ts';
import { percentile, print, reportOf, sendReports, type LiveSystem } from './live-system.ts';

const LINK = { loss: 0.05, delayMs: 50 };
/** Longer than the repair of a loss at the end of the run takes. */
const DRAIN_MS = 3_000;
const ACK_TICK_MS = 100;
/** Chromium delays concurrent handshakes of one page, so each of these pages connects in sequence. */
const CONNECTING_PAGES = 4;
const CHILD_TARGET_MB = 300;

type Path = 'stream' | 'datagram';

/** The delay of an update, from the gateway's encoding to its arrival in the browser. */
interface Delay {
  readonly path: Path;
  readonly ms: number;
}

/** The functions that the benchmark adds to a page. */
interface PageApi {
  /** Opens a session and its stream with a new ticket, at `port` if it is set. */
  dial(port?: number): Promise<[WebTransport, WebTransportBidirectionalStream]>;
  write(bytes: number[]): Promise<void>;
  arrived(path: Path, bytes: number[], atMs: number): Promise<void>;
}

interface Ticket {
  readonly url: string;
  readonly ticket: string;
  readonly certificateHashes: readonly { readonly algorithm: string; readonly value: string }[];
}

/** Opens a document of the gateway's origin that runs no script, once QUIC is available. */
async function openPage(browser: BrowserContext, { gateway }: LiveSystem): Promise<Page> {
  const page = await browser.newPage();
  await (await browser.newCDPSession(page)).send('Page.setBypassCSP', { enabled: true });
  for (let attempt = 0; ; attempt++) {
    const text = (await (await page.goto(`${gateway.http}/api/v1/live/capabilities`))?.text()) ?? '';
    if (!text.includes('"available":false')) break;
    if (attempt === 50) throw new Error(`QUIC is unavailable: ${text}`);
    await sleep(200);
  }
  await page.evaluate(() => {
    (globalThis as unknown as PageApi).dial = async (port) => {
      const response = await fetch('/api/v1/live/tickets', { method: 'POST' });
      if (!response.ok) throw new Error(await response.text());
      const { url, ticket, certificateHashes } = (await response.json()) as Ticket;
      const address = new URL(`${url}?ticket=${ticket}`);
      if (port !== undefined) address.port = String(port);
      const serverCertificateHashes = certificateHashes.map(({ algorithm, value }) => {
        return { algorithm, value: Uint8Array.from(atob(value), (char) => char.charCodeAt(0)) };
      });
      const session = new WebTransport(address, { serverCertificateHashes });
      await session.ready;
      return [session, await session.createBidirectionalStream()];
    };
  });
  return page;
}

/** Subscribes to a host through the relay, and appends the delay of each update to `delays`. */
async function watchHost(page: Page, relay: UdpRelay, hostId: string, delays: Delay[]): Promise<void> {
  const early: number[][] = [];
  let write = (bytes: number[]): void => void early.push(bytes);
  const receiver = new DatagramReceiver((bytes) => write([...bytes]));
  await page.exposeFunction('arrived', (path: Path, bytes: number[], atMs: number) => {
    const receive = path === 'stream' ? 'receiveStream' : 'receiveDatagram';
    for (const frame of receiver[receive](Uint8Array.from(bytes), performance.now())) {
      if (frame.type === 'update' && frame.reports.length > 0)
        delays.push({ path, ms: atMs - frame.serverTimeMs });
    }
  });
  await page.evaluate(async (port) => {
    const api = globalThis as unknown as PageApi;
    const [session, stream] = await api.dial(port);
    const writer = stream.writable.getWriter();
    api.write = (bytes) => writer.write(Uint8Array.from(bytes));
    const forward = async (path: Path, readable: ReadableStream<Uint8Array>): Promise<void> => {
      const reader = readable.getReader();
      for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read())
        void api.arrived(path, [...chunk.value], Date.now());
    };
    void forward('stream', stream.readable);
    void forward('datagram', session.datagrams.readable);
  }, relay.port);
  write = (bytes) => {
    // A write fails only when the page closes. A session that ends early shows as missing samples.
    page.evaluate((sent) => (globalThis as unknown as PageApi).write(sent), bytes).catch(() => undefined);
  };
  early.forEach(write);
  receiver.send({ type: 'subscribe', id: 'bench', hosts: { ids: [hostId] } });
  const timer = setInterval(() => receiver.tick(performance.now()), ACK_TICK_MS);
  page.once('close', () => clearInterval(timer));
}

/**
 * Two sessions receive ten updates per second over the same link. One host changes its metadata with every
 * report, which makes the gateway send all its updates on the stream.
 */
export async function measureDelay(
  browser: BrowserContext,
  system: LiveSystem,
  quicPort: number,
  durationMs: number,
): Promise<void> {
  const relay = await UdpRelay.open(quicPort);
  const delays: Record<Path, Delay[]> = { stream: [], datagram: [] };
  const pages = [await openPage(browser, system), await openPage(browser, system)] as const;
  relay.conditions = { ...LINK, loss: 0 };
  await watchHost(pages[0], relay, 'datagram', delays.datagram);
  await watchHost(pages[1], relay, 'stream', delays.stream);
  const batch = (round: number): object[] => [reportOf('datagram', 4), reportOf('stream', 4, 1_000 + round)];
  await sendReports(system, 1_000, batch);
  delays.datagram.length = delays.stream.length = 0;
  relay.conditions = LINK;
  await sendReports(system, durationMs, batch);
  await sleep(DRAIN_MS);
  await Promise.all(pages.map((page) => page.close()));
  await relay.close();
  if (delays.stream.some(({ path }) => path === 'datagram')) throw new Error('the baseline used datagrams');
  const delayAt = (share: number, of: readonly Delay[]): number =>
    percentile(
      of.map(({ ms }) => ms),
      share,
    );
  const direct = delays.datagram.filter(({ path }) => path === 'datagram');
  const [all, stream] = [delays.datagram, delays.stream];
  print(
    'p95 delay of datagrams, compared with the stream',
    delayAt(0.95, direct),
    'ms',
    delayAt(0.95, stream),
  );
  print('updates that needed a repair', 100 * (1 - direct.length / all.length), '%');
  print('p95 delay with repairs, compared with the stream', delayAt(0.95, all), 'ms', delayAt(0.95, stream));
  print('p99 delay with repairs, compared with the stream', delayAt(0.99, all), 'ms', delayAt(0.99, stream));
}

/** Each connect fetches a ticket, opens a session, waits for the gateway's first bytes, and closes. */
export async function measureConnects(
  browser: BrowserContext,
  system: LiveSystem,
  connects: number,
): Promise<void> {
  const pages = await Promise.all(Array.from({ length: CONNECTING_PAGES }, () => openPage(browser, system)));
  const childPid = quicChildOf(system.gateway.pid);
  const greeting: number[] = [];
  new DatagramReceiver((bytes) => greeting.push(...bytes)).tick(0);
  const connectInSequence = async ([count, bytes]: readonly [number, number[]]): Promise<void> => {
    for (let done = 0; done < count; done++) {
      const [session, stream] = await (globalThis as unknown as PageApi).dial();
      await stream.writable.getWriter().write(Uint8Array.from(bytes));
      if ((await stream.readable.getReader().read()).done) throw new Error('a session got no welcome');
      session.close();
    }
  };
  const share = [Math.ceil(connects / pages.length), greeting] as const;
  await Promise.all(pages.map((page) => page.evaluate(connectInSequence, share)));
  // The read fails if the child was restarted, which would have reset its memory.
  const peakKib = Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${childPid}/status`, 'utf8'))?.[1]);
  print(
    `peak memory of the child after ${connects} connects`,
    (peakKib * 1_024) / 1e6,
    'MB',
    CHILD_TARGET_MB,
  );
}
