import { expect, test } from 'vitest';
import { paceMsOf } from './admission.ts';

test.each([
  [0, 0],
  [0.5, 0],
  [0.65, 100],
  [0.74, 400],
  [0.8, 500],
  [2, 500],
])('when %d of the share waits, senders are told %d ms later', (fill, ms) => {
  expect(paceMsOf(fill)).toBeCloseTo(ms);
});
