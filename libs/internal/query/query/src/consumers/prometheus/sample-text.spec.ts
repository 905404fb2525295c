import { formatSampleValue } from '@ringwatch/promql';
import { expect, test } from 'vitest';
import { formatValues } from './sample-text.ts';

const VALUES = [0, -0, 1, -1.5, 0.1 + 0.2, 1e-6, 9e-7, -1e-10, 1e21, 5e-324, Infinity, -Infinity, Number.NaN];

test('values have their usual text', () => {
  expect(formatValues(VALUES)).toEqual(VALUES.map(formatSampleValue));
});
