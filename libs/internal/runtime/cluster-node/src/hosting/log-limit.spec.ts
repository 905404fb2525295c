import { expect, test } from 'vitest';
import { LogLimit } from './log-limit.ts';
import { snapshotEveryBytes } from './log-share.ts';

const GIB = 2 ** 30;

function limitOf(diskGib: number, memoryGib: number, explicitBytes?: number): LogLimit {
  return new LogLimit({ diskBytes: diskGib * GIB, memoryBytes: memoryGib * GIB, explicitBytes });
}

test.each([
  { disk: 0.01, memory: 8, limit: 1 / 64 },
  { disk: 2, memory: 8, limit: 0.5 },
  { disk: 10, memory: 8, limit: 1 },
  { disk: 1_000, memory: 1, limit: 1 },
  { disk: 64, memory: 64, limit: 4 },
  { disk: 1_000, memory: 3, limit: 3 },
  { disk: 4_000, memory: 256, limit: 16 },
])('a disk of $disk GiB and $memory GiB of memory allow a log of $limit GiB', ({ disk, memory, limit }) => {
  expect(limitOf(disk, memory).ceilingBytes).toBe(limit * GIB);
});

test('brokers on one disk share it', () => {
  expect(limitOf(96, 64).clusterBytes({ neighbours: 2, conditions: [] })).toBe(2 * GIB);
});

test('an explicit limit holds on any machine', () => {
  expect(limitOf(2, 1, 32 * GIB).clusterBytes({ neighbours: 2, conditions: [{}] })).toBe(32 * GIB);
});

test('a leader retains no more than the smallest follower can store', () => {
  const conditions = [{ logBytesMax: 2 * GIB }, { logBytesMax: 8 * GIB }];
  expect(limitOf(64, 64).clusterBytes({ neighbours: 0, conditions })).toBe(2 * GIB);
});

test('a broker that reports no limit has the default of 0.5.0', () => {
  expect(limitOf(64, 64).clusterBytes({ neighbours: 0, conditions: [{}] })).toBe(GIB);
});

test('a large machine with a small load takes its snapshots as often as a small machine', () => {
  expect(snapshotEveryBytes(16 * GIB, 16)).toBe(snapshotEveryBytes(GIB, 16));
});
