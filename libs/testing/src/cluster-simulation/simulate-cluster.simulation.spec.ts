import { systemClock } from '@ringwatch/kernel/system';
import { expect, test } from 'vitest';
import { simulateCluster } from './simulate-cluster.ts';

const SEEDS = Array.from({ length: 6 }, (_, i) => i + 1);

test.each(SEEDS)('the cluster invariants hold under membership changes, seed %i', async (seed) => {
  const { violation, counters } = await simulateCluster({ seed, clock: systemClock });
  expect(violation).toBeUndefined();
  expect(counters.operations).toBeGreaterThan(300);
  // Every third seed replaces all three machines.
  expect(counters.replaced).toBe(seed % 3 === 0 ? 3 : 0);
});
