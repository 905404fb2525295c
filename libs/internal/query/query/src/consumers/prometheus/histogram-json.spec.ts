import { expect, test } from 'vitest';
import { formatHistogramSample, underestimateJson } from './histogram-json.ts';

test.each([-4, 0, 1, 3, 8])('the estimate is a close lower bound of the JSON, with schema %d', (schema) => {
  const indexes = Array.from({ length: 40 }, (_, i) => i - 20);
  const buckets = { indexes, counts: indexes.map((index) => Math.abs(index % 3)) };
  const totals = { count: 1, sum: 1, zeroThreshold: 0, zeroCount: 0, resetHint: 'unknown' } as const;
  const histogram = { ...totals, schema, positive: buckets, negative: buckets };
  const { length } = formatHistogramSample(0, histogram);
  expect(underestimateJson(histogram)).toBeLessThan(length);
  expect(underestimateJson(histogram)).toBeGreaterThan(length / 4);
});
