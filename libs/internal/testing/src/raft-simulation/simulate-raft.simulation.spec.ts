import { systemClock } from '@ringwatch/kernel/system';
import { expect, test } from 'vitest';
import { IS_FULL, seedList } from '../../../../../tools/services/seeds.mjs';
import { simulateRaft, type SimulationCounters, type SimulationResult } from './simulate-raft.ts';

/** Together, these seeds exercise every counter below. Choose new seeds if a counter stays at zero. */
const QUICK_SEEDS = [1, 7, 9, 13];
const isQuick = !IS_FULL && process.env['RAFT_SEEDS'] === undefined;
const SEEDS = isQuick ? QUICK_SEEDS : seedList('RAFT_SEEDS', { quick: QUICK_SEEDS.length, full: 50 });
const results: SimulationResult[] = [];

test.each(SEEDS)('the Raft invariants hold under every kind of fault, seed %i', (seed) => {
  const result = simulateRaft({ seed, clock: systemClock });
  results.push(result);
  expect(result.violation, `seed ${seed}`).toBeUndefined();
  expect(result.counters.events).toBeGreaterThanOrEqual(10_000);
  expect(result.counters.operations).toBeGreaterThanOrEqual(200);
});

test.each([
  'elections',
  'truncations',
  'snapshotInstalls',
  'configurationChanges',
  'tornWrites',
  'oneWayCuts',
  'kills',
  'killsAfterFailedSync',
  'evictions',
  'fullDisks',
  'sharedLogs',
  'leftDown',
] as const satisfies readonly (keyof SimulationCounters)[])('the runs exercise %s', (counter) => {
  expect(results.reduce((sum, { counters }) => sum + counters[counter], 0)).toBeGreaterThan(0);
});

test('a seed gives the same run, event by event', () => {
  const [once, again] = [7, 7].map((seed) => simulateRaft({ seed, clock: systemClock }));
  expect(again).toEqual(once);
});
