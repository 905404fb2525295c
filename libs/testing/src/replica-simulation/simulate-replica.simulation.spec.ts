import { expect, test } from 'vitest';
import { simulateReplica } from './simulate-replica.ts';

const SEEDS = Array.from({ length: 8 }, (_, i) => i + 1);

test.each(SEEDS)('the replica invariants hold, seed %i', async (seed) => {
  const { violation, counters } = await simulateReplica({ seed });
  expect(violation).toBeUndefined();
  expect(counters.reports).toBeGreaterThan(5_000);
});
