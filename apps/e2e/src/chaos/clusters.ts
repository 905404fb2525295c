/** Scenarios in which replicating brokers are killed, replaced or stopped at random times. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ClusterPlan } from '@ringwatch/cluster';
import type { ChildApp } from '@ringwatch/testing';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { loadOf, REACHED_PART, type ClientLoad } from '../cluster/client-load.ts';
import { ControlClients } from '../cluster/control-clients.ts';
import { agreed, clusterAt, leave, memberAt, settled } from '../cluster/cluster-state.ts';
import { throughOutage } from './processes.ts';
import { BOTH_STORES, MIB, within, type Scenario } from './scenario.ts';
import type { Trial } from './trial.ts';

const BROKERS = 3;
const LARGE = 5;
const PARTITIONS = 16;
/** Small enough that logs are trimmed, snapshots are taken and segments are reused. */
export const SMALL_LOG: readonly string[] = ['--log-bytes-max', String(64 * MIB)];
/** A short hold-down time, so that partitions move promptly. */
export const QUICK = [...SMALL_LOG, '--hold-down-ms', '1000'];
/** Report rate of the clients that must not see any failure. */
export const CLIENTS_PER_SECOND = 5_000;
/** The load does not catch up after pauses, so it must offer more than the target rate. */
const OFFERED_PER_SECOND = 1.2 * CLIENTS_PER_SECOND;
/** The remaining brokers must resume within this time. */
const FAILOVER_MS_MAX = 10_000;
const CHECK_EVERY = 10;
const AGREED_WITHIN_MS = 30_000;
const EXIT_WITHIN_MS = 30_000;
/** These crashes come within a second of the start, and the others at the full rate. */
const COLD_CRASH_EVERY = 4;
const WARM_UP_REPORTS = 15_000;
const FREEZE_EVERY = 4;
const FROZEN_MS = 30_000;
const OPERATIONS_MIN = 2_000;

export function startCluster(trial: Trial, flags = SMALL_LOG): Promise<BrokerCluster> {
  const store = trial.redis === undefined ? [] : ['--redis-url', trial.redis.url];
  const partitions = ['--partitions', String(trial.scaled(PARTITIONS))];
  return BrokerCluster.start(BROKERS, trial.folder, [...flags, ...partitions, ...store]);
}

export async function checkAll(trial: Trial, cluster: BrokerCluster, what: string): Promise<void> {
  await within(AGREED_WITHIN_MS, 'to agree on the cluster', agreed(cluster.brokers));
  // Each broker flushes the partitions that it leads to the shared store.
  await Promise.all(cluster.brokers.map((broker) => trial.flushed(broker)));
  await trial.check(cluster.brokers, what);
}

/**
 * Checks the report rate before each fault.
 * @throws if the median is too low for a meaningful trial.
 */
function checkPaces(trial: Trial, paces: readonly number[]): void {
  const median = Math.round(paces.toSorted((a, b) => a - b)[paces.length >> 1] as number);
  const line = `${median} reports/s before the faults, the median of ${paces.length}`;
  if (median < REACHED_PART * CLIENTS_PER_SECOND && !trial.isShort) throw new Error(line);
  trial.say(line);
}

export const clusterKill: Scenario = {
  rounds: 50,
  // The first rounds are slow, and must not decide the median rate.
  roundsMin: 5,
  stores: BOTH_STORES,
  async run(trial, rounds) {
    const cluster = await startCluster(trial);
    const paces: number[] = [];
    for (let round = 1; round <= rounds; round++) {
      const killed = trial.between(0, BROKERS - 1);
      const next = cluster.brokers[(killed + 1) % BROKERS] as ChildApp;
      const load = await trial.load(next, 1_000, OFFERED_PER_SECOND);
      paces.push(load.pace());
      await (cluster.brokers[killed] as ChildApp).kill();
      await within(FAILOVER_MS_MAX, 'the next acknowledgements', load.more(2_000));
      if (load.isOver) throw new Error('a broker closed a stream because another broker was killed');
      await trial.unload(load);
      await cluster.restart(killed);
      if (round % CHECK_EVERY === 0 || round === rounds) await checkAll(trial, cluster, `${round} kills`);
    }
    checkPaces(trial, paces);
  },
};

/** Brokers that have just started share the cores with their compilers and their elections. */
async function warmUp(trial: Trial, broker: ChildApp): Promise<void> {
  const load = await trial.load(broker, 0, OFFERED_PER_SECOND);
  await load.more(trial.scaled(WARM_UP_REPORTS));
  await load.end();
}

export const clusterCrash: Scenario = {
  rounds: 20,
  stores: BOTH_STORES,
  async run(trial, rounds) {
    const cluster = await startCluster(trial);
    const paces: number[] = [];
    for (let round = 1; round <= rounds; round++) {
      const broker = cluster.brokers[round % BROKERS] as ChildApp;
      if (round % COLD_CRASH_EVERY !== 0) await warmUp(trial, broker);
      const load = await trial.load(broker, 1_000, OFFERED_PER_SECOND);
      paces.push(load.pace());
      await Promise.all(cluster.brokers.map((broker) => broker.kill()));
      await trial.unload(load);
      await Promise.all(cluster.brokers.map((_, i) => cluster.restart(i)));
      if (round % CHECK_EVERY === 0 || round === rounds) await checkAll(trial, cluster, `${round} crashes`);
    }
    checkPaces(trial, paces);
  },
};

/** Kills brokers and freezes the control group's leader while clients change the cluster. */
export const controlHistory: Scenario = {
  rounds: 12,
  roundsMin: FREEZE_EVERY,
  stores: ['embedded'],
  async run(trial, rounds) {
    const cluster = await startCluster(trial);
    const clients = await ControlClients.start(() => cluster.brokers, trial.random);
    let failing = 0;
    for (let round = 1; round <= rounds; round++) {
      await delay(trial.between(1_000, 3_000));
      const before = clients.answered;
      if (round % FREEZE_EVERY === 0) await freezeLeader(cluster);
      else {
        const killed = trial.between(0, BROKERS - 1);
        await (cluster.brokers[killed] as ChildApp).kill();
        await delay(trial.between(1_000, 3_000));
        await cluster.restart(killed);
      }
      failing += clients.answered - before;
    }
    await clients.linearizable();
    const line = `${clients.answered} operations, ${failing} of them while a broker was down`;
    if (clients.answered < OPERATIONS_MIN || failing < clients.answered / 4) throw new Error(line);
    trial.say(`${line}: linearizable`);
  },
};

async function freezeLeader({ brokers }: BrokerCluster): Promise<void> {
  const known = await clusterAt(brokers[0] as ChildApp);
  const leader = brokers.find((broker) => memberAt(known, broker).id === known.leader) as ChildApp;
  leader.signal('SIGSTOP');
  await delay(FROZEN_MS);
  leader.signal('SIGCONT');
}

/** Every broker is stopped and started again, one after the other. */
export const rollingRestart: Scenario = {
  rounds: 3,
  stores: BOTH_STORES,
  async run(trial, rounds) {
    const cluster = await startCluster(trial);
    const clients = await loadOf(cluster.brokers, trial.scaled(CLIENTS_PER_SECOND));
    for (let round = 1; round <= rounds; round++) {
      for (let i = 0; i < BROKERS; i++) {
        await trial.backfill(cluster.brokers[i] as ChildApp);
        await delay(trial.between(0, 3_000));
        const code = await (cluster.brokers[i] as ChildApp).stop();
        if (code !== 0) throw new Error(`broker ${i + 1} exited with ${code}`);
        await ready(await cluster.restart(i));
      }
    }
    const { sent, asked } = await clients.undisturbed();
    trial.say(`${rounds} times each: none of ${sent} reports and ${asked} queries failed`);
    await trial.checkBlocks(cluster.brokers, `${rounds} times each`);
  },
};

export const clusterRedisOutage: Scenario = {
  rounds: 1,
  stores: ['redis'],
  async run(trial, rounds) {
    const cluster = await startCluster(trial, []);
    for (let round = 1; round <= rounds; round++) {
      await throughOutage(trial, cluster.brokers[round % BROKERS] as ChildApp);
      await checkAll(trial, cluster, `outage ${round}`);
      await trial.checkAllInRedis();
    }
  },
};

/** Two brokers join in sequence, and two random brokers leave. */
export const resize: Scenario = {
  rounds: 2,
  stores: BOTH_STORES,
  async run(trial, rounds) {
    const cluster = await startCluster(trial, QUICK);
    let brokers: readonly ChildApp[] = [...cluster.brokers];
    const startClients = (): Promise<ClientLoad> => loadOf(brokers, trial.scaled(CLIENTS_PER_SECOND));
    let clients = await startClients();
    const stopClients = async (what: string): Promise<void> => {
      const { sent, asked } = await clients.undisturbed();
      trial.say(`${what}: none of ${sent} reports and ${asked} queries failed`);
    };
    for (let round = 1; round <= rounds; round++) {
      while (brokers.length < LARGE) {
        await trial.backfill(brokers[0] as ChildApp);
        const joined = await cluster.join();
        brokers = [...brokers, joined];
        await settled(joined, brokers.length);
      }
      // Five brokers, Redis and the clients leave two cores no time to seal and read history.
      if (trial.redis !== undefined) await stopClients(`${LARGE} brokers`);
      await trial.checkBlocks(brokers, `${LARGE} brokers`);
      if (trial.redis !== undefined) clients = await startClients();
      while (brokers.length > BROKERS) {
        // Keep the first broker, whose address the clients know.
        const leaving = brokers[trial.between(1, brokers.length - 1)] as ChildApp;
        brokers = brokers.filter((broker) => broker !== leaving);
        await leaveAsPlanned(leaving, brokers);
      }
    }
    await stopClients(`${rounds} times`);
    await trial.checkBlocks(brokers, `${rounds} times`);
  },
};

/** @throws if the partitions do not end up where the plan predicted. */
async function leaveAsPlanned(leaving: ChildApp, staying: readonly ChildApp[]): Promise<void> {
  const [other] = staying as [ChildApp];
  const before = await clusterAt(other);
  const member = memberAt(before, leaving);
  const plan = await fetch(`${other.http}/api/v1/cluster/members/${member.id}/leave`);
  const { changes } = (await plan.json()) as ClusterPlan;
  await leave(other, member);
  const after = await settled(other, staying.length);
  const code = await within(EXIT_WITHIN_MS, 'the exit of the broker that left', leaving.ended);
  if (code !== 0) throw new Error(`the broker that left exited with ${code}`);
  for (const [partition, { replicas }] of before.partitions.entries()) {
    const { add = [], remove = [] } = changes.find((change) => change.partition === partition) ?? {};
    const planned = [...replicas.filter((id) => !remove.includes(id)), ...add].toSorted().join();
    const real = after.partitions[partition]?.replicas.toSorted().join();
    if (real !== planned) throw new Error(`partition ${partition} is on ${real}, not on ${planned}`);
  }
}

/** Resolves when the broker is fully ready. Most trials run no config-sync, so it may be unconfigured. */
export async function ready(broker: ChildApp): Promise<void> {
  const isReady = async (): Promise<boolean> => {
    const response = await fetch(`${broker.http}/readyz`);
    const { checks } = (await response.json()) as { readonly checks: Record<string, { state: string }> };
    const others = Object.entries(checks).filter(([name]) => name !== 'configuration');
    return response.ok && others.every(([, { state }]) => state === 'ok');
  };
  while (!(await isReady())) await delay(100);
}
