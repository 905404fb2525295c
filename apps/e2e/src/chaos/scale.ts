/** Scenarios in which partitions move between brokers, and brokers drop their surplus copies. */
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Cluster } from '@ringwatch/contracts';
import type { ChildApp } from '@ringwatch/testing';
import { measureStore, type StoreUsage } from '../ageing/store-usage.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { loadOf } from '../cluster/client-load.ts';
import { clusterAt, leave, memberAt, settled } from '../cluster/cluster-state.ts';
import { appMain } from '../system.ts';
import { until } from '../until.ts';
import { ready, SMALL_LOG } from './clusters.ts';
import { LiveSubscriber } from './live-subscriber.ts';
import { BOTH_STORES, MIB, within, type Scenario } from './scenario.ts';
import { SeededHistory } from './seeded-history.ts';
import type { Trial } from './trial.ts';
import { buildBroker } from './release.ts';

/** The short retained log forces a move to copy history. It still outlasts a broker's restart. */
const FLAGS = [
  ...SMALL_LOG,
  '--hold-down-ms',
  '1000',
  '--retained-ms',
  '30000',
  '--history-window-seconds',
  '30',
];
const RELEASE = '3ab8ab0';
const REPORTS_PER_SECOND = 100;
/** Slow enough that a kill interrupts a copy. */
const SLOW_COPY_BYTES_PER_SECOND = MIB / 4;
const KILL_AFTER_MS = 2_000;
const SETTLED_WITHIN_MS = 600_000;
const FREED_WITHIN_MS = 180_000;
/** The load adds data, and files have a fixed overhead, so a broker keeps more than its exact share. */
const SHARE_TOLERANCE = 0.25;
const SEALED_PART = 0.8;
const POLL_MS = 200;

export const scaleOut: Scenario = {
  rounds: 1,
  stores: BOTH_STORES,
  unguarded: 'its PromQL queries present no token',
  async run(trial) {
    // With Redis, every built-in rule would fetch all seeded data, which overloads six brokers on one
    // machine.
    const store = trial.redis === undefined ? [] : ['--redis-url', trial.redis.url, '--no-evaluate-rules'];
    const cluster = await BrokerCluster.start(3, trial.folder, [...FLAGS, ...store]);
    const { brokers } = cluster;
    // The first broker is never stopped, because the load and the subscription use it.
    const first = brokers[0] as ChildApp;
    await settled(first, 3);
    const history = await SeededHistory.send(trial, first);
    await trial.backfill(first);
    await Promise.all(brokers.map((broker) => trial.flushed(broker)));
    await history.record(first);
    await trial.checkBlocks(brokers, '3 brokers');
    if (trial.redis === undefined) await sealed(cluster);
    const sizes = trial.redis === undefined ? brokers.map((_, i) => dataBytesOf(cluster, i)) : [];
    const subscriber = await LiveSubscriber.start(trial, first);
    const clients = await loadOf(brokers, REPORTS_PER_SECOND);
    const load = trial.history.send(first, REPORTS_PER_SECOND);

    await resize(trial, cluster, 6, async () => {
      for (let i = 0; i < 3; i++) await cluster.join();
    });
    await history.check([first, brokers.at(-1) as ChildApp], '6 brokers');
    await trial.checkBlocks(brokers, '6 brokers');
    if (trial.redis === undefined) await freed(trial, cluster, sizes, 3 / 6);
    await snapshotsDeleted(trial, cluster);

    const leaving = [1, 4];
    await resize(trial, cluster, 4, async () => {
      const before = await clusterAt(first);
      for (const i of leaving) await leave(first, memberAt(before, brokers[i] as ChildApp));
    });
    for (const i of leaving) await brokers[i]?.stop();
    const staying = brokers.filter((_, i) => !leaving.includes(i));
    if (load.isOver) throw new Error('the first broker closed the stream of the load');
    await trial.unload(load);
    const { sent, asked, failed, partial } = await clients.lossless();
    trial.say(
      `clients sent ${sent} reports; of ${asked} queries, ${failed} failed and ${partial} named a gap`,
    );
    await subscriber.check();
    await history.check(staying, '4 brokers');
    await trial.check(staying, '4 brokers');
  },
};

export const scaleUpgrade: Scenario = {
  rounds: 1,
  stores: ['embedded'],
  unguarded: 'its PromQL queries present no token',
  async run(trial) {
    trial.say(`building release ${RELEASE}`);
    const main = buildBroker(RELEASE, join(trial.folder, 'before'));
    const cluster = await BrokerCluster.start(5, trial.folder, FLAGS, { main });
    const { brokers } = cluster;
    await settled(brokers[0] as ChildApp, 5);
    const history = await SeededHistory.send(trial, brokers[0] as ChildApp);
    await Promise.all(brokers.map((broker) => trial.flushed(broker)));
    const sizes = brokers.map((_, i) => dataBytesOf(cluster, i));
    cluster.main = appMain('broker');
    await (brokers[0] as ChildApp).stop();
    await expectRefusal(cluster, 0);
    await Promise.all(brokers.slice(1).map((broker) => broker.stop()));
    await Promise.all(brokers.map(async (_, i) => ready(await cluster.restart(i))));
    const first = brokers[0] as ChildApp;
    await history.record(first);
    const clients = await loadOf(brokers, REPORTS_PER_SECOND);
    const load = trial.history.send(first, REPORTS_PER_SECOND);
    await trial.backfill(first);
    await freed(trial, cluster, sizes, 3 / 5);
    await trial.unload(load);
    const { sent, asked } = await clients.undisturbed();
    trial.say(`none of ${sent} reports and ${asked} queries failed`);
    await history.check(brokers, 'migrated');
    await trial.check(brokers, 'migrated');
  },
};

/** Starts an upgraded broker beside outdated peers. It must exit with its log and store unchanged. */
async function expectRefusal(cluster: BrokerCluster, index: number): Promise<void> {
  const command = 'find raft store cluster.json -type f -exec sha256sum {} + | sort';
  const digest = (): string =>
    execFileSync('sh', ['-c', command], { cwd: cluster.folderOf(index) }).toString();
  const before = digest();
  const outcome = await cluster.restart(index).then(() => 'the broker started', String);
  if (!outcome.includes('Stop all brokers')) throw new Error(`expected a refusal, but ${outcome}`);
  if (digest() !== before) throw new Error('the refused broker has changed its data');
}

/** Changes the cluster's size, and kills the target of a move and then the source of one. */
async function resize(trial: Trial, cluster: BrokerCluster, size: number, change: () => Promise<void>) {
  const first = cluster.brokers[0] as ChildApp;
  const fromMs = performance.now();
  await put(first, `moves/rate/${SLOW_COPY_BYTES_PER_SECOND}`);
  await put(first, 'moves/paused');
  await trial.backfill(first);
  await change();
  await delay(KILL_AFTER_MS);
  await put(first, 'moves/paused', 'DELETE');
  // With Redis a move copies only the log, and is over sooner.
  if (trial.redis === undefined) await delay(KILL_AFTER_MS);
  const move = await within(SETTLED_WITHIN_MS, 'a move', pendingMove(cluster));
  await crash(trial, cluster, move.target);
  const next = await Promise.race([pendingMove(cluster), delay(KILL_AFTER_MS, move)]);
  await crash(trial, cluster, next.source);
  trial.say(`killed the target of partition ${move.partition} and the source of partition ${next.partition}`);
  await put(first, 'moves/rate/0');
  await within(SETTLED_WITHIN_MS, `to settle on ${size} brokers`, settled(first, size));
  trial.say(`${size} brokers after ${Math.round((performance.now() - fromMs) / 1_000)} s`);
}

/** With Redis, no further move starts until the restart, or a leaving broker would be removed before it. */
async function crash(trial: Trial, cluster: BrokerCluster, index: number): Promise<void> {
  const first = cluster.brokers[0] as ChildApp;
  if (trial.redis !== undefined) await put(first, 'moves/paused');
  await cluster.brokers[index]?.kill();
  await cluster.restart(index);
  if (trial.redis !== undefined) await put(first, 'moves/paused', 'DELETE');
}

interface Move {
  readonly partition: number;
  /** Indexes of brokers. */
  readonly source: number;
  readonly target: number;
}

/** Waits for an unfinished move that does not involve the first broker. */
async function pendingMove({ brokers }: BrokerCluster): Promise<Move> {
  for (; ; await delay(POLL_MS)) {
    const state: Cluster = await clusterAt(brokers[0] as ChildApp);
    const indexOf = (id: string | undefined): number =>
      brokers.findIndex((broker) => id !== undefined && memberAt(state, broker)?.id === id);
    const moves = state.partitions.map(({ replicas, wanted }, partition) => ({
      partition,
      source: indexOf(replicas.find((id) => !wanted.includes(id))),
      target: indexOf(wanted.find((id) => !replicas.includes(id))),
    }));
    const move = moves.find(({ source, target }) => source > 0 && target > 0);
    if (move !== undefined) return move;
  }
}

export async function put({ http }: ChildApp, path: string, method = 'PUT'): Promise<void> {
  const response = await fetch(`${http}/api/v1/cluster/${path}`, { method });
  if (!response.ok) throw new Error(`${method} ${path} failed: ${await response.text()}`);
}

/** Waits until no broker has a Raft snapshot of a partition that it does not hold. */
async function snapshotsDeleted(trial: Trial, cluster: BrokerCluster): Promise<void> {
  for (const untilMs = performance.now() + FREED_WITHIN_MS; ; await delay(10 * POLL_MS)) {
    const state = await clusterAt(cluster.brokers[0] as ChildApp);
    const isHeld = cluster.brokers.flatMap((broker, i) =>
      readdirSync(join(cluster.folderOf(i), 'raft/snapshots')).flatMap((file) => {
        // A file's name starts with its group id, which is the partition plus one.
        const partition = state.partitions[Number.parseInt(file, 10) - 1];
        return partition?.replicas.includes(memberAt(state, broker).id) ?? [];
      }),
    );
    const dropped = isHeld.filter((held) => !held).length;
    const line = `${dropped} of ${isHeld.length} snapshots are of dropped replicas`;
    if (isHeld.length > 0 && dropped === 0) return trial.say(line);
    if (performance.now() > untilMs) throw new Error(line);
  }
}

/** Waits until the stores consist mostly of blocks, because their databases have been compacted. */
function sealed(cluster: BrokerCluster): Promise<void> {
  const usages = (): StoreUsage[] => cluster.brokers.map((_, i) => measureStore(cluster.folderOf(i)));
  const isSealed = ({ rawBlockBytes, rawBytes }: StoreUsage): boolean =>
    rawBlockBytes > SEALED_PART * rawBytes;
  return until('the compaction of the stores', () => usages().every(isSealed));
}

/** The disk space of a broker's embedded store. */
function dataBytesOf(cluster: BrokerCluster, index: number): number {
  const folder = join(cluster.folderOf(index), 'store');
  return Number.parseInt(execFileSync('du', ['-sB1', folder], { encoding: 'utf8' }), 10);
}

/** Waits until each broker that had `sizes` bytes has shrunk to about `share` of them. */
async function freed(trial: Trial, cluster: BrokerCluster, sizes: readonly number[], share: number) {
  const untilMs = performance.now() + FREED_WITHIN_MS;
  for (; ; await delay(10 * POLL_MS)) {
    const ratios = sizes.map((bytes, i) => dataBytesOf(cluster, i) / bytes);
    const each = ratios.map(
      (ratio, i) => `${ratio.toFixed(2)} of ${((sizes[i] as number) / MIB).toFixed(1)} MiB`,
    );
    const line = `the brokers keep ${each.join(', ')}`;
    if (ratios.every((ratio) => ratio <= share + SHARE_TOLERANCE)) return trial.say(line);
    if (performance.now() > untilMs) throw new Error(line);
  }
}
