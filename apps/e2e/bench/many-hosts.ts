/**
 * Runs one broker with many hosts that report every ten seconds. Measures event-loop stalls and
 * acknowledgement latency, with and without a snapshot in progress.
 *
 * The broker uses the embedded store, and a batch has 20 reports.
 *
 * usage: npm run bench -- many-hosts [hosts, default 100000] [seconds, default 120]
 */
import { mkdtempSync, readdirSync, watch } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { appMain } from '../src/system.ts';
import { SteadyLoad, type Span } from './acknowledgements.ts';

const INTERVAL_SECONDS = 10;
const PARTITIONS = 16;
const LOOK_EVERY_MS = 250;
/** The event-loop monitor's sampling interval, which is included in every sample. */
const SAMPLE_MS = 10;
const TARGETS = { pauseMs: 30, laterMs: 100 };

/** The longest event-loop stall in one span of the run. */
interface Pause extends Span {
  readonly ms: number;
}

const hosts = Number(process.argv[2] ?? 100_000);
const seconds = Number(process.argv[3] ?? 120);
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-hosts-'));

function start(app: string, ...flags: string[]): Promise<ChildApp> {
  const args = ['--http-port', '0', '--grpc-port', '0', '--data-dir', join(folder, app), ...flags];
  return ChildApp.start({ main: appMain(app), args });
}

/** Starts a broker whose hourly quota of new hosts admits all hosts. */
async function startBroker(): Promise<ChildApp> {
  const sync = await start('config-sync');
  const answer = await fetch(`${sync.http}/api/v1/config/brokers/settings`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ limits: { newHostsPerHourMax: 10 * hosts } }),
  });
  if (!answer.ok) throw new Error(await answer.text());
  return start('broker', '--consul-url', sync.http);
}

/** Records the time spans in which snapshots are written. */
function watchSnapshots(path: string): Span[] {
  const spans: Span[] = [];
  const begun = new Map<string, number>();
  watch(path, (_event, name) => {
    const isThere = readdirSync(path).includes(name ?? '');
    if (name?.endsWith('.part') !== true) return;
    if (isThere && !begun.has(name)) begun.set(name, Date.now());
    if (!isThere) spans.push({ fromMs: begun.get(name) ?? Date.now(), untilMs: Date.now() });
  });
  return spans;
}

async function pausesOf({ http }: ChildApp, untilMs: number): Promise<Pause[]> {
  const pauses: Pause[] = [];
  for (let fromMs = Date.now(); fromMs < untilMs; fromMs = Date.now()) {
    await sleep(LOOK_EVERY_MS);
    const text = await (await fetch(`${http}/metrics`)).text();
    const longest = /^nodejs_eventloop_lag_max_seconds\{.*\} (\S+)$/m.exec(text)?.[1];
    pauses.push({ fromMs, untilMs: Date.now(), ms: Number(longest) * 1_000 - SAMPLE_MS });
  }
  return pauses;
}

function print(name: string, value: number, targetMs?: number): void {
  const round = (number: number): number => Number(number.toPrecision(3));
  const against = targetMs === undefined ? {} : { against: `${targetMs} ms`, ratio: round(value / targetMs) };
  console.log(JSON.stringify({ bench: 'many-hosts', name, value: round(value), unit: 'ms', ...against }));
}

const broker = await startBroker();
const load = new SteadyLoad({
  reportsPerSecond: hosts / INTERVAL_SECONDS,
  partitions: PARTITIONS,
  hosts,
  brokers: [broker.grpc],
});
await sleep(2 * INTERVAL_SECONDS * 1_000); // Until every host is known.
const snapshots = watchSnapshots(join(folder, 'broker', 'raft', 'snapshots'));
const whole = { fromMs: Date.now(), untilMs: Date.now() + seconds * 1_000 };
const pauses = await pausesOf(broker, whole.untilMs);
const isBeside = (span: Span): boolean =>
  snapshots.some(({ fromMs, untilMs }) => fromMs <= span.untilMs && span.fromMs <= untilMs);
const [beside, without] = [pauses.filter(isBeside), pauses.filter((pause) => !isBeside(pause))];
const longest = (of: readonly Pause[]): number => Math.max(...of.map(({ ms }) => ms));
const latest = (of: readonly Span[]): number =>
  Math.max(...of.flatMap((span) => load.tookMs(span).at(-1) ?? 0));
console.error(`many-hosts: ${snapshots.length} snapshots in ${seconds} s`);
print('longest event-loop stall during a snapshot', longest(beside), TARGETS.pauseMs);
print('longest event-loop stall otherwise', longest(without));
print('maximum acknowledgement latency without a snapshot', latest(without));
print('additional latency during a snapshot', latest(beside) - latest(without), TARGETS.laterMs);
print('acknowledgement latency, p99', load.p99Ms(whole));
await load.end();
await stopAll();
process.exit(0);
