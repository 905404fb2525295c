/** Runs cluster scenarios of `nx run e2e:chaos` once, in their short form. */
// @module-tag redis
// @module-tag consul
import { expect, test } from 'vitest';
import { briefly } from './briefly.ts';

const TRIALS = [
  ['cluster-redis-outage', 'redis'],
  ['consul-outage', 'embedded'],
];

// Each trial is a separate process, so that several can run concurrently. They mostly wait.
test.concurrent.each(TRIALS)('%s on %s', async (scenario, store) => {
  expect(await briefly(scenario, store)).toBe('1 passed, 0 failed');
});
