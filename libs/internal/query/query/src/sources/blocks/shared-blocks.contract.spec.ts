/** Queries read the blocks that Redis has sealed into a shared bucket, at this broker and at a peer. */
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { xxh32 } from '@ringwatch/hash-ring';
import { silentLogger } from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import { Block, encodeBlock } from '@ringwatch/metrics';
import { StorageClusters } from '@ringwatch/metrics-store';
import { controlEntry, PartitionState } from '@ringwatch/partition';
import { EntryCache, PartitionReplica, type Target } from '@ringwatch/replica';
import { MemoryLog } from '@ringwatch/replica/fake';
import { SampleBatch } from '@ringwatch/samples';
import { buildTarget, openSharedHistory, redisTargetParts } from '@ringwatch/sealing';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { testServer } from '../../../../../../../tools/services/index.mjs';
import { DAY, TypedBench } from '../../consumers/typed/typed-bench.suite.ts';
import { ask, PARTITIONS, reportOf } from '../../query-bench.suite.ts';

const redis = testServer('redis');
const HOSTS = ['a', 'b', 'c', 'd', 'e'];
const QUOTAS = { newHostsPerHourMax: 1_000, newSchemasPerHostHourMax: 1_000 };
const RETENTION_MS = 3 * DAY * 1_000;
const RETENTIONS = { rawRetentionMsOf: () => 1, historyRetentionMsOf: () => RETENTION_MS };
/** The first storage cluster has none of the hosts, so it can lag while their history is sealed. */
const ROUTES = HOSTS.map((hosts) => ({ hosts, cluster: 'second', bucket: 'history' }));
const SETTINGS = {
  ...QUOTAS,
  storage: { routes: ROUTES, historyMs: RETENTION_MS, layout: 'packed' as const },
};
const POLLING = { timeout: 60_000, interval: 10 };

async function openStorage() {
  const url = redis.available ? redis.url : expect.unreachable();
  const path = await mkdtemp(join(tmpdir(), 'ringwatch-shared-'));
  const clusterId = randomUUID();
  const settings = {
    storageCluster: (name: string) =>
      ({ mode: 'standalone', addresses: [new URL(url).host], prefix: clusterId + name }) as const,
    codecOf: () => undefined,
    onChange: () => undefined,
  };
  const common = { windowSeconds: 600, logger: silentLogger };
  const clusters = new StorageClusters({ ...common, url, settings, codec: 'columns' });
  const opened = openSharedHistory(clusters, {
    ...common,
    clusterId,
    partitionCount: PARTITIONS,
    clock: systemClock,
    documentOf: () => ({ path }),
    addressOf: ({ bucket }) => ({ kind: 'folder', name: bucket, path }),
    onCorrupt: (detail) => expect.unreachable(detail),
  });
  onTestFinished(async () => {
    await clusters.close();
    await rm(path, { recursive: true });
  });
  /** The storage clusters whose flushes wait. */
  const stalled = new Set<string>();
  return { ...opened, clusters, clusterId, stalled };
}

async function openReplica(storage: Awaited<ReturnType<typeof openStorage>>, partition: number) {
  const { history, shared, clusters, clusterId, stalled } = storage;
  const scope = { partition, partitions: PARTITIONS, clusterId, logBytesMax: 1e6, settings: RETENTIONS };
  const targetOf = (tier: string): Target => ({
    ...buildTarget(redisTargetParts(history, clusters, tier, scope)),
    gatherMs: 0,
    turn: (work) => vi.waitUntil(() => !stalled.has(tier.replace('/packed', '')), POLLING).then(work),
  });
  const log = Object.assign(new MemoryLog(), { logId: clusterId } as object);
  const replica = new PartitionReplica({
    clock: systemClock,
    random: systemRandom,
    logger: silentLogger,
    state: new PartitionState(QUOTAS),
    log,
    target: targetOf('main'),
    otherTarget: targetOf,
    cache: new EntryCache(),
    defer: (run) => void setImmediate(run),
    settings: () => SETTINGS,
  });
  log.replica = replica;
  // All reports are late, which a leader would take for a clock that is ahead.
  Object.defineProperty(replica, 'certainMs', { get: () => Date.now() });
  shared.attach(partition, replica);
  replica.start();
  replica.lead();
  onTestFinished(async () => {
    stalled.clear();
    await replica.stop(0);
  });
  await log.propose(controlEntry('settings', SETTINGS, Date.now()));
  return replica;
}

async function open(route: 'local' | 'routed') {
  const storage = await openStorage();
  const replicas = [await openReplica(storage, 0), await openReplica(storage, 1)];
  const writerOf = (hostId: string) => (replicas[xxh32(hostId) % PARTITIONS] as PartitionReplica).writer;
  const bench = new TypedBench();
  for (const { clock } of bench.benches) clock.jumpWall(Date.now() - clock.nowMs());
  bench.hosted.replica = (partition) => (replicas[partition] as PartitionReplica).reader;
  const holdBlocks = () => storage.history.hold();
  const thread = bench.thread({}, bench[route], { holdBlocks, readsPeers: () => route === 'routed' });
  bench.runSealed = (query, signal) => thread.run('sealed', { ...query, pageBytes: 1 }, signal);
  bench.monitor = bench.monitorOver(bench[route], {}, thread);
  const time = bench.hourAgo(6);
  const span = { startMs: time * 1_000, endMs: time * 1_000 + 1_000 };

  /** Gives each host a reported and an imported sample. */
  const writeAndSeal = async (value: number) => {
    for (const hostId of HOSTS) {
      const report = reportOf(hostId, time, { 'used{mount="a"}': value });
      const block = new Block(encodeBlock([report]));
      await writerOf(hostId).submit({ block, schemas: [report.schema], records: [block.start] });
      const batch = new SampleBatch();
      batch.of(hostId).add(`used{instance="${hostId}"}`, span.startMs, value, false);
      await writerOf(hostId).submitSamples({ hosts: batch.hosts, metadata: [] });
    }
    for (const { state, targets } of replicas) {
      const { appliedIndex } = state;
      await vi.waitUntil(() => (targets.markOf('second/packed')?.flushed ?? 0) >= appliedIndex, POLLING);
    }
    await storage.shared.maintain();
    for (const { state } of replicas) expect(state.catalogue.unsealedFrom).toBeGreaterThan(time);
  };
  const deleteAll = async () => {
    for (const hostId of HOSTS) {
      const series = (['reported', 'imported'] as const).map((origin) => ({ hostIds: [hostId], origin }));
      await writerOf(hostId).deleteSeries({ id: hostId, by: '', description: '', ...span, series });
    }
  };
  const askBlocks = async (request: Parameters<typeof ask>[1]) => {
    const { data, warnings, explanation } = await ask(thread, { ...span, ...request, explain: true });
    expect(warnings).toEqual([]);
    expect(Object.keys(explanation.reads).sort()).toEqual(
      route === 'local' ? ['blocks', 'pasts'] : ['blocks', 'pasts', 'sealed'],
    );
    return data;
  };
  const sum = async () => (await askBlocks({ expression: 'sum(used)' })).result[0]?.value[1];
  await writeAndSeal(1);
  return { bench, time, stalled: storage.stalled, writeAndSeal, deleteAll, askBlocks, sum };
}

describe.runIf(redis.available).each(['local', 'routed'] as const)('the %s reader', (route) => {
  test('selects, lists and aggregates the blocks', async () => {
    const { bench, time, askBlocks, sum } = await open(route);
    expect(await sum()).toBe('10');
    expect(await askBlocks({ kind: 'series', selectors: ['used'] })).toHaveLength(10);
    expect(await askBlocks({ kind: 'label_values', name: 'instance' })).toEqual(HOSTS);
    const { values } = await bench.aggregate(time, 0, 60, {
      metric: 'used{mount="a"}',
      stepSeconds: 60,
      together: 'sum',
    });
    expect(values).toEqual([[0, 5]]);
  });

  test('omits deleted rows while every tier lags', async () => {
    const { stalled, deleteAll, sum } = await open(route);
    stalled.add('main').add('second');
    await deleteAll();
    expect(await sum()).toBeUndefined();
  });

  test('returns the rows that were sealed after a deletion which one tier has yet to apply', async () => {
    const { stalled, deleteAll, writeAndSeal, sum } = await open(route);
    stalled.add('main');
    await deleteAll();
    await writeAndSeal(2);
    expect(await sum()).toBe('20');
  });
});
