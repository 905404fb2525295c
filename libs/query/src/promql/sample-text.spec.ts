import { formatSampleValue } from '@ringwatch/promql';
import { expect, test } from 'vitest';
import { formatPoints, formatValues } from './sample-text.ts';

const VALUES = [0, -0, 1, -1.5, 0.1 + 0.2, 1e-6, 9e-7, -1e-10, 1e21, 5e-324, Infinity, -Infinity, Number.NaN];

test('values have their usual text, whatever their neighbours', () => {
  const values = VALUES.flatMap((a) => VALUES.flatMap((b) => [a, b]));
  expect(formatValues(values, 1, values.length)).toEqual(values.slice(1).map(formatSampleValue));
});

test('points have their own times after a series with other times', () => {
  for (const secondMs of [2_000, 2_500]) {
    const series = {
      labels: {},
      timestamps: Float64Array.of(1_000, secondMs),
      values: Float64Array.of(7, 8),
    };
    const text = formatPoints(series, 0, 1) + formatPoints(series, 1, 2);
    expect(JSON.parse(`[${text}"]]`)).toEqual([
      [1, '7'],
      [secondMs / 1_000, '8'],
    ]);
  }
});
