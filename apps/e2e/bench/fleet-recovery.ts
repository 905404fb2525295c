/**
 * Three brokers under a fleet: their memory, the cost of a restart, and the service after a failover and
 * beside a slow broker. docs/internals/benchmarks.md has the method.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { listRules } from '../src/alerts/alert-history.ts';
import { clusterAt, memberAt, settled } from '../src/cluster/cluster-state.ts';
import {
  addTimedRules,
  countMissedEvaluations,
  observeService,
  type FleetService,
} from '../src/fleet/fleet-service.ts';
import { RunningFleet } from '../src/fleet/running-fleet.ts';
import { SLOW_FAULTS } from '../src/fleet/slow-faults.ts';
import { anonymousMibOf, cpuSecondsOf } from '../src/process-usage.ts';
import { scrape } from '../src/scrape.ts';
import { ROOT } from '../src/system.ts';
import { until } from '../src/until.ts';

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    checkout: { type: 'string', default: ROOT },
    hosts: { type: 'string', default: '200' },
    minutes: { type: 'string', default: '120' },
    'steady-seconds': { type: 'string', default: '20' },
    'failover-seconds': { type: 'string', default: '60' },
    'fault-seconds': { type: 'string', default: '45' },
    'serve-seconds': { type: 'string', default: '0' },
  },
});
/** Longer than the recovery of a slow broker, and the hold-down of leaders. */
const RETURN_MS = 180_000;
const KILL_SPREAD_MS = 5_000;
const AFTER_FREEZE = 'freeze+';
const FREEZE_MS = 4_000;
/** A head is loaded when it has not grown by this part for some seconds. New reports add less. */
const LOADED = { growth: 0.02, seconds: 8 };

function print(name: string, value: number, unit: string, more = {}): void {
  console.log(
    JSON.stringify({ bench: 'fleet-recovery', name, value: Number(value.toPrecision(3)), unit, ...more }),
  );
}

function printService(subject: string, { writeMs, ruleMs, queryMs, ...rest }: FleetService): void {
  print(`${subject}: longest pause of writes`, writeMs / 1_000, 's');
  print(`${subject}: longest pause of rules`, ruleMs / 1_000, 's');
  print(`${subject}: worst small query`, queryMs / 1_000, 's', rest);
}

/** Returns the CPU seconds of a broker when it became warm, or at the last growth of its head. */
async function findWarmCpu(broker: ChildApp): Promise<number> {
  let grown = { bytes: 0, atMs: Infinity, cpuSeconds: 0 };
  const isLoaded = async (): Promise<boolean> => {
    const [bytes = 0] = await scrape(broker.http, 'ringwatch_query_head_bytes');
    const isWarm = (await fetch(`${broker.http}/readyz?warm=true`)).ok;
    if (!isWarm || grown.atMs === Infinity || bytes > grown.bytes * (1 + LOADED.growth))
      grown = { bytes, atMs: performance.now(), cpuSeconds: cpuSecondsOf(broker.pid) };
    return performance.now() - grown.atMs > 1_000 * LOADED.seconds;
  };
  await until('a loaded head', isLoaded, { timeoutMs: 900_000, intervalMs: 500 });
  return grown.cpuSeconds;
}

async function measureSteady(fleet: RunningFleet, seconds: string): Promise<FleetService> {
  const service = await observeService(fleet, () => delay(1_000 * Number(seconds)));
  printService('steady', service);
  const mibs = fleet.cluster.brokers.map(({ pid }) => Math.round(anonymousMibOf(pid)));
  print('anonymous memory of a broker', mibs.reduce((sum, mib) => sum + mib) / mibs.length, 'MiB', { mibs });
  print('anonymous memory of the largest broker', Math.max(...mibs), 'MiB');
  return service;
}

/** Returns the index of the broker that evaluates the rules. */
async function findLeader({ cluster: { brokers } }: RunningFleet): Promise<number> {
  const view = await clusterAt(brokers[0] as ChildApp);
  return brokers.findIndex((broker) => memberAt(view, broker).id === view.leader);
}

/** Returns the index of the other broker with the largest head, which its restart must load again. */
async function findLargestFollower(fleet: RunningFleet): Promise<number> {
  const leader = await findLeader(fleet);
  const scraped = fleet.cluster.brokers.map(({ http }) => scrape(http, 'ringwatch_query_head_bytes'));
  const sizes = (await Promise.all(scraped)).map(([bytes = 0], i) => (i === leader ? -1 : bytes));
  return sizes.indexOf(Math.max(...sizes));
}

/** The victim returns after the measurement. Both periods have the same length. */
async function measureFailover(fleet: RunningFleet): Promise<void> {
  const { cluster } = fleet;
  const seconds = options['failover-seconds'];
  const before = await measureSteady(fleet, seconds);
  const index = await findLeader(fleet);
  const startMs = fleet.nowMs();
  const after = await observeService(fleet, async () => {
    // The kill falls anywhere between two queries, and between two evaluations.
    await delay(KILL_SPREAD_MS * Math.random());
    await cluster.brokers[index]?.kill();
    await delay(1_000 * Number(seconds));
  });
  printService('failover', after);
  print('worst small query after a failover, over the worst before', after.queryMs / before.queryMs, 'times');
  print('missed evaluations after a failover', await countMissedEvaluations(fleet, startMs), 'evaluations');
  await cluster.restart(index);
  await Promise.all(cluster.brokers.map(findWarmCpu));
}

async function measureRestart(fleet: RunningFleet): Promise<void> {
  const { cluster } = fleet;
  const before = await measureSteady(fleet, options['steady-seconds']);
  const index = await findLargestFollower(fleet);
  await cluster.brokers[index]?.kill();
  const after = await observeService(fleet, async () => {
    const broker = await cluster.restart(index);
    print('CPU from a start until warm', await findWarmCpu(broker), 's');
    print('anonymous memory after a restart', anonymousMibOf(broker.pid), 'MiB');
  });
  printService('restart', after);
  print('worst small query after a restart, over the worst before', after.queryMs / before.queryMs, 'times');
}

/** The fault hits the broker that evaluates the rules. With `freeze+FAULT`, it follows a peer's freeze. */
async function measureFault(fleet: RunningFleet, name: string): Promise<void> {
  const { brokers } = fleet.cluster;
  const fault = SLOW_FAULTS[name.replace(AFTER_FREEZE, '')];
  if (fault === undefined)
    throw new Error(`unknown part ${name}: expected steady, restart, failover or one of the slow faults`);
  const victim = brokers[await findLeader(fleet)] as ChildApp;
  const service = await observeService(fleet, async () => {
    await delay(2_000);
    if (name.startsWith(AFTER_FREEZE)) await freeze(brokers.find((one) => one !== victim) as ChildApp);
    await fault.inject(victim, fleet.options.folder, () => delay(1_000 * Number(options['fault-seconds'])));
    await delay(10_000);
  });
  printService(name, service);
}

async function freeze(broker: ChildApp): Promise<void> {
  broker.signal('SIGSTOP');
  await delay(FREEZE_MS);
  broker.signal('SIGCONT');
  await delay(1_000);
}

function awaitLeaders({ cluster }: RunningFleet): Promise<void> {
  const areBack = async (): Promise<boolean> => {
    const { partitions } = await clusterAt(cluster.brokers[0] as ChildApp);
    return partitions.every(({ leader, wanted }) => leader === wanted[0]);
  };
  return until('the return of the leaders', areBack, { timeoutMs: RETURN_MS });
}

const allParts = ['restart', 'failover', ...Object.keys(SLOW_FAULTS), `${AFTER_FREEZE}hang`];
const parts = positionals.length > 0 ? positionals : allParts;
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-fleet-recovery-'));
try {
  const { checkout, hosts, minutes } = options;
  const fleet = await RunningFleet.start({
    checkout,
    folder,
    hosts: Number(hosts),
    minutes: Number(minutes),
  });
  const { brokers } = fleet.cluster;
  await addTimedRules(fleet);
  await observeService(fleet, async () => {
    await Promise.all(brokers.map(findWarmCpu));
  });
  await settled(brokers[0] as ChildApp, brokers.length);
  // The hosts were offline during the backfill.
  await until('the end of all alerts', async () =>
    (await listRules(fleet.prometheusUrl)).every(({ alerts }) =>
      alerts.every(({ state }) => state !== 'firing'),
    ),
  );
  for (const part of parts) {
    await awaitLeaders(fleet);
    if (part === 'steady') await measureSteady(fleet, options['steady-seconds']);
    else if (part === 'restart') await measureRestart(fleet);
    else if (part === 'failover') await measureFailover(fleet);
    else await measureFault(fleet, part);
  }
  console.error(
    `fleet-recovery: the brokers are ${brokers.map(({ pid, http }) => `${pid} ${http}`).join(', ')}`,
  );
  await delay(1_000 * Number(options['serve-seconds']));
  await fleet.stopAndCheck();
} catch (error) {
  for (const name of readdirSync(folder).filter((one) => one.endsWith('.log')))
    console.error(readFileSync(join(folder, name), 'utf8').split('\n').slice(-20).join('\n'));
  throw error;
} finally {
  await stopAll();
  rmSync(folder, { recursive: true, force: true });
}
