import { expect, onTestFinished, test } from 'vitest';
import { loadReport as report, ReplicaBench } from '../fake.ts';

function newBench(): ReplicaBench {
  const bench = new ReplicaBench();
  onTestFinished(() => bench.close());
  return bench;
}

test('does not wait for more when there is enough for a write', async () => {
  const bench = newBench();
  Object.assign(bench.target, { gatherMs: 500, writeBytes: 1_000 });
  await bench.clock.advance(1_700);
  await bench.submit(...Array.from({ length: 40 }, (_, i) => report('a', bench.now - i)));
  await bench.clock.advance(10);
  expect(bench.target.written).toHaveLength(40);
});

test('stops gathering as soon as there is enough for a write', async () => {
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

test('what a full write leaves goes on gathering, until its time is over', async () => {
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

test('what a full write leaves waits no longer when its time has passed meanwhile', async () => {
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

test('gathers for a store that takes few large writes, but not when it stops', async () => {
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

test('waits for no more when nothing that waits has reports', async () => {
  const bench = newBench();
  Object.assign(bench.target, { gatherMs: 600_000 });
  await bench.clock.advance(20_000);
  expect(bench.replica.unflushedBytes).toBe(0);
  await bench.submit(report('a', bench.now));
  await bench.clock.advance(20_000);
  expect(bench.replica.unflushedBytes).toBeGreaterThan(0);
});
