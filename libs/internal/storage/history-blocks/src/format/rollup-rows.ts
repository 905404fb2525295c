/** Converts between rows and the samples and rollups of `@ringwatch/samples`. */
import { STATS, unscaledCount } from '@ringwatch/metrics';
import { mergeRollups, type Rollup, type SampleSeries } from '@ringwatch/samples';
import {
  columnOf,
  concatRows,
  sortRows,
  VALUE_TYPES,
  type BlockSeries,
  type Rows,
  type ValueType,
} from './series.ts';

export function toSampleSeries(series: BlockSeries): SampleSeries {
  const markers = series.columns[1];
  const stale = markers && new Uint8Array(markers);
  return { key: series.id.key, timestamps: series.times, values: columnOf(series, 0), stale };
}

/** A row has the time of the first sample, the distance to the last, and that of a staleness marker or 0. */
export function fromRollups(rollups: readonly Rollup[]): Rows {
  const { length } = rollups;
  const cells = new Float64Array((1 + VALUE_TYPES.rollup.width) * length);
  for (let row = 0; row < length; row++) {
    const rollup = rollups[row] as Rollup;
    cells[row] = rollup.firstMs;
    cells[row + length] = rollup.lastMs - rollup.firstMs;
    cells[row + 2 * length] = rollup.staleMs - rollup.lastMs || 0;
    cells[row + 3 * length] = rollup.count;
    cells[row + 4 * length] = rollup.first;
    cells[row + 5 * length] = rollup.last;
    cells[row + 6 * length] = rollup.min;
    cells[row + 7 * length] = rollup.max;
    cells[row + 8 * length] = rollup.sum;
    cells[row + 9 * length] = rollup.falls;
    cells[row + 10 * length] = rollup.loss;
    cells[row + 11 * length] = rollup.dips;
  }
  const columns: Float64Array[] = [];
  for (let i = 1; i <= VALUE_TYPES.rollup.width; i++)
    columns.push(cells.subarray(i * length, (i + 1) * length));
  return { times: cells.subarray(0, length), columns };
}

export function toRollups({ times, columns }: Rows): Rollup[] {
  const [length, marker, count, first, last, min, max, sum, falls, loss, dips] = columns;
  const rollups: Rollup[] = [];
  for (let row = 0; row < times.length; row++) {
    const firstMs = times[row] as number;
    const lastMs = firstMs + (length?.[row] ?? 0);
    rollups.push({
      firstMs,
      lastMs,
      staleMs: lastMs + (marker?.[row] || Number.NaN),
      count: count?.[row] ?? 0,
      first: first?.[row] ?? 0,
      last: last?.[row] ?? 0,
      min: min?.[row] ?? 0,
      max: max?.[row] ?? 0,
      sum: sum?.[row] ?? 0,
      falls: falls?.[row] ?? 0,
      loss: loss?.[row] ?? 0,
      dips: dips?.[row] ?? 0,
    });
  }
  return rollups;
}

/** @param hours the start of each hour in Unix seconds, and its `STATS` statistics. */
export function fromSummaries(hours: ReadonlyMap<number, ArrayLike<number>>): Rows {
  const all = [...hours.values()];
  const columns = Array.from(
    { length: STATS },
    (_, stat) => new Float64Array(all.map((stats) => stats[stat] ?? 0)),
  );
  return { times: Float64Array.from(hours.keys()), columns };
}

/** Returns `STATS` statistics for each row in turn. */
export function toSummaries({ times, columns }: Rows): Float64Array {
  const stats = new Float64Array(times.length * STATS);
  for (const [stat, column] of columns.entries())
    for (let row = 0; row < (column?.length ?? 0); row++) stats[row * STATS + stat] = column?.[row] as number;
  return stats;
}

/**
 * Joins the parts of one series, oldest block first. The first value of a timestamp wins. Of two aggregates
 * of the same time, the one with more samples wins, so joining is idempotent.
 */
export function joinRows(valueType: ValueType, parts: readonly Rows[]): Rows {
  if (parts.length === 1) return parts[0] as Rows;
  if (valueType === 'rollup') return fromRollups(mergeRollups(parts.toReversed().flatMap(toRollups), []));
  const all = concatRows(parts);
  if (valueType !== 'summary') return sortRows(all);
  const counts = columnOf(all, 0);
  return sortRows(all, (a, b) => unscaledCount(counts[b] as number) - unscaledCount(counts[a] as number));
}
