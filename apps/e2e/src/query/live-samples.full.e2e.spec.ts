/** Live samples over WebSocket and QUIC, with TLS and tokens. Five brokers make relays necessary. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LiveClient, type LiveClientOptions, type OpenSession } from '@ringwatch/live-client';
import { stopAll } from '@ringwatch/testing';
import { CERTIFICATE_FILES } from '@ringwatch/tls';
import { ProbeSession } from '@ringwatch/webtransport/probe';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { guardedFolder } from '../certified.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { proxyTo } from './gateway-proxy.ts';
import { startGuardedSystem } from './guarded-system.ts';

const WAIT = { timeout: 60_000, interval: 25 };
const SAMPLES = 10_000;
const ROUNDS = 10;
const HOSTS = 50;
const START_MS = Date.now() - 60_000;

afterAll(stopAll);

/** Has one numbered sample per host, and as many outside the filter and outside the token's scope. */
function encodeRequest(first: number, name = 'numbered'): Buffer<ArrayBuffer> {
  const series = Array.from({ length: HOSTS }, (_, host) =>
    [
      { __name__: name, instance: `web-${host}:9100` },
      { __name__: 'other', instance: `web-${host}:9100` },
      { __name__: name, instance: `db-${host}:9100` },
    ].map((labels) => ({ labels, timesMs: [START_MS + first], values: [first + host] })),
  );
  return encodeWriteRequest(series.flat());
}

class Subscriber {
  readonly client: LiveClient;
  readonly numbers: number[] = [];
  /** The events other than samples and delays. */
  readonly others: string[] = [];
  overQuic = 0;

  constructor(options: LiveClientOptions) {
    this.client = new LiveClient(options);
    const reading = this.#read();
    onTestFinished(async () => {
      this.client.close();
      await reading;
    });
  }

  async #read(): Promise<void> {
    for await (const event of this.client.subscribeSamples({ metrics: { names: ['numbered'] } })) {
      if (event.type === 'samples') {
        this.numbers.push(...event.samples.map(({ value }) => value));
        if (this.client.state.transport === 'webtransport') this.overQuic += event.samples.length;
      } else if (event.type !== 'status') this.others.push(Object.values(event).join(' '));
    }
  }
}

/** Real QUIC sessions, which `cut` ends without notice to the gateway. */
function quicSessions(): { openSession: OpenSession; cut: () => Promise<void> } {
  const probes: ProbeSession[] = [];
  const cut = async (): Promise<void> => {
    await Promise.all(probes.map((probe) => probe.kill()));
  };
  onTestFinished(cut);
  const openSession: OpenSession = (target, events) => {
    const probe = new ProbeSession({
      ...target,
      onStream: (bytes) => events.stream(bytes),
      onDatagram: (bytes) => events.datagram(bytes),
    });
    probes.push(probe);
    void probe.closed.then(() => events.closed('the session was cut'));
    return { send: (bytes) => probe.write(bytes), close: () => void probe.kill() };
  };
  return { openSession, cut };
}

test('10,000 samples arrive once each despite retries, disconnects and a killed broker', async () => {
  const { brokers, gateway, webTokenFile } = await startGuardedSystem(5, ['--quic-port', '0']);
  const ca = readFileSync(
    join((await guardedFolder('operator', 'operator')) ?? '', CERTIFICATE_FILES.ca),
    'utf8',
  );
  const credentials = { token: readFileSync(webTokenFile, 'utf8').trim(), ca };
  const proxy = await proxyTo(gateway);
  const { openSession, cut: cutQuic } = quicSessions();
  const write = (first: number, name?: string): Promise<void> =>
    vi.waitFor(() => remoteWrite(brokers.at(-1)?.http ?? '', encodeRequest(first, name)), WAIT);
  // A partition that starts after the subscription causes a reset.
  await write(0, 'early');
  const socket = new Subscriber({ gateways: [proxy.url], ...credentials });
  const quic = new Subscriber({ gateways: [gateway.http], openSession, ...credentials });
  let sent = 0;
  const sendHalfRound = async (): Promise<void> => {
    for (const end = sent + SAMPLES / ROUNDS / 2; sent < end; sent += HOSTS) await write(sent);
  };
  await vi.waitFor(() => expect([socket.others, quic.others]).toEqual([['started'], ['started']]), WAIT);
  for (let round = 0; round < ROUNDS; round++) {
    await vi.waitFor(() => expect(quic.client.state.transport).toBeDefined(), WAIT);
    quic.client.setTransport('auto'); // Skips the backoff after a failed session.
    await vi.waitFor(() => expect(quic.client.state.transport).toBe('webtransport'), WAIT);
    await sendHalfRound();
    // Every subscription starts at the gateway's first broker.
    const fault = round === 4 ? brokers[0]?.kill() : cutQuic().then(proxy.cut);
    await write(sent - HOSTS);
    await Promise.all([fault, sendHalfRound()]);
    for (const { numbers } of [socket, quic])
      await vi.waitFor(() => expect(new Set(numbers).size).toBe(sent), WAIT);
  }
  for (const { numbers, others } of [socket, quic]) {
    expect(numbers.toSorted((a, b) => a - b)).toEqual(Array.from({ length: SAMPLES }, (_, at) => at));
    expect(others).toEqual(['started']);
  }
  expect(quic.overQuic).toBeGreaterThan(SAMPLES / ROUNDS);
});
