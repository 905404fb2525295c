/**
 * Missed evaluations, and the CPU of ringwatch compared with Prometheus 3 on the same rules and data: 200
 * rules over the reports of 1,000 hosts, or the published rules in ECOSYSTEM_DIR over node exporter targets.
 *
 * 1. All servers run at the same time. They hold ten minutes of data, and receive more every 15 s.
 * 2. Each server has a twin with the same input and no rules. The CPU of the rules is their difference over
 *    the same period, in which both flush and merge. Failed evaluations include the warm-up.
 * 3. The run fails if an evaluation fails, or if the servers have different numbers of active alerts.
 * 4. The published rules are so cheap that JIT compilation dominates their first minutes. All servers
 *    therefore run them at a short interval first, unless --cold is given.
 *
 * With few targets, the result is a small difference of large figures; `published 200 2 --cold` is steadier.
 *
 * usage: npm run bench -- alerts [hosts, default 1000] [rules, 200] [measured intervals, 4] [flags]
 *        npm run bench -- alerts published [targets, default 30] [measured intervals, 3] [flags]
 *        flags: --redis or --both-stores, --brokers N (1), --warm-up SECONDS (30), --cold,
 *        --rules N (repeats the published rules)
 */
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { stopAll } from '@ringwatch/testing';
import { turnOffSelfReports } from '../src/system.ts';
import { cpuMsOf } from '../src/process-usage.ts';
import { STORE_OPTIONS, storesOf } from './compared-stores.ts';
import { SCRAPE_SECONDS } from './exporter-fleet.ts';
import { startRulePrometheus, startRuleSystem, type RuleServer } from './rule-servers.ts';
import { HISTORY_SECONDS, publishedWorkload, reportWorkload } from './rule-workloads.ts';

/** Covers the startup and the loading of the history. */
const SETUP_SECONDS = 180;
/** As many evaluations as in the first eleven minutes at the published interval. */
const RUN_IN = { interval: '2s', seconds: 45 };
/** Alerts on noisy values may differ, because the servers evaluate at different times. */
const ALERTS_TOLERANCE = 0.3;
const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    ...STORE_OPTIONS,
    'warm-up': { type: 'string', default: '30' },
    rules: { type: 'string' },
    cold: { type: 'boolean', default: false },
  },
});
const isPublished = positionals[0] === 'published';
const hosts = Number(isPublished ? (positionals[1] ?? 30) : (positionals[0] ?? 1_000));
const ruleCount = isPublished ? Number(flags.rules ?? 1) : Number(positionals[1] ?? 200);
const intervals = Number(positionals[2] ?? (isPublished ? 3 : 4));
const brokers = Number(flags.brokers);
const warmUpSeconds = Number(flags['warm-up']);
if (
  ![hosts, ruleCount, intervals, brokers, warmUpSeconds].every(
    (value) => Number.isInteger(value) && value > 0,
  )
)
  throw new Error('usage: npm run bench -- alerts [HOSTS RULES | published TARGETS] [INTERVALS] [FLAGS]');
const aheadSeconds = SETUP_SECONDS + warmUpSeconds + intervals * SCRAPE_SECONDS;
const workload = isPublished
  ? await publishedWorkload(hosts, flags.rules === undefined ? undefined : ruleCount)
  : reportWorkload(hosts, ruleCount, aheadSeconds);

interface Pair {
  readonly name: string;
  readonly server: RuleServer;
  readonly twin: RuleServer;
}

interface Usage {
  readonly cores: number;
  readonly evaluated: number;
}

const servers: RuleServer[] = [];
const missedInWarmUp = new Map<RuleServer, number>();
let sentUntil = Math.floor(Date.now() / 1_000) - HISTORY_SECONDS;

function rounded(value: number): number {
  return Number(value.toPrecision(3));
}

function print(name: string, value: number, unit: string, more: object = {}): void {
  console.log(JSON.stringify({ bench: 'alerts', name, value: rounded(value), unit, ...more }));
}

async function startPair(name: string, start: () => Promise<RuleServer>): Promise<Pair> {
  const server = await start();
  servers.push(server);
  const twin = await start();
  servers.push(twin);
  return { name, server, twin };
}

async function sendUntilNow(): Promise<void> {
  const from = sentUntil;
  sentUntil = Math.floor(Date.now() / 1_000);
  await workload.send(servers, from, sentUntil);
}

async function sendFor(seconds: number): Promise<void> {
  const startMs = performance.now();
  for (let elapsed = 0; elapsed < seconds; elapsed += SCRAPE_SECONDS) {
    await sendUntilNow();
    const restMs = startMs + (elapsed + SCRAPE_SECONDS) * 1_000 - performance.now();
    if (restMs < 0) console.error('alerts: WARNING: ingest is behind; measure fewer servers at once');
    await delay(Math.max(0, restMs));
  }
}

/** @returns the function that ends the measurement. */
async function startMeasuring(server: RuleServer): Promise<() => Promise<Usage>> {
  const cpuMs = (): number => server.pids.reduce((sum, pid) => sum + cpuMsOf(pid), 0);
  const before = await server.counts();
  const startCpuMs = cpuMs();
  const startMs = performance.now();
  return async () => {
    const cores = (cpuMs() - startCpuMs) / (performance.now() - startMs);
    const after = await server.counts();
    return { cores, evaluated: after.evaluated - before.evaluated };
  };
}

/** @param usages in the order of `servers`. */
function costOf({ server, twin }: Pair, usages: readonly Usage[]) {
  const total = usages[servers.indexOf(server)] as Usage;
  const baseline = usages[servers.indexOf(twin)] as Usage;
  return {
    total: total.cores,
    baseline: baseline.cores,
    rules: total.cores - baseline.cores,
    evaluated: total.evaluated - baseline.evaluated,
  };
}

function printCost(pair: Pair, reference: Pair, usages: readonly Usage[]): void {
  const own = costOf(pair, usages);
  const theirs = costOf(reference, usages);
  const against = (ratio: number): object =>
    pair === reference ? {} : { against: reference.name, ratio: rounded(ratio) };
  print(`total CPU: ${pair.name}`, own.total, 'cores', against(own.total / theirs.total));
  print(`CPU without rules: ${pair.name}`, own.baseline, 'cores', against(own.baseline / theirs.baseline));
  // A server that misses evaluations saves CPU, so the ratio is per evaluation.
  const ratio = own.rules / own.evaluated / (theirs.rules / theirs.evaluated);
  print(`CPU of the rules: ${pair.name}`, own.rules, 'cores', against(ratio));
  print(`evaluations: ${pair.name}`, own.evaluated, 'evaluations');
}

async function checkOutcome({ name, server }: Pair, expectedAlerts: number): Promise<void> {
  const { missed, failed } = await server.counts();
  const alerts = await server.activeAlerts();
  const earlier = missedInWarmUp.get(server) ?? 0;
  const unit = server.system ? 'evaluations' : 'group iterations';
  print(`missed evaluations: ${name}`, missed - earlier, unit);
  print(`missed in the warm-up: ${name}`, earlier, unit);
  print(`active alerts: ${name}`, alerts, 'alerts');
  if (failed !== 0) throw new Error(`${failed} evaluations failed in ${name}`);
  if (Math.abs(alerts - expectedAlerts) > 5 + ALERTS_TOLERANCE * expectedAlerts)
    throw new Error(`${name} has ${alerts} active alerts, and Prometheus has ${expectedAlerts}`);
}

turnOffSelfReports();
try {
  const reference = await startPair('Prometheus', startRulePrometheus);
  const pairs = [reference];
  for (const store of storesOf(flags))
    pairs.push(await startPair(store, () => startRuleSystem(store, brokers)));
  await sendUntilNow();
  const loadRules = (groups: readonly object[]) =>
    Promise.all(pairs.map(({ server }) => server.loadRules(JSON.stringify({ groups }))));
  if (isPublished && !flags.cold) {
    await loadRules(workload.groups.map((group) => ({ ...group, interval: RUN_IN.interval })));
    await sendFor(RUN_IN.seconds);
  }
  await loadRules(workload.groups.map((group) => ({ interval: `${workload.intervalSeconds}s`, ...group })));
  await sendFor(warmUpSeconds);
  for (const { server } of pairs) missedInWarmUp.set(server, (await server.counts()).missed);
  const measurements = await Promise.all(servers.map(startMeasuring));
  await sendFor(intervals * workload.intervalSeconds);
  const usages = await Promise.all(measurements.map((end) => end()));
  for (const pair of pairs) printCost(pair, reference, usages);
  const expectedAlerts = await reference.server.activeAlerts();
  for (const pair of pairs) await checkOutcome(pair, expectedAlerts);
} finally {
  await Promise.all(servers.map((server) => server.stop()));
  await stopAll();
}
