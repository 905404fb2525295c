import { ControlState } from '@ringwatch/cluster';
import { foundedState } from '@ringwatch/cluster/fake';
import { expect, test } from 'vitest';
import { LogGuards } from './log-guards.ts';

const PARTITIONS = {
  local: new Map([
    [0, { hasCaughtUp: true, unflushedFrom: 600 }],
    [1, { hasCaughtUp: false, unflushedFrom: 0 }],
  ]),
};

test('no history may be sealed or deleted before the logs are open', () => {
  const guards = new LogGuards({ hasBuckets: false });
  expect(guards.isAllowed()).toBe(false);
  expect(guards.unflushedFrom(0)).toBe(0);
  expect(guards.knowsRoutes(0)).toBe(false);
});

test.each([
  { clusterVersion: 10, isMigrating: undefined, isAllowed: false },
  { clusterVersion: 11, isMigrating: true, isAllowed: false },
  { clusterVersion: 11, isMigrating: undefined, isAllowed: true },
])('blocks are allowed: %o', ({ clusterVersion, isMigrating, isAllowed }) => {
  const snapshot = foundedState(['a']).snapshot();
  const members = snapshot.members.map((member) => ({ ...member, isMigrating }));
  const guards = new LogGuards({ hasBuckets: false });
  guards.control = { state: new ControlState({ ...snapshot, clusterVersion, members }) };
  expect(guards.isAllowed()).toBe(isAllowed);
});

test('only a hosted partition has unflushed data', () => {
  const guards = new LogGuards({ hasBuckets: false });
  guards.partitions = PARTITIONS;
  expect([0, 1, 2].map((partition) => guards.unflushedFrom(partition))).toEqual([600, 0, Infinity]);
});

test.each([
  { hasBuckets: true, known: [true, false, false] },
  { hasBuckets: false, known: [true, true, true] },
])('only buckets make the routes wait for the log: %o', ({ hasBuckets, known }) => {
  const guards = new LogGuards({ hasBuckets });
  guards.partitions = PARTITIONS;
  expect([0, 1, 2].map((partition) => guards.knowsRoutes(partition))).toEqual(known);
});
