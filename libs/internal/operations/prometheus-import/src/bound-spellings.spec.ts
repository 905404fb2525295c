import { expect, test } from 'vitest';
import { BoundSpellings } from './bound-spellings.ts';

const LIVE: Readonly<Record<string, string[]>> = { '1': ['forwarded_bucket'], '1.0': ['job:inherited'] };
const METADATA = [{ name: 'untyped_bucket', type: 'unknown', help: '', unit: '' }];

test.each([
  ['retired_bucket', 'le', '1.0'],
  ['job:h_bucket:rate5m', 'le', '1.0'],
  ['forwarded_bucket', 'le', '1'],
  ['untyped_bucket', 'le', '1'],
  ['summary', 'quantile', '1.0'],
  ['job:max', 'quantile', '1'],
  ['job:inherited', 'quantile', '1.0'],
])('%s gets %s="%s"', async (metric, label, expected) => {
  const labels = new Map(Object.entries({ __name__: metric, [label]: '1' }));
  await new BoundSpellings([], METADATA, async (_label, value) => LIVE[value] ?? []).respell(labels);
  expect(labels.get(label)).toBe(expected);
});
