/** The page over QUIC: the choice of transport, changes of address, and the fallback to WebSocket. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { BrowserContext, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import type { Launched } from '../launcher.ts';
import { quicChildOf } from '../quic-child.ts';
import { UdpRelay } from '../udp-relay.ts';
import { openContext, sharedSystem } from './default-system.ts';

const WAIT = { timeout: 30_000, interval: 100 };
const HOST = 'numbered';
const REPORT_EVERY_MS = 500;
const OPEN = { loss: 0, delayMs: 0 };
const BLOCKED = { loss: 1, delayMs: 0 };

let system: Launched;
let browser: BrowserContext;
let relay: UdpRelay;
let page: Page;
let reporter: Promise<void> | undefined;
const reporting = new AbortController();
/** The number of the last acknowledged report. */
let reported = 0;
let errors: string[];

/** Sends reports whose only value is their number, so that a chart shows which ones it lacks. */
async function reportNumbers(): Promise<void> {
  while (!reporting.signal.aborted) {
    const report = { hostId: HOST, timestamp: Date.now() / 1_000, intervalMs: REPORT_EVERY_MS };
    const body = JSON.stringify({ ...report, metrics: { sequence: reported + 1 } });
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    // A retry is idempotent, because it repeats the timestamp.
    await vi.waitUntil(async () => (await fetch(`${system.broker}/api/v1/reports`, request)).ok, WAIT);
    reported++;
    await sleep(REPORT_EVERY_MS);
  }
}

/** Sends the page's QUIC sessions through the relay, and counts them in `globalThis.sessions`. */
async function useRelay(): Promise<void> {
  // The page's Content Security Policy allows only the gateway's own QUIC port.
  await (await browser.newCDPSession(page)).send('Page.setBypassCSP', { enabled: true });
  await page.addInitScript((port) => {
    let sessions = 0;
    globalThis.WebTransport = class extends globalThis.WebTransport {
      constructor(url: string | URL, options?: WebTransportOptions) {
        super(Object.assign(new URL(url), { port }), options);
        Object.assign(globalThis, { sessions: ++sessions });
      }
    };
  }, String(relay.port));
}

async function openChart(): Promise<void> {
  await page.goto(`${system.url}hosts/${HOST}`);
  await page.getByRole('button', { name: /in numbers/ }).click(WAIT);
}

/** The numbers of the newest reports in the chart, newest first. */
async function charted(): Promise<number[]> {
  return (await page.locator('.chart-table td').allTextContents()).map(Number);
}

async function hasGap(): Promise<boolean> {
  return (await charted()).some((number, i, all) => number !== (all[0] as number) - i);
}

/** Waits until the page is live over `transport`, and has charted a report that was sent after this call. */
async function expectLiveOver(transport: 'QUIC' | 'WebSocket'): Promise<void> {
  const button = page.getByRole('button', { name: `Transport: ${transport}` });
  await button.waitFor(WAIT);
  const inFlight = reported + 1;
  await expect.poll(async () => (await charted())[0], WAIT).toBeGreaterThan(inFlight);
  expect([await button.count(), await page.locator('.pill').textContent()]).toEqual([1, 'Live']);
  // A gap would scroll out of the table after 30 s.
  await expect.poll(hasGap, { ...WAIT, timeout: 15_000 }).toBe(false);
}

/** Prints the time from `fault` until the page is live over WebSocket. */
async function expectFallback(cause: string, fault: () => unknown): Promise<void> {
  const startMs = performance.now();
  await fault();
  const isLive = '.app[data-phase="live"] [aria-label^="Transport: WebSocket"]';
  await expect.poll(() => page.locator(isLive).count(), WAIT).toBe(1);
  console.info(`${cause}: live over WebSocket after ${Math.round(performance.now() - startMs)} ms`);
  await expectLiveOver('WebSocket');
}

async function setHidden(hidden: boolean): Promise<void> {
  await page.evaluate((value) => {
    Object.defineProperty(document, 'hidden', { value, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'));
  }, hidden);
}

beforeAll(async () => {
  [system, browser] = await Promise.all([sharedSystem(), openContext()]);
  relay = await UdpRelay.open(Number(new URL(system.url).port));
  reporter = reportNumbers();
  await vi.waitUntil(async () => (await fetch(`${system.url}api/v1/hosts/${HOST}`)).ok, WAIT);
});

afterAll(async () => {
  reporting.abort();
  await Promise.allSettled([reporter, browser?.close(), relay?.close()]);
});

beforeEach(async () => {
  relay.conditions = OPEN;
  errors = [];
  page = await browser.newPage();
  page.on('pageerror', (error) => errors.push(error.message));
});

afterEach(async () => {
  await page.close();
  expect(errors).toEqual([]);
});

test('npm start shows a moving chart over QUIC, and the choice of WebSocket is remembered', async () => {
  page.on('console', (message) => {
    if (message.type() === 'error') errors.push(message.text());
  });
  const choose = async (name: string): Promise<void> => {
    await page.getByRole('button', { name: /^Transport/ }).click();
    await page.getByRole('button', { name, exact: true }).click();
    await page.keyboard.press('Escape');
  };
  await openChart();
  await expectLiveOver('QUIC');
  await choose('WebSocket');
  await expectLiveOver('WebSocket');
  await openChart();
  await expectLiveOver('WebSocket');
  await choose('QUIC');
  await expectLiveOver('QUIC');
  expect(errors).toEqual([]);
});

test(
  "a session survives ten changes of the client's port, and falls back when UDP is blocked",
  { tags: ['full'] },
  async () => {
    await useRelay();
    await openChart();
    await expectLiveOver('QUIC');
    for (let change = 0; change < 10; change++) {
      relay.changeClientPorts();
      await expectLiveOver('QUIC');
      expect(relay.packetsFromServer).toBeGreaterThan(0);
    }
    expect(await page.evaluate('sessions')).toBe(1);
    await expectFallback('UDP blocked later', () => (relay.conditions = BLOCKED));
  },
);

test(
  'with UDP blocked from the start, the page is live over WebSocket and gives the reason',
  { tags: ['full'] },
  async () => {
    await useRelay();
    relay.conditions = BLOCKED;
    await expectFallback('UDP blocked at the start', openChart);
    await page.getByRole('button', { name: /^Transport/ }).click();
    const status = page.locator('.transport-panel').getByRole('status');
    await expect.poll(() => status.textContent(), WAIT).toMatch(/use WebSocket\. QUIC is unavailable: \w/);
  },
);

test(
  'a hidden tab skips reports, and its chart has no gap after it is shown again',
  { tags: ['full'] },
  async () => {
    await openChart();
    await expectLiveOver('QUIC');
    await setHidden(true);
    await expect.poll(hasGap, WAIT).toBe(true);
    await setHidden(false);
    await expectLiveOver('QUIC');
    expect(await page.getByText('cannot keep up').count()).toBe(0);
  },
);

test(
  'the page falls back to WebSocket without a gap when the QUIC process is killed',
  { tags: ['full'] },
  async () => {
    const isGateway = (pid: number): boolean =>
      readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('visualization-gateway/bundle/main.js');
    const gateway = (await system.children()).find(isGateway) as number;
    const child = quicChildOf(gateway);
    await openChart();
    await expectLiveOver('QUIC');
    await expectFallback('QUIC process killed', () => process.kill(child, 'SIGKILL'));
    await expect.poll(() => quicChildOf(gateway), WAIT).not.toBe(child); // The gateway restarts it.
  },
);
