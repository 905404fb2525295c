import { expect, onTestFinished, test } from 'vitest';
import { loadReport as report } from '../fake.ts';
import { PartitionBench } from '../fake-partition.ts';
import { Ledger } from '../log/ledger.ts';
import { WriteBatcher } from './batching.ts';

function newBench(): PartitionBench {
  const bench = new PartitionBench();
  onTestFinished(() => bench.close());
  return bench;
}

/** Entries 4 to 9 have waited since time 0. */
function newBatcher(nowMs: number, entryBytes = 1, scope = 'local') {
  const ledger = new Ledger();
  for (let index = 4; index <= 9; index++) ledger.append(index, 0, entryBytes);
  const retained = { firstIndex: 4, newestReports: 9, ledger };
  const options = {
    retained,
    clock: newBench().clock,
    state: { appliedIndex: 9 },
    target: { gatherMs: 600_000, scope },
    random: { next: () => 0 },
    nowMs: () => nowMs,
    urgentBytes: () => Infinity,
  };
  return { batcher: new WriteBatcher(options as never), retained };
}

test('writes a full batch immediately', async () => {
  const bench = newBench();
  Object.assign(bench.target, { gatherMs: 500, writeBytes: 1_000 });
  await bench.clock.advance(1_700);
  await bench.submit(...Array.from({ length: 40 }, (_, i) => report('a', bench.now - i)));
  await bench.clock.advance(10);
  expect(bench.target.written).toHaveLength(40);
});

test('flushes the applied entries on request, and batches later entries again', async () => {
  const bench = newBench();
  Object.assign(bench.target, { gatherMs: 600_000 });
  await bench.clock.advance(1_700);
  await bench.submit(report('a', bench.now));
  const flushed = bench.replica.flush.flusher.flushNow(60_000).then(() => bench.target.written.length);
  await bench.clock.advance(300);
  expect(await flushed).toBe(1);
  await bench.submit(report('b', bench.now));
  await bench.clock.advance(3_000);
  expect(bench.target.written).toHaveLength(1);
});

test('a requested flush stops waiting for a store that fails', async () => {
  const bench = newBench();
  await bench.clock.advance(1_700);
  bench.target.isFailing = true;
  await bench.submit(report('a', bench.now));
  const flushed = bench.replica.flush.flusher.flushNow(1_000).then(() => bench.target.written.length);
  await bench.clock.advance(1_100);
  expect(await flushed).toBe(0);
});

test('stops batching as soon as the batch is full', async () => {
  const bench = newBench();
  Object.assign(bench.target, { gatherMs: 5_000, writeBytes: 1_000 });
  await bench.clock.advance(1_700);
  await bench.submit(report('a', bench.now));
  await bench.clock.advance(1_000);
  expect(bench.target.written).toEqual([]);
  await bench.submit(...Array.from({ length: 40 }, (_, i) => report('b', bench.now - i)));
  await bench.clock.advance(260);
  expect(bench.target.written).toHaveLength(41);
});

test('the remainder of a full batch keeps batching until its deadline', async () => {
  const bench = newBench();
  Object.assign(bench.target, { gatherMs: 5_000, writeBytes: 1_000 });
  await bench.clock.advance(1_700);
  await bench.submit(report('a', bench.now));
  await bench.submit(...Array.from({ length: 40 }, (_, i) => report('b', bench.now - i)));
  await bench.submit(report('c', bench.now));
  await bench.clock.advance(600);
  expect(bench.target.written).toHaveLength(41);
  await bench.clock.advance(5_000);
  expect(bench.target.written).toHaveLength(42);
});

test('the remainder of a full batch is written at once if its deadline has passed', async () => {
  const bench = newBench();
  Object.assign(bench.target, { gatherMs: 60_000, writeBytes: 1_000 });
  await bench.clock.advance(1_700);
  bench.target.isFailing = true;
  await bench.submit(...Array.from({ length: 40 }, (_, i) => report('a', bench.now - i)));
  await bench.submit(report('b', bench.now));
  await bench.clock.advance(70_000);
  bench.target.isFailing = false;
  await bench.clock.advance(2_500);
  expect(bench.target.written).toHaveLength(41);
});

test('batches for a store that prefers large writes, but not during shutdown', async () => {
  const bench = newBench();
  Object.assign(bench.target, { gatherMs: 500 });
  await bench.clock.advance(10);
  await bench.submit(report('a', bench.now));
  await bench.clock.advance(240);
  expect(bench.target.written).toEqual([]);
  await bench.clock.advance(510);
  expect(bench.target.written).toHaveLength(1);
  await bench.submit(report('a', bench.now));
  const stopped = bench.replica.stop(5_000);
  await bench.clock.advance(40);
  await stopped;
  expect(bench.target.written).toHaveLength(2);
});

test('writes before backpressure starts, if another broker has a smaller log', async () => {
  const bench = newBench();
  Object.assign(bench.target, { gatherMs: 600_000, writeBytes: 1e9 });
  await bench.clock.advance(20_000);
  await bench.submit(...Array.from({ length: 40 }, (_, i) => report('a', bench.now - i)));
  await bench.clock.advance(5_000);
  expect(bench.target.written).toEqual([]);
  bench.shareBytes = 2.2 * bench.replica.flush.unflushedBytes;
  await bench.clock.advance(5_000);
  expect(bench.target.written).toHaveLength(40);
});

test('does not wait if the unflushed entries have no reports', async () => {
  const bench = newBench();
  Object.assign(bench.target, { gatherMs: 600_000 });
  await bench.clock.advance(20_000);
  expect(bench.replica.flush.unflushedBytes).toBe(0);
  await bench.submit(report('a', bench.now));
  await bench.clock.advance(20_000);
  expect(bench.replica.flush.unflushedBytes).toBeGreaterThan(0);
});

test('a trim that passes the target ends the wait', () => {
  const { batcher, retained } = newBatcher(0);
  expect(batcher.leftMs(3)).toBeGreaterThan(600_000);
  retained.firstIndex = 5;
  expect(batcher.leftMs(3)).toBe(0);
});

test('an entry from before a long stop is due at once', () => {
  expect(newBatcher(60_000).batcher.leftMs(3)).toBeGreaterThan(540_000);
  expect(newBatcher(7_200_000).batcher.leftMs(3)).toBe(0);
});

test('a large backlog from before the start is due at once in a local store', () => {
  expect(newBatcher(1_000, 1_000_000).batcher.leftMs(3)).toBe(0);
  expect(newBatcher(1_000, 1_000).batcher.leftMs(3)).toBeGreaterThan(0);
  expect(newBatcher(1_000, 1_000_000, 'shared').batcher.leftMs(3)).toBeGreaterThan(0);
});
