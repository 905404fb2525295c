import { expect, test } from 'vitest';
import { seedList } from '../../../../../tools/services/seeds.mjs';
import { simulateConsul } from './simulate-consul.ts';

test.concurrent.each(seedList('CONSUL_SEEDS', { quick: 1, full: 4 }))(
  'the client invariants hold under Consul faults, seed %i',
  async (seed) => {
    const { violation, counters } = await simulateConsul({ seed });
    expect(violation).toBeUndefined();
    expect(counters.disturbances).toBeGreaterThan(0);
    expect(counters.acquired).toBeGreaterThan(3);
  },
);
