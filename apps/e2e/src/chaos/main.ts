/**
 * `nx run e2e:chaos`: repeatedly injects faults into real brokers under load, on the embedded store and on
 * Redis. No acknowledged report may be missing or altered.
 *
 * The scenario `redis` selects all Redis deployment scenarios: failovers, several storage clusters, other
 * servers.
 *
 * With `--guarded`, all processes use mutual TLS and HTTPS and require tokens whose role has limits. Half of
 * the load presents a token instead of a certificate. Redis and Consul use TLS and require a certificate,
 * except for the Sentinels and Redis Clusters of `redis`.
 *
 * Prints one line per check, then `N passed, N failed`. Requires Linux; disk and network scenarios
 * require root.
 */
import { argv, exit, getuid, stdout } from 'node:process';
import { parseArgs } from 'node:util';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { readPassed, recordPassed } from '../../../../tools/services/test-progress.mjs';
import { ageing } from '../ageing/ageing.ts';
import { guardAll } from '../certified.ts';
import { capacity } from '../fleet/capacity.ts';
import { turnOffSelfReports } from '../system.ts';
import { clusterFullDisk, damagedLog } from './cluster-disks.ts';
import {
  clusterCrash,
  clusterKill,
  clusterRedisOutage,
  controlHistory,
  resize,
  rollingRestart,
} from './clusters.ts';
import { consulOutage } from './consul-outage.ts';
import { eio, fullDisk, fullStore, powerLoss, readOnly } from './disks.ts';
import { forgottenFlags } from './forgotten-flags.ts';
import { growth } from './growth/growth.ts';
import { lostPartition } from './lost-partition.ts';
import { network } from './network/launch.ts';
import { cutOff } from './networks.ts';
import { packedHistory } from './packed-history.ts';
import { kill, pause, redisOutage, stops } from './processes.ts';
import {
  redisClusterFailover,
  redisClusterKill,
  redisClusterReshard,
  redisEmptied,
  redisFilled,
  redisPassword,
  redisServers,
  redisStandby,
  sentinelFailover,
  sentinelKill,
  sentinelPause,
} from './redis-groups.ts';
import { redisClusterRebalance } from './redis-rebalance.ts';
import { remoteWrite } from './remote-write.ts';
import { renewal } from './renewal.ts';
import { scaleFullDisk } from './scale-full-disk.ts';
import { scaleOut, scaleUpgrade } from './scale.ts';
import { within, type Scenario } from './scenario.ts';
import { splitHistory } from './split-history.ts';
import { deadCluster, routeChange, storeMove } from './storage-routes.ts';
import { upgrade } from './upgrade.ts';
import { Trial, type StoreKind } from './trial.ts';

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  kill,
  pause,
  'full-disk': fullDisk,
  'full-store': fullStore,
  'read-only': readOnly,
  eio,
  'power-loss': powerLoss,
  stops,
  'redis-outage': redisOutage,
  'cluster-kill': clusterKill,
  'cluster-crash': clusterCrash,
  'packed-history': packedHistory,
  'control-history': controlHistory,
  'cut-off': cutOff,
  network,
  'consul-outage': consulOutage,
  renewal,
  'cluster-redis-outage': clusterRedisOutage,
  upgrade,
  'rolling-restart': rollingRestart,
  resize,
  'scale-out': scaleOut,
  'scale-upgrade': scaleUpgrade,
  'lost-partition': lostPartition,
  'scale-full-disk': scaleFullDisk,
  'remote-write': remoteWrite,
  'damaged-log': damagedLog,
  'cluster-full-disk': clusterFullDisk,
  ageing,
  growth,
  'split-history': splitHistory,
  'forgotten-flags': forgottenFlags,
  capacity,
  'redis-servers': redisServers,
  'sentinel-kill': sentinelKill,
  'sentinel-pause': sentinelPause,
  'sentinel-failover': sentinelFailover,
  'redis-cluster-kill': redisClusterKill,
  'redis-cluster-failover': redisClusterFailover,
  'redis-cluster-reshard': redisClusterReshard,
  'redis-cluster-rebalance': redisClusterRebalance,
  'redis-emptied': redisEmptied,
  'redis-filled': redisFilled,
  'redis-password': redisPassword,
  'redis-standby': redisStandby,
  'route-change': routeChange,
  'dead-cluster': deadCluster,
  'store-move': storeMove,
};
/** Names that select several scenarios. */
const GROUPS: Readonly<Record<string, readonly string[]>> = {
  redis: Object.keys(SCENARIOS).slice(Object.keys(SCENARIOS).indexOf('redis-servers')),
};
const TRIAL_MAX_MS = 30 * 60_000;
const SEEDS = 2 ** 31;
const USAGE =
  'usage: npm run chaos -- [SCENARIO …] [--rounds N] [--seed S] [--store embedded|redis] ' +
  '[--short] [--guarded] [--faults PART,…] [--hosts N] [--release] [--release-dir CHECKOUT]';
const EXIT_USAGE = 64;
const OPTIONS = {
  rounds: { type: 'string' },
  seed: { type: 'string' },
  store: { type: 'string' },
  short: { type: 'boolean', default: false },
  guarded: { type: 'boolean', default: false },
  faults: { type: 'string' },
  hosts: { type: 'string' },
  release: { type: 'boolean', default: false },
  'release-dir': { type: 'string' },
  help: { type: 'boolean', short: 'h', default: false },
} as const;

const { values, positionals } = readArguments();
if (values.help) {
  console.log(`${USAGE}\n\nScenarios: ${Object.keys({ ...SCENARIOS, ...GROUPS }).join(', ')}`);
  exit(0);
}
const names = positionals.flatMap((name) => GROUPS[name] ?? [name]);
const unknown = names.filter((name) => !Object.hasOwn(SCENARIOS, name));
if (unknown.length > 0)
  refuse(`unknown scenario ${unknown.join(', ')}: expected one of ${Object.keys(SCENARIOS).join(', ')}`);
if (values.store !== undefined && values.store !== 'embedded' && values.store !== 'redis')
  refuse(`unknown store ${values.store}: expected embedded or redis`);
const seed = Number(values.seed ?? Math.floor(Math.random() * SEEDS));
turnOffSelfReports();
if (values.guarded) await guardAll();
const counts = { passed: 0, failed: 0 };
let running: Trial | undefined;
let isInterrupted = false;
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => void interrupt());
stdout.write(`seed ${seed}\n`);
for (const name of names.length > 0 ? names : Object.keys(SCENARIOS)) {
  const { stores } = SCENARIOS[name] as Scenario;
  for (const store of stores) {
    if (values.store === undefined || values.store === store) await attempt(name, store);
  }
}
stdout.write(`${counts.passed} passed, ${counts.failed} failed\n`);
exit(counts.failed === 0 ? 0 : 1);

function readArguments(): ReturnType<typeof parseArgs<{ options: typeof OPTIONS; allowPositionals: true }>> {
  try {
    return parseArgs({ args: argv.slice(2), allowPositionals: true, options: OPTIONS });
  } catch (error) {
    return refuse((error as Error).message);
  }
}

function refuse(problem: string): never {
  console.error(`${problem}\n${USAGE}`);
  return exit(EXIT_USAGE);
}

async function interrupt(): Promise<void> {
  // A terminal and a parent process may both send a signal.
  if (isInterrupted) return;
  isInterrupted = true;
  await running?.end(false);
  exit(130);
}

function roundsOf(scenario: Scenario): number {
  if (values.short) return Number(values.rounds ?? 1);
  return Math.max(Number(values.rounds ?? scenario.rounds), scenario.roundsMin ?? 0);
}

async function attempt(name: string, store: StoreKind): Promise<void> {
  const scenario = SCENARIOS[name] as Scenario;
  const say = (line: string): void => void stdout.write(`${name}, ${store}: ${line}\n`);
  if (scenario.needsRoot === true && getuid?.() !== 0)
    return say('skipped: mounts and network namespaces need root');
  if (values.guarded && scenario.unguarded !== undefined) return say(`skipped: ${scenario.unguarded}`);
  const part = `${name}, ${store}`;
  if (readPassed().some((passed) => passed.name === part)) return say('passed before the run was resumed');
  const rounds = roundsOf(scenario);
  let trial: Trial | undefined;
  let isFailed = false;
  try {
    running = trial = await Trial.begin({
      store,
      say,
      startsRedis: scenario.startsRedis,
      isShort: values.short,
      random: new SeededRandom(seed),
    });
    await within(scenario.limitMs ?? TRIAL_MAX_MS, name, scenario.run(trial, rounds, values));
    counts.passed++;
  } catch (error) {
    // The signal handler removes the mounts and networks, and exits the process.
    if (isInterrupted) return new Promise(() => undefined);
    isFailed = true;
    counts.failed++;
    say(`FAILED: ${String(error)}`);
    if (trial !== undefined) say(`the data is in ${trial.folder}`);
  }
  await trial?.end(isFailed);
  running = undefined;
  if (!isFailed) recordPassed({ name: part, passed: 1 });
}
