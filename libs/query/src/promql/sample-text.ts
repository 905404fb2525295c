/** Formats many samples at once. Converting numbers to text is the main cost of a large response. */
import { formatSampleValue, type Series } from '@ringwatch/promql';

/** Above the default limit on the steps of a query. */
const CACHED_ROWS = 16_384;
/** By row: the text before its value. Series and the panels of a dashboard share their times. */
const prefixTimes: number[] = [];
const prefixes: string[] = [];

/** As `formatSampleValue` for from <= position < to. One call of `JSON.stringify` is twice as fast. */
export function formatValues(values: ArrayLike<number>, from: number, to: number): string[] {
  const changes: number[] = [];
  for (let i = from; i < to; i++)
    if (i === from || !Object.is(values[i], values[i - 1])) changes.push(values[i] as number);
  const texts = JSON.stringify(changes).slice(1, -1).split(',');
  for (let i = 0; i < changes.length; i++) {
    const value = changes[i] as number;
    const isPlain = Object.is(value, 0) || (Math.abs(value) >= 1e-6 && Number.isFinite(value));
    if (!isPlain) texts[i] = formatSampleValue(value);
  }
  if (changes.length === to - from) return texts;
  const repeated: string[] = [];
  let change = 0;
  for (let i = from; i < to; i++) {
    if (i > from && !Object.is(values[i], values[i - 1])) change++;
    repeated.push(texts[change] as string);
  }
  return repeated;
}

/** Some rows of a series as `[time,"value"]` pairs. The last pair stays open, and the next row closes it. */
export function formatPoints({ timestamps, values }: Series, from: number, to: number): string {
  const texts = formatValues(values, from, to);
  let text = '';
  for (let row = from; row < to; row++) {
    text += prefixOf(row, timestamps[row] as number);
    text += texts[row - from] as string;
  }
  return text;
}

function prefixOf(row: number, timeMs: number): string {
  if (prefixTimes[row] === timeMs) return prefixes[row] as string;
  // `join` makes a flat string, whereas a concatenation would be traversed at every use.
  const prefix = [row === 0 ? '[' : '"],[', timeMs / 1_000, ',"'].join('');
  if (row >= CACHED_ROWS) return prefix;
  prefixTimes[row] = timeMs;
  prefixes[row] = prefix;
  return prefix;
}
