/** Converts the groups of one host, which are in arrival order, to one column per series. Hot path. */
import { inTimeOrder, type SampleSeries } from '@ringwatch/samples';
import type { SampleGroup } from './sample-block.ts';
import type { SeriesTable } from './series-table.ts';

export interface SampleFilter {
  /** Selects startMs <= timestamp < endMs. */
  readonly startMs: number;
  readonly endMs: number;
  /** Selects series. It is called once for each series that has a sample in the groups. */
  readonly matchesKey: (key: string) => boolean;
  /** If true, the series are returned without their samples. */
  readonly isKeysOnly: boolean;
}

const ALL: SampleFilter = { startMs: -Infinity, endMs: Infinity, matchesKey: () => true, isKeysOnly: false };
const SKIPPED = -1;
const EMPTY = new Float64Array(0);

/**
 * Returns the series that have a selected sample. The first sample of each timestamp wins.
 * @param groups in log order. Their entries must still be retained, or their numbers may have been reused.
 */
export function gatherSeries(
  groups: readonly SampleGroup[],
  table: SeriesTable,
  filter = ALL,
): SampleSeries[] {
  const { codes, counts } = selectSamples(groups, table, filter);
  const keyOf = (number: number): string => table.keyOf(number) as string;
  const numbers: number[] = [];
  const ends = new Int32Array(counts.length);
  let total = 0;
  for (let number = 0; number < counts.length; number++) {
    const count = counts[number] as number;
    if (count <= 0) continue;
    numbers.push(number);
    ends[number] = total;
    total += count;
  }
  if (filter.isKeysOnly || total === 0)
    return numbers.map((number) => ({ key: keyOf(number), timestamps: EMPTY, values: EMPTY }));
  const { timestamps, values, stale } = fillColumns(groups, codes, ends, total);
  let clock: Float64Array = EMPTY;
  return numbers.map((number) => {
    const end = ends[number] as number;
    const start = end - (counts[number] as number);
    if (!isSameClock(clock, timestamps, start, end)) clock = timestamps.subarray(start, end);
    const markers = stale?.subarray(start, end);
    return inTimeOrder({
      key: keyOf(number),
      timestamps: clock,
      values: values.subarray(start, end),
      stale: markers?.includes(1) === true ? markers : undefined,
    });
  });
}

/** Returns the code of each sample and the number of selected samples of each series, or SKIPPED. */
function selectSamples(
  groups: readonly SampleGroup[],
  table: SeriesTable,
  { startMs, endMs, matchesKey }: SampleFilter,
): { readonly codes: Int32Array; readonly counts: Int32Array } {
  const codes = new Int32Array(groups.reduce((sum, { count }) => sum + count, 0));
  const counts = new Int32Array(table.capacity);
  let at = 0;
  for (const group of groups) {
    table.readCodes(group, codes, at);
    const isInRange = group.firstMs >= startMs && group.lastMs < endMs;
    for (let i = 0; i < group.count; i++, at++) {
      const number = (codes[at] as number) >> 1;
      const count = counts[number] as number;
      if (count === SKIPPED || !(isInRange || (group.timeAt(i) >= startMs && group.timeAt(i) < endMs)))
        codes[at] = SKIPPED;
      else if (count > 0 || matchesKey(table.keyOf(number) as string)) counts[number] = count + 1;
      else codes[at] = counts[number] = SKIPPED;
    }
  }
  return { codes, counts };
}

/** @param next the first position of each series. On return it holds the end of each. */
function fillColumns(
  groups: readonly SampleGroup[],
  codes: Int32Array,
  next: Int32Array,
  total: number,
): Omit<SampleSeries, 'key'> {
  const [timestamps, values] = [new Float64Array(total), new Float64Array(total)];
  let stale: Uint8Array | undefined;
  let at = 0;
  for (const group of groups) {
    for (let i = 0; i < group.count; i++) {
      const code = codes[at++] as number;
      if (code === SKIPPED) continue;
      const position = next[code >> 1] as number;
      next[code >> 1] = position + 1;
      timestamps[position] = group.timeAt(i);
      values[position] = group.valueAt(i);
      if ((code & 1) === 1) (stale ??= new Uint8Array(total))[position] = 1;
    }
  }
  return { timestamps, values, stale };
}

/** Series of one scrape have equal timestamps, and then share one array. */
function isSameClock(clock: Float64Array, timestamps: Float64Array, start: number, end: number): boolean {
  if (clock.length !== end - start) return false;
  for (let i = 0; i < clock.length; i++) if (clock[i] !== timestamps[start + i]) return false;
  return true;
}
