import { afterAll, describe, expect, test } from 'vitest';
import { seedList } from '../../../tools/services/seeds.mjs';
import { Walk } from '../cluster/walk.ts';

const SEEDS = seedList('WALK_SEEDS', { quick: 100, full: 200 });
const STEPS = 1_500;

describe('on a random walk', () => {
  const events = new Map<string, number>();
  let walks = 0;

  // The invariants are checked after every step; see cluster/safety.ts.
  test.each(SEEDS)('all invariants hold and the group recovers: seed %i', (seed) => {
    const walk = new Walk(seed);
    for (let step = 0; step < STEPS; step++) walk.step();
    expect(walk.recover() < Infinity || walk.mayStall).toBe(true);
    walks++;
    for (const [event, count] of Object.entries(walk.cluster.safety.events)) {
      events.set(event, (events.get(event) ?? 0) + count);
    }
  });

  // The walks prove nothing unless every kind of risky event occurred often enough.
  afterAll(() => {
    const rare = [...events].filter(([, count]) => count < 20);
    if (walks === SEEDS.length) expect(rare).toEqual([]);
  });
});
