import { expect, test } from 'vitest';
import { paceMsOf } from './admission.ts';

test.each([
  [0, 0],
  [0.5, 0],
  [0.65, 100],
  [0.74, 400],
  [0.8, 500],
  [2, 500],
])('a backlog of %d of the share delays acknowledgements by %d ms', (fill, ms) => {
  expect(paceMsOf(fill)).toBeCloseTo(ms);
});
