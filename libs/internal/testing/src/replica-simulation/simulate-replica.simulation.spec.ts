import { expect, test } from 'vitest';
import { seedList } from '../../../../../tools/services/seeds.mjs';
import { simulateReplica } from './simulate-replica.ts';

const SEEDS = seedList('REPLICA_SEEDS', { quick: 1, full: 16 });

test.each(SEEDS)('the replica invariants hold, seed %i', async (seed) => {
  const { violation, counters } = await simulateReplica({ seed });
  expect(violation).toBeUndefined();
  expect(counters.reports).toBeGreaterThan(5_000);
});
