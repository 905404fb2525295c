import { expect, test } from 'vitest';
import { simulateConsul } from './simulate-consul.ts';

test.concurrent.each([1, 2, 3, 4])(
  'the client invariants hold under Consul faults, seed %i',
  async (seed) => {
    const { violation, counters } = await simulateConsul({ seed });
    expect(violation).toBeUndefined();
    expect(counters.disturbances).toBeGreaterThan(0);
    expect(counters.acquired).toBeGreaterThan(3);
  },
);
