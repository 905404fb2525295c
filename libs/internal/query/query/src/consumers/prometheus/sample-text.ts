import { formatSampleValue } from '@ringwatch/promql';

/** As `formatSampleValue` for each value. One call of `JSON.stringify` is twice as fast. */
export function formatValues(values: readonly number[]): string[] {
  const texts = JSON.stringify(values).slice(1, -1).split(',');
  for (const [i, value] of values.entries()) {
    const isPlain = Object.is(value, 0) || (Math.abs(value) >= 1e-6 && Number.isFinite(value));
    if (!isPlain) texts[i] = formatSampleValue(value);
  }
  return texts;
}
