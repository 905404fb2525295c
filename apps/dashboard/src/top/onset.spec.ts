import { expect, test } from 'vitest';
import { onsetOf } from './onset.ts';

const STEPS = 120;
const column = (value: (i: number) => number | null): (number | null)[] =>
  Array.from({ length: STEPS }, (_, i) => value(i));
/** Deterministic noise between -0.5 and 0.5. */
const noise = (seed: number, i: number): number =>
  (Math.abs(Math.sin(seed * 7_919 + i * 104_729) * 43_758.5) % 1) - 0.5;

test.each([1e-200, 1, -1, 1e300])(
  'a shift of size %d is found at every position, despite noise and gaps',
  (size) => {
    for (let at = 1; at < STEPS; at++) {
      const values = column((i) =>
        i % 7 === 3 && i !== at ? null : size * ((i < at ? 0.2 : 0.9) + noise(at, i) / 10),
      );
      expect(onsetOf(values), `at ${at}`).toMatchObject({ kind: 'shift', at });
    }
  },
);

test('a shift reports the means before and after it', () => {
  const onset = onsetOf(column((i) => (i < 30 ? 8 : 2)));
  expect(onset).toEqual({ kind: 'shift', at: 30, from: 8, to: 2 });
});

test('noise alone is never a shift, a trend or a spike', () => {
  for (let seed = 0; seed < 200; seed++)
    expect(onsetOf(column((i) => 1 + noise(seed, i)))?.kind, `seed ${seed}`).toBe('varying');
});

test('a ramp is a trend, not a shift at its middle', () => {
  expect(onsetOf(column((i) => i))).toEqual({ kind: 'trend', from: 0, to: STEPS - 1 });
});

test('a short excursion is a spike', () => {
  expect(onsetOf(column((i) => (i === 40 ? 9 : 1)))).toEqual({ kind: 'peak', at: 40, to: 9 });
});

test('a change of a few percent is steady, since the first value', () => {
  expect(onsetOf(column((i) => (i < 10 ? null : i < 60 ? 100 : 103)))).toEqual({ kind: 'steady', at: 10 });
  expect(onsetOf(column(() => 0))).toEqual({ kind: 'steady', at: 0 });
});

test('a history that stops is reported at its last value, and a short one is not judged', () => {
  expect(onsetOf(column((i) => (i <= 50 ? i : null)))).toEqual({ kind: 'ended', at: 50 });
  expect(onsetOf(column((i) => (i > STEPS - 4 ? i : null)))).toEqual({ kind: 'started', at: STEPS - 3 });
  expect(onsetOf([])).toBeUndefined();
});
