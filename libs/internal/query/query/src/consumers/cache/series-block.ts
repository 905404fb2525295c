/** The compact form in which the result cache holds series, and the joining of results along time. */
import { formatLabels, sortByLabels, type Labels, type Series } from '@ringwatch/promql';
import type { QueryContext } from '../../sources/query-context.ts';

/** `key` is equal for equal label sets. */
export interface KeyedSeries extends Series {
  readonly key: string;
}

/** The samples of all series, one series after another. Series i ends at `ends[i]`. */
export interface SeriesBlock {
  readonly names: readonly Pick<KeyedSeries, 'key' | 'labels'>[];
  readonly ends: readonly number[];
  readonly timestamps: Float64Array;
  readonly values: Float64Array;
  readonly bytes: number;
}

/** The estimated size of a series without its samples and label text, and the work of handling it. */
const SERIES_BYTES = 400;
const SERIES_WORK = 100;

type Pacing = Pick<QueryContext, 'checkpoint' | 'checkMemory'>;

/** Copies the samples from `fromMs` to `toMs`, both inclusive. */
export async function blockOf(
  all: readonly KeyedSeries[],
  fromMs: number,
  toMs: number,
  context: Pacing,
): Promise<SeriesBlock> {
  const parts: KeyedSeries[] = [];
  let [count, bytes] = [0, 0];
  const ends: number[] = [];
  for (const series of all) {
    const part = sliceOf(series, fromMs, toMs);
    const pause = context.checkpoint(SERIES_WORK);
    if (pause !== undefined) await pause;
    if (part.values.length === 0) continue;
    parts.push(part);
    ends.push((count += part.values.length));
    bytes += SERIES_BYTES + 2 * part.key.length + 16 * part.values.length;
  }
  const names = parts.map(({ key, labels }) => ({ key, labels }));
  return { names, ends, bytes, ...concat(parts) };
}

/** The block's samples from `fromMs` to `toMs`, both inclusive. The arrays are views of the block. */
export function* seriesIn(block: SeriesBlock, fromMs: number, toMs: number): Generator<KeyedSeries> {
  const { timestamps, values } = block;
  for (const [i, { key, labels }] of block.names.entries()) {
    const part = sliceOf(
      { key, labels, timestamps, values },
      fromMs,
      toMs,
      block.ends[i - 1] ?? 0,
      block.ends[i],
    );
    if (part.values.length > 0) yield part;
  }
}

export function* withKeys(all: readonly Series[]): Generator<KeyedSeries> {
  for (const { labels, timestamps, values } of all)
    yield { key: formatLabels(labels), labels, timestamps, values };
}

/**
 * Joins the results of consecutive time ranges, and orders the series as the evaluator does.
 * @throws {Fault} if the result passes the query's memory limit.
 */
export async function joinSeries(
  pieces: readonly Iterable<KeyedSeries>[],
  context: Pacing,
): Promise<KeyedSeries[]> {
  const byKey = new Map<string, { readonly labels: Labels; readonly parts: Series[] }>();
  let samples = 0;
  for (const piece of pieces) {
    for (const part of piece) {
      if (byKey.get(part.key)?.parts.push(part) === undefined)
        byKey.set(part.key, { labels: part.labels, parts: [part] });
      context.checkMemory(16 * (samples += part.values.length) + SERIES_BYTES * byKey.size);
      const pause = context.checkpoint(SERIES_WORK);
      if (pause !== undefined) await pause;
    }
  }
  const joined: KeyedSeries[] = [];
  for (const [key, { labels, parts }] of byKey) {
    const { timestamps, values } = parts.length === 1 ? (parts[0] as Series) : concat(parts);
    joined.push({ key, labels, timestamps, values });
    const pause = context.checkpoint(SERIES_WORK + values.length);
    if (pause !== undefined) await pause;
  }
  return pieces.length === 1 ? joined : sortByLabels(joined, ({ labels }) => labels);
}

function concat(parts: readonly Series[]): Pick<Series, 'timestamps' | 'values'> {
  const count = parts.reduce((sum, { values }) => sum + values.length, 0);
  const [timestamps, values] = [new Float64Array(count), new Float64Array(count)];
  let at = 0;
  for (const part of parts) {
    timestamps.set(part.timestamps, at);
    values.set(part.values, at);
    at += part.values.length;
  }
  return { timestamps, values };
}

function sliceOf(
  { key, labels, timestamps, values }: KeyedSeries,
  fromMs: number,
  toMs: number,
  first = 0,
  end = values.length,
): KeyedSeries {
  const from = firstAtOrAfter(timestamps, fromMs, first, end);
  const to = firstAtOrAfter(timestamps, toMs + 1, from, end);
  return { key, labels, timestamps: timestamps.subarray(from, to), values: values.subarray(from, to) };
}

function firstAtOrAfter(timestamps: Float64Array, timeMs: number, first: number, end: number): number {
  let [low, high] = [first, end];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((timestamps[middle] as number) < timeMs) low = middle + 1;
    else high = middle;
  }
  return low;
}
