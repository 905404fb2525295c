/**
 * Measures live updates. Each part runs against a new broker and gateway.
 *
 * - `delay`: QUIC datagrams and the reliable stream, with 5% loss each way and a round trip of 100 ms.
 * - `viewers`: CPU per frame and memory with 10,000 WebSocket viewers, 500 of which receive updates.
 * - `stalled`: the memory of a WebSocket viewer that stops reading.
 * - `connects`: the memory of the WebTransport child process after 20,000 sessions.
 * - `network`: QUIC and WebSocket under packet loss and address changes. It runs only if named, because it
 *   needs root, nftables, vde-switch and vde-wirefilter.
 *
 * In `delay`, the p95 of all updates becomes the delay of a repair once more than 5% of them need one.
 * `viewers` needs a limit of open files (`ulimit -n`) of at least 11,000.
 *
 * usage: npm run bench -- live [scale of counts and durations, default 1] [parts, default all, with commas]
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { stopAll } from '@ringwatch/testing';
import type { BrowserContext } from 'playwright-core';
import { openBrowser } from '../src/browser.ts';
import { turnOffSelfReports } from '../src/system.ts';
import { measureNetwork } from './live-network/launch.ts';
import { measureConnects, measureDelay } from './live-quic.ts';
import { startSystem, type LiveSystem } from './live-system.ts';
import { measureStalled, measureViewers } from './live-viewers.ts';

const EXIT_USAGE = 64;

const scale = Number(process.argv[2] ?? 1);
const scaled = (full: number): number => Math.ceil(full * scale);

const PARTS: Readonly<Record<string, () => Promise<void>>> = {
  delay: () => withQuic((browser, system, port) => measureDelay(browser, system, port, scaled(120_000))),
  network: () => measureNetwork(scaled(55_000)),
  viewers: async () => measureViewers(await startSystem(), scaled(10_000), Math.max(1_000, scaled(5_000))),
  stalled: async () => measureStalled(await startSystem()),
  connects: () => withQuic((browser, system) => measureConnects(browser, system, scaled(20_000))),
};

async function withQuic(
  measure: (browser: BrowserContext, system: LiveSystem, quicPort: number) => Promise<void>,
): Promise<void> {
  const probe = createSocket('udp4');
  await once(probe.bind(0, '127.0.0.1'), 'listening');
  const { port } = probe.address();
  await once(probe.close(), 'close');
  const system = await startSystem('--quic-port', String(port));
  const browser = await openBrowser();
  try {
    await measure(browser, system, port);
  } finally {
    await browser.close();
  }
}

const parts = process.argv[3]?.split(',') ?? Object.keys(PARTS).filter((part) => part !== 'network');
if (!(scale > 0) || parts.some((part) => !Object.hasOwn(PARTS, part))) {
  console.error(`usage: npm run bench -- live [SCALE above 0] [${Object.keys(PARTS).join(',')}]`);
  process.exit(EXIT_USAGE);
}
turnOffSelfReports();
for (const part of parts) {
  try {
    await PARTS[part]?.();
  } finally {
    await stopAll();
  }
}
process.exit(0);
