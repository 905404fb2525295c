import { existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { MetricSelection, type Report } from '@ringwatch/metrics';
import { loadReport } from '@ringwatch/replica/fake';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { FAILED_AFTER_MS } from './copy-sources.ts';
import {
  DAY,
  HistoryBench,
  PARTITION,
  RETENTION_MS,
  until,
  type BenchBroker,
  writeOptions,
} from './history-bench.suite.ts';
import { HistoryMover } from './history-mover.ts';

vi.setConfig({ testTimeout: 120_000 });

const LIFETIME = { retentionMs: RETENTION_MS };
let bench: HistoryBench;
beforeEach(() => void (bench = new HistoryBench()));
afterEach(() => bench.close());

/** Reports that compress poorly: about 4.5 KB per window. */
function reportsOf(hostId: string, windows: number, start = DAY): Report[] {
  const random = new SeededRandom(1);
  return Array.from({ length: windows * 600 }, (_, i) => loadReport(hostId, start + i, random.next()));
}

async function addSource(id: string): Promise<BenchBroker> {
  const source = await bench.add(id);
  await source.flush();
  source.start();
  return source;
}

async function addTarget(options?: Parameters<HistoryBench['add']>[1]): Promise<BenchBroker> {
  const target = await bench.add('target', options);
  target.restoreSnapshot();
  bench.copies.set('target', 'copying');
  return target;
}

const isStopped = ({ mover }: BenchBroker): boolean => mover.progress[0]?.phase === 'stopped';

test('a restarted target fetches only what it lacks, within the rate limit', async () => {
  bench.log.push({ reports: reportsOf('a', 20) });
  const source = await addSource('source');
  const target = await addTarget();
  bench.bytesPerSecond = 1_000;
  bench.onRequest = (request) =>
    bench.sentBytes > 40_000 ? Promise.reject(new Fault('unavailable', 'reset')) : Promise.resolve(request);
  target.start();
  await until(() => isStopped(target));
  expect(target.mover.progress).toMatchObject([{ bytesDone: bench.sentBytes, problem: 'source: reset' }]);
  await target.restart();
  bench.onRequest = async (request) => request;
  const [sentBefore, begunMs] = [bench.sentBytes, bench.clock.monotonicMs()];
  target.start();
  await until(() => target.isComplete);
  const { chunks } = await source.store.chunks('a', { start: 0, end: Infinity });
  expect(bench.sentBytes).toBe(Buffer.concat(chunks).length);
  expect(bench.clock.monotonicMs() - begunMs).toBeGreaterThan(bench.sentBytes - sentBefore);
  expect((await target.store.chunks('a', { start: 0, end: Infinity })).chunks).toEqual(chunks);
  expect(await target.store.host('a')).toEqual(await source.store.host('a'));
  expect(target.mover.progress).toEqual([]);
  expect(target.mover.historyBytes(PARTITION)).toBeGreaterThanOrEqual(bench.sentBytes);
});

test('a copy waits while a trim is about to pass the store of its target', async () => {
  bench.log.push({ reports: reportsOf('a', 1) });
  await addSource('source');
  const target = await addTarget();
  const onRequest = vi.spyOn(bench, 'onRequest');
  target.isFull = true;
  target.start();
  const endMs = bench.clock.monotonicMs() + 2_000;
  await until(() => bench.clock.monotonicMs() > endMs);
  expect(onRequest).not.toHaveBeenCalled();
  target.isFull = false;
  await until(() => target.isComplete);
  expect(onRequest).toHaveBeenCalled();
});

test('verification repairs history that the target lost after it was copied', async () => {
  bench.log.push({ reports: reportsOf('a', 2) });
  await addSource('source');
  const target = await addTarget();
  let isLost = false;
  bench.onRequest = async (request) => {
    if (isLost || target.mover.progress[0]?.phase !== 'verifying') return request;
    isLost = true;
    await target.store.forget(['a']);
    return request;
  };
  target.start();
  await until(() => target.isComplete);
  expect([isLost, (await target.reportsOf('a')).length]).toEqual([true, 1_200]);
});

test('values that do not match their digest are not written', async () => {
  bench.log.push({ reports: reportsOf('a', 1) });
  await addSource('source');
  const target = await addTarget();
  bench.onPage = (page) => {
    page.pieces[0]?.values[0]?.fill(7, 100, 101);
    return page;
  };
  target.start();
  await until(() => isStopped(target));
  expect(target.mover.problem).toContain('does not match its digest');
  expect([target.isComplete, await target.reportsOf('a')]).toEqual([false, []]);
});

test('if every source has a gap, the target gets the data of each and keeps the smallest gap', async () => {
  bench.log.push({ reports: reportsOf('a', 1, DAY + 6_000) });
  for (const [i, id] of ['one', 'two'].entries()) {
    const source = await bench.add(id);
    await source.flush();
    await source.store.write([loadReport('a', DAY + i)], LIFETIME);
    source.lostUntil = DAY + 100;
    source.start();
  }
  bench.copies.set('dead', 'complete');
  const target = await addTarget();
  target.start();
  await until(() => target.isComplete);
  expect([target.lostUntil, (await target.reportsOf('a')).length]).toEqual([DAY + 100, 602]);
  expect(target.logger.lines.map(({ message }) => message)).toContain('history copy has stopped; retrying');
  (bench.brokers.get('one') as BenchBroker).lostUntil = undefined;
  await until(() => target.lostUntil === undefined);
});

test('a move stops at the store limit, evicts nothing, and continues when a drop makes room', async () => {
  bench.log.push({ reports: reportsOf('a', 20, DAY + 86_400) });
  const source = await addSource('source');
  const target = await addTarget({ bytesMax: source.store.historyBytes * 1.7 });
  await target.store.write(reportsOf('other', 20), LIFETIME);
  target.start();
  await until(() => isStopped(target));
  await target.store.makeRoom();
  expect(target.mover.problem).toMatch(/partitions 1 has stopped.*raise --store-bytes-max/);
  expect([target.isComplete, (await target.reportsOf('other')).length]).toEqual([false, 12_000]);
  await target.mover.drop(0);
  await until(() => target.isComplete);
  expect([target.mover.problem, (await target.reportsOf('a')).length]).toEqual([undefined, 12_000]);
});

test('a rebuild evicts the oldest history of a full store, once the lost broker has failed', async () => {
  bench.log.push({ reports: reportsOf('a', 20, DAY + 86_400) });
  const source = await addSource('source');
  const target = await addTarget({ bytesMax: source.store.historyBytes * 1.7 });
  await target.store.write(reportsOf('other', 20), LIFETIME);
  bench.assigned = ['source', 'target'];
  bench.copies.set('lost', 'complete');
  bench.downSinceMs.set('lost', bench.clock.nowMs());
  target.start();
  await until(() => isStopped(target));
  bench.downSinceMs.set('lost', bench.clock.nowMs() - FAILED_AFTER_MS);
  await until(() => target.isComplete);
  await target.store.makeRoom();
  expect(await target.reportsOf('a')).toHaveLength(12_000);
  expect((await target.store.range('other', 0, Infinity, Infinity)).keptSince).toBeGreaterThan(DAY);
});

test('the only copy of a partition is complete despite its gap, and can be moved', async () => {
  bench.log.push({ reports: reportsOf('a', 1) });
  const source = await bench.add('source');
  await source.flush();
  source.lostUntil = DAY - 1;
  const target = await addTarget();
  source.start();
  await until(() => source.isComplete);
  expect([source.lostUntil, source.mover.problem]).toEqual([DAY - 1, undefined]);
  target.start();
  await until(() => target.isComplete);
  expect([target.lostUntil, (await target.reportsOf('a')).length]).toEqual([DAY - 1, 600]);
});

test('a move stops on a full disk, and continues when there is space', async () => {
  bench.log.push({ reports: reportsOf('a', 1) });
  await addSource('source');
  const target = await addTarget();
  target.spareBytes = 100;
  target.start();
  await until(() => isStopped(target));
  expect([target.isComplete, target.mover.problem]).toEqual([false, expect.stringContaining('is full')]);
  target.spareBytes = Infinity;
  await until(() => target.isComplete);
  expect(await target.reportsOf('a')).toHaveLength(600);
});

test('a copy invalidates the summaries that were made without it, and a drop removes them', async () => {
  bench.log.push({ reports: reportsOf('a', 1) });
  await addSource('source');
  const target = await addTarget();
  const summaries = target.target.summaries as NonNullable<typeof target.target.summaries>;
  const request = { window: DAY, hostIds: () => ['a'], index: 1, lifetimeMs: RETENTION_MS };
  await summaries.make(request);
  target.start();
  await until(() => target.isComplete);
  expect(await summaries.missing([DAY])).toEqual([DAY]);
  await summaries.make(request);
  await target.addRollup(loadReport('rollups-only', DAY), DAY);
  // The replica stays open here, so a `copying` copy would start again after the drop.
  bench.copies.set('target', 'complete');
  await target.mover.drop(PARTITION);
  expect(await summaries.read([DAY], new MetricSelection([]))).toEqual([undefined]);
  expect((await summaries.readRollups('rollups-only', [DAY])).size).toBe(0);
  const dropped = { reason: 'partition_not_hosted' };
  await expect(summaries.make(request)).rejects.toMatchObject(dropped);
  await expect(target.target.write(reportsOf('a', 1), writeOptions())).rejects.toMatchObject(dropped);
  await target.targetOf(PARTITION).write([loadReport('a', DAY)], writeOptions());
  expect(await target.reportsOf('a')).toHaveLength(1);
});

test('a drop shrinks the file once the disk has room, while reads and writes continue', async () => {
  const broker = await bench.add('broker');
  const { folder } = broker.options;
  const allocated = (): number => statSync(join(folder, 'data.mdb')).blocks * 512;
  for (const hostId of ['a', 'other', 'b', 'c']) await broker.store.write(reportsOf(hostId, 48), LIFETIME);
  const { chunks } = await broker.store.chunks('other', { start: 0, end: Infinity });
  const kept = Buffer.concat(chunks);
  const before = allocated();
  broker.spareBytes = 0;
  await broker.mover.drop(PARTITION);
  await expect(broker.partitions.maintain()).rejects.toMatchObject({ reason: 'disk_full' });
  // A crash during a compaction leaves a partial copy behind.
  mkdirSync(join(folder, 'compacting'));
  writeFileSync(join(folder, 'compacting', 'data.mdb'), 'partial');
  await broker.restart();
  broker.spareBytes = Infinity;
  let written = 0;
  const write = async (): Promise<void> => {
    await broker.store.write([loadReport('other-2', DAY + written++)], LIFETIME);
    expect(await broker.reportsOf('other-2')).toHaveLength(written);
  };
  while (allocated() > before / 2) await write();
  await write();
  expect(Buffer.concat(chunks)).toEqual(kept);
  await broker.restart();
  expect(existsSync(join(folder, 'compacting'))).toBe(false);
  expect(await broker.reportsOf('other')).toHaveLength(28_800);
  expect(await broker.reportsOf('other-2')).toHaveLength(written);
});

test('a broker serves only a complete copy, and rejects a malformed request', async () => {
  const { mover } = await addSource('source');
  const request = { partition: PARTITION, flushedIndex: 0, from: undefined, wanted: [] };
  const from = { hostId: 'a', isRollups: false, start: Number.NaN };
  expect(() => mover.read({ ...request, partition: undefined })).toThrow('names no partition');
  expect(() => mover.read({ ...request, from })).toThrow('finite start');
  expect(() => mover.read({ ...request, partition: 0 })).toThrow('no complete copy');
  bench.copies.set('source', 'copying');
  expect(() => mover.read(request)).toThrow('no complete copy');
});

test('with Redis, a replica is complete at once', async () => {
  const { state, call, clock } = bench;
  const { logger } = await bench.add('unused');
  bench.copies.set('redis', 'copying');
  const mover = new HistoryMover({ store: undefined, self: 'redis', state, call, clock, logger });
  await mover.drop(PARTITION);
  expect([mover.isComplete(PARTITION), mover.progress, mover.historyBytes(PARTITION)]).toEqual([true, [], 0]);
});

test('a store that a trim has passed is incomplete before its gap is recorded', async () => {
  const source = await addSource('source');
  expect(source.isComplete).toBe(true);
  source.firstIndex = source.flusher.flushed + 2;
  expect(source.isComplete).toBe(false);
});

test('a copy of several listings fetches each piece once, although a listing fails', async () => {
  const hosts = Array.from({ length: 25 }, (_, i) => `host-${i}`);
  for (const hostId of hosts)
    bench.log.push({ reports: Array.from({ length: 90 }, (_, i) => loadReport(hostId, DAY + i * 600)) });
  await addSource('source');
  const target = await addTarget();
  const fetched: number[] = [];
  let hasFailed = false;
  bench.onRequest = async (request) => {
    if (request.wanted.length > 0) fetched.push(request.wanted.length);
    else if (fetched.length > 0 && !hasFailed) {
      hasFailed = true;
      throw new Fault('unavailable', 'reset');
    }
    return request;
  };
  target.start();
  await until(() => target.isComplete);
  expect([hasFailed, fetched.reduce((sum, count) => sum + count)]).toEqual([true, 2_250]);
  for (const hostId of hosts) expect(await target.reportsOf(hostId)).toHaveLength(90);
});
