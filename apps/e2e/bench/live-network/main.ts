/**
 * Compares QUIC with WebSocket. The broker and the gateway run on this process's machine, behind a delayed
 * link. Each loss rate has a machine with a Chromium, whose viewers use both transports at the same time.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Transport } from '@ringwatch/live-client';
import type { Page } from 'playwright-core';
import { build } from 'rolldown';
import { launchChromium } from '../../src/browser.ts';
import { Lan } from '../../src/chaos/network/lan.ts';
import { delayLink } from '../../src/chaos/network/link-delay.ts';
import { PacketFilter } from '../../src/chaos/network/packet-filter.ts';
import type { Machine, Plan } from '../../src/chaos/network/plan.ts';
import { percentile, print, reportOf, sendReports, startSystem } from '../live-system.ts';
import { checkDelivery, listLatencies, sampleAges, type RangeMs } from './figures.ts';
import type { PageApi, Recording } from './page.ts';

const SERVER: Machine = 'client';
/** WebTransport requires a secure context, which a page has without TLS under a name in `localhost`. */
const SERVER_NAME = 'gateway.localhost';
const ROUND_TRIP_MS = 80;
const SITES = [
  { machine: 'b1', lossPercent: 0, change: 'NAT address' },
  { machine: 'b2', lossPercent: 2, change: 'interface address' },
  { machine: 'b3', lossPercent: 10, change: undefined },
] as const;
/** A free address of the network. */
const NAT_ADDRESS = '10.203.0.200';
const ROUND_MS = 100;
/** Each workload returns the hosts that report in a round. */
const WORKLOADS: Readonly<Record<string, (round: number) => number[]>> = {
  fast: () => [0],
  single: (round) => (round % 10 === 0 ? [0] : []),
  fleet: (round) => [round % 10],
};
/** Per site, workload and transport. */
const VIEWERS = 5;
const TRANSPORTS: readonly Transport[] = ['webtransport', 'websocket'];
const SETUP_MAX_MS = 120_000;
const SETTLE_MS = 2_000;
/** Longer than the time after which a client gives up a silent WebSocket. */
const CHANGE_MS = 13_000;

const { plan, chromium, durationMs } = JSON.parse(process.argv[2] ?? '') as {
  plan: Plan;
  chromium: string;
  durationMs: number;
};
const lan = new Lan(plan);
const filter = new PacketFilter(lan);
const sentReports = new Map<string, number>();

async function openViewers(machine: Machine, origin: string, script: string): Promise<Page> {
  const wrapper = join(plan.dataFolder, `chromium-${machine}`);
  const command = [
    ...lan.on(machine),
    `"${chromium}"`,
    '--no-proxy-server',
    `'--host-resolver-rules=MAP ${SERVER_NAME} ${lan.addressOf(SERVER)}'`,
  ];
  writeFileSync(wrapper, `#!/bin/sh\nexec ${command.join(' ')} "$@"\n`, { mode: 0o755 });
  const browser = await launchChromium(wrapper);
  const page = await browser.newPage({ bypassCSP: true });
  await page.goto(`${origin}/api/v1/live/capabilities`);
  await page.evaluate(script);
  const kinds = Object.keys(WORKLOADS).flatMap((workload) =>
    TRANSPORTS.map((transport) => [workload, transport] as const),
  );
  for (let viewer = 0; viewer < VIEWERS; viewer++)
    await page.evaluate(
      (all) => Promise.all(all.map((kind) => (globalThis as unknown as PageApi).watch(...kind))),
      kinds,
    );
  return page;
}

function createBatch(round: number): object[] {
  return Object.entries(WORKLOADS).flatMap(([workload, selectHosts]) => {
    const hosts = selectHosts(round);
    sentReports.set(workload, (sentReports.get(workload) ?? 0) + hosts.length);
    return hosts.map((host) => reportOf(`${workload}-${host}`, 4));
  });
}

/** Changes the address that the gateway sees, without notice to the browser. */
async function translateAddress(machine: Machine): Promise<void> {
  const own = lan.addressOf(machine);
  const outbound = `type filter hook postrouting priority 0; ip saddr ${own} ip saddr set ${NAT_ADDRESS};`;
  const inbound = `type filter hook prerouting priority 0; ip daddr ${own} drop; ip daddr set ${own};`;
  await lan.run(
    machine,
    'nft',
    `table ip translation { chain outbound { ${outbound} }; chain inbound { ${inbound} }; }`,
  );
}

async function observe(observedMs: number): Promise<RangeMs> {
  const fromMs = Date.now();
  await sleep(observedMs);
  return { fromMs, toMs: Date.now() };
}

/** Prints a percentile of the QUIC viewers, against that of the WebSocket viewers. */
function compare(
  name: string,
  share: number,
  viewers: readonly Recording[],
  measure: (viewer: Recording) => number[],
): void {
  const summarize = (transport: Transport): number =>
    percentile(viewers.filter((viewer) => viewer.transport === transport).flatMap(measure), share);
  print(`${name}, QUIC compared with WebSocket`, summarize('webtransport'), 'ms', summarize('websocket'));
}

const setupTimer = setTimeout(() => {
  throw new Error(`the viewers did not connect within ${SETUP_MAX_MS} ms; check that QUIC is available`);
}, SETUP_MAX_MS);
await lan.connect();
await filter.reset();
// The machine answers ARP requests for this address, and does not send from it.
await lan.ip(SITES[0].machine, `address add ${NAT_ADDRESS}/24 dev eth0`);
await delayLink(lan, SERVER, ROUND_TRIP_MS / 2);
const system = await startSystem('--listen', lan.addressOf(SERVER), '--insecure', '--quic-port', '0');
const origin = `http://${SERVER_NAME}:${new URL(system.gateway.http).port}`;
const { output } = await build({
  input: join(import.meta.dirname, 'page.ts'),
  platform: 'browser',
  resolve: { conditionNames: ['@ringwatch/source', 'browser'] },
  output: { format: 'iife' },
  write: false,
});
const pages = await Promise.all(SITES.map(({ machine }) => openViewers(machine, origin, output[0].code)));
clearTimeout(setupTimer);

const sending = sendReports(system, durationMs + CHANGE_MS + 2.5 * SETTLE_MS, createBatch, ROUND_MS);
await sleep(SETTLE_MS);
for (const { machine, lossPercent } of SITES)
  if (lossPercent > 0) await filter.cut([SERVER], [machine], `numgen random mod 100 < ${lossPercent}`);
const lossy = await observe(durationMs);
await filter.reset();
await sleep(SETTLE_MS);
await Promise.all([translateAddress(SITES[0].machine), lan.renumber(SITES[1].machine)]);
const changed = await observe(CHANGE_MS);
await sending;
await sleep(SETTLE_MS);

for (const [index, { lossPercent, change }] of SITES.entries()) {
  const text = await (pages[index] as Page).evaluate(() =>
    JSON.stringify((globalThis as unknown as PageApi).recordings),
  );
  const recordings = JSON.parse(text) as Recording[];
  for (const [workload, sent] of sentReports) {
    const viewers = recordings.filter((viewer) => viewer.workload === workload);
    for (const viewer of viewers) checkDelivery(viewer, sent);
    compare(`${workload}, ${lossPercent}% loss: p99 age`, 0.99, viewers, (viewer) =>
      sampleAges(viewer, lossy),
    );
    compare(`${workload}, ${lossPercent}% loss: p99 latency`, 0.99, viewers, (viewer) =>
      listLatencies(viewer, lossy),
    );
    if (change !== undefined && workload === 'fast')
      compare(`new ${change}: highest age`, 1, viewers, (viewer) => sampleAges(viewer, changed));
  }
  const fallbacks = recordings.filter(
    ({ transport, interruptions }) => transport === 'webtransport' && interruptions > 0,
  );
  print(
    `${lossPercent}% loss, then ${change ?? 'no'} change: QUIC viewers that fell back`,
    fallbacks.length,
    'viewers',
  );
}
process.exit(0);
