import { expect, test } from 'vitest';
import { layOutPages } from './page-layout.ts';

test.each([0, 1])('a page has at most 1 MiB of keys, with series that are %i ms apart', (stepMs) => {
  const series = Array.from({ length: 300 }, (_, i) => ({
    key: `m${i}{a="${'€'.repeat(10_000)}"}`,
    timestamps: Float64Array.of(i * stepMs),
    values: Float64Array.of(1),
  }));
  const pages = Array.from(layOutPages(series), ({ schema }) => schema.keys);
  expect(pages.flat()).toHaveLength(300);
  for (const keys of pages) expect(Buffer.byteLength(keys.join(''))).toBeLessThanOrEqual(2 ** 20);
});
