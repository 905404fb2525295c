/**
 * Three brokers under a fleet: their memory, the cost of a restart, and the service beside a slow broker.
 * docs/internals/benchmarks.md has the method.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { listRules } from '../src/alerts/alert-history.ts';
import { clusterAt, memberAt, settled } from '../src/cluster/cluster-state.ts';
import { addTimedRule, observeService, type FleetService } from '../src/fleet/fleet-service.ts';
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
    'fault-seconds': { type: 'string', default: '45' },
    'serve-seconds': { type: 'string', default: '0' },
  },
});
/** Longer than the recovery of a slow broker, and the hold-down of leaders. */
const RETURN_MS = 180_000;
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

/** Returns the CPU seconds of a broker at the last growth of its head. It needs no signal of one release. */
async function findWarmCpu(broker: ChildApp): Promise<number> {
  let grown = { bytes: 0, atMs: Infinity, cpuSeconds: 0 };
  const isLoaded = async (): Promise<boolean> => {
    const [bytes = 0] = await scrape(broker.http, 'ringwatch_query_head_bytes');
    if (bytes > grown.bytes * (1 + LOADED.growth))
      grown = { bytes, atMs: performance.now(), cpuSeconds: cpuSecondsOf(broker.pid) };
    return performance.now() - grown.atMs > 1_000 * LOADED.seconds;
  };
  await until('a loaded head', isLoaded, { timeoutMs: 900_000, intervalMs: 500 });
  return grown.cpuSeconds;
}

async function measureSteady(fleet: RunningFleet): Promise<FleetService> {
  const service = await observeService(fleet, () => delay(1_000 * Number(options['steady-seconds'])));
  printService('steady', service);
  const mibs = fleet.cluster.brokers.map(({ pid }) => Math.round(anonymousMibOf(pid)));
  print('anonymous memory of a broker', mibs.reduce((sum, mib) => sum + mib) / mibs.length, 'MiB', { mibs });
  return service;
}

async function measureRestart(fleet: RunningFleet): Promise<void> {
  const { cluster } = fleet;
  const before = await measureSteady(fleet);
  const index = cluster.brokers.length - 1;
  await cluster.brokers[index]?.kill();
  const after = await observeService(fleet, async () => {
    const broker = await cluster.restart(index);
    print('CPU from a start until warm', await findWarmCpu(broker), 's');
    print('anonymous memory after a restart', anonymousMibOf(broker.pid), 'MiB');
  });
  printService('restart', after);
  print('worst small query after a restart, over the worst before', after.queryMs / before.queryMs, 'times');
}

/** The fault hits the broker that evaluates the rules. */
async function measureFault(fleet: RunningFleet, name: string): Promise<void> {
  const { brokers } = fleet.cluster;
  const fault = SLOW_FAULTS[name];
  if (fault === undefined)
    throw new Error(`unknown part ${name}: expected restart or one of the slow faults`);
  const view = await clusterAt(brokers[0] as ChildApp);
  const victim = brokers.find((broker) => memberAt(view, broker).id === view.leader) as ChildApp;
  const service = await observeService(fleet, async () => {
    await delay(2_000);
    await fault.inject(victim, fleet.options.folder, () => delay(1_000 * Number(options['fault-seconds'])));
    await delay(10_000);
  });
  printService(name, service);
}

function awaitLeaders({ cluster }: RunningFleet): Promise<void> {
  const areBack = async (): Promise<boolean> => {
    const { partitions } = await clusterAt(cluster.brokers[0] as ChildApp);
    return partitions.every(({ leader, wanted }) => leader === wanted[0]);
  };
  return until('the return of the leaders', areBack, { timeoutMs: RETURN_MS });
}

const parts = positionals.length > 0 ? positionals : ['restart', ...Object.keys(SLOW_FAULTS)];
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
  await addTimedRule(fleet);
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
    await (part === 'restart' ? measureRestart(fleet) : measureFault(fleet, part));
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
