import { systemClock } from '@ringwatch/kernel/system';
import { expect, test } from 'vitest';
import { IS_FULL, seedList } from '../../../../../tools/services/seeds.mjs';
import { simulateCluster } from './simulate-cluster.ts';

/** Seed 1 migrates an old cluster, seed 2 holds its version, and seed 3 replaces all machines. */
const QUICK_SEEDS = [1, 2, 3];
const isQuick = !IS_FULL && process.env['CLUSTER_SEEDS'] === undefined;
const SEEDS = isQuick ? QUICK_SEEDS : seedList('CLUSTER_SEEDS', { quick: QUICK_SEEDS.length, full: 16 });

test.each(SEEDS)(
  'the cluster invariants hold while brokers join, leave and move partitions, seed %i',
  { timeout: 180_000 },
  async (seed) => {
    const { violation, counters } = await simulateCluster({ seed, clock: systemClock });
    expect(violation).toBeUndefined();
    expect(counters.operations).toBeGreaterThan(50);
    expect(counters.writes).toBeGreaterThan(100);
    expect(counters.completeReads).toBeGreaterThan(20);
    // Every third seed replaces all three machines, and every fourth seed holds its version.
    expect(counters.replaced).toBe(seed % 3 === 0 ? 3 : 0);
    expect(counters.finalised).toBe(seed % 4 === 2 ? 1 : 0);
  },
);
