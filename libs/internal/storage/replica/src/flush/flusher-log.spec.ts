/**
 * Tests the time and log position that a flusher sends to a shared store, which several leaders may write.
 */
import { afterEach, expect, test } from 'vitest';
import { loadReport as report } from '../fake.ts';
import { PartitionBench } from '../fake-partition.ts';
import type { Target } from '../target.ts';

let bench: PartitionBench;
afterEach(() => bench.close());

test('sends the log position of each write and deletion', async () => {
  bench = new PartitionBench();
  const told: unknown[] = [];
  const { replica } = bench;
  const target: Target = bench.target;
  const write = bench.target.write.bind(target);
  target.write = (reports, options) => (told.push(options.logged), write(reports));
  target.forget = async (hostIds, deleted) => void told.push(hostIds, deleted);
  await bench.submit(report('a', bench.now));
  const deletion = await replica.writer.deleteHost('a');
  await bench.clock.advance(10);
  const at = (index: number) => ({ log: 'memory', index });
  expect(told).toEqual([at(deletion - 1), ['a'], at(deletion)]);
});

test('a wrong leader clock does not expire reports', async () => {
  bench = new PartitionBench();
  const leftMs: number[] = [];
  const target: Target = bench.target;
  target.write = async (reports, { retentionMs, nowMs }) =>
    reports.map(({ timestamp }) => (leftMs.push(timestamp * 1_000 + retentionMs('a') - nowMs), 'written'));
  await bench.replica.follow();
  bench.clock.jumpWall(20 * 60_000);
  bench.replica.lead();
  for (let second = 0; second < 30; second++) {
    await bench.submit(report('a', bench.now - 20 * 60));
    await bench.clock.advance(998);
  }
  expect(leftMs.length).toBeGreaterThan(20);
  expect(Math.min(...leftMs)).toBeGreaterThan(800_000);
});

test('a replayed deletion does not remove later reports', async () => {
  bench = new PartitionBench();
  const { replica } = bench;
  const target: Target = bench.target;
  const deletions: unknown[] = [];
  await bench.submit(report('a', bench.now));
  await bench.clock.advance(3_000);
  const flushed = replica.flush.flushed;
  const deletion = await replica.writer.deleteHost('a');
  await bench.clock.advance(3_000);
  for (let second = 0; second < 300; second++) {
    await bench.submit(report('b', bench.now));
    await bench.clock.advance(998);
  }
  expect(replica.state.firstIndex).toBeGreaterThan(deletion);
  Object.assign(target, { readWatermark: async () => flushed, keepWatermark: () => true });
  target.forget = async (hostIds, deleted) => void deletions.push(hostIds, deleted);
  bench.target.server = 'second';
  await bench.clock.advance(10_000);
  expect(deletions).toEqual([['a'], { log: 'memory', index: deletion }]);
});

test('restarts under a new log name when the log may have lost its tail', async () => {
  bench = new PartitionBench();
  const logs = new Set<string | undefined>();
  const target: Target = bench.target;
  const write = bench.target.write.bind(target);
  target.write = (reports, options) => (logs.add(options.logged?.log), write(reports));
  await bench.submit(report('a', bench.now));
  await bench.clock.advance(100);
  bench.target.written.length = 0;
  bench.replica.lostEnd();
  await bench.clock.advance(3_000);
  expect(bench.target.written).toHaveLength(1);
  await bench.replica.follow();
  bench.replica.lead();
  await bench.submit(report('a', bench.now));
  await bench.clock.advance(100);
  expect([...logs]).toEqual(['memory', 'memory+1']);
  expect(bench.replica.state.targets.get('memory')?.lostUntil).toBeUndefined();
});
