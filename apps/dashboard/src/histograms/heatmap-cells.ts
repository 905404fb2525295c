/** Adds up the native histograms of a result at each step. */
import type { QuerySeries } from '@ringwatch/kernel/text';
import type { Steps } from '../chart/prometheus-api.ts';
import { timesOf } from '../chart/query-steps.ts';

/** A bucket, or the sum of several. */
export interface HeatmapCell {
  readonly lower: number;
  readonly upper: number;
  readonly count: number;
}

/** Two schemas may round their common bound differently. */
const TOLERANCE = 1e-12;

export function parseNumber(text: string): number {
  return Number(text.replace(/Inf$/, 'Infinity'));
}

/** Returns ascending, disjoint cells for each step. The result of an instant query falls on the last step. */
export function heatmapCells(series: readonly QuerySeries[], steps: Steps): HeatmapCell[][] {
  const columns = timesOf(steps).map((): HeatmapCell[] => []);
  for (const [seconds, { buckets = [] }] of series.flatMap(({ histograms = [] }) => histograms)) {
    const column = columns[Math.floor((seconds - steps.start) / steps.step)];
    for (const [, lower, upper, count] of buckets) {
      const cell = { lower: parseNumber(lower), upper: parseNumber(upper), count: parseNumber(count) };
      if (Number.isFinite(cell.count) && cell.count !== 0) column?.push(cell);
    }
  }
  return columns.map((buckets) => mergeOverlapping(buckets));
}

/** Series with different schemas or bounds are added at the resolution that they have in common. */
function mergeOverlapping(buckets: readonly HeatmapCell[]): HeatmapCell[] {
  const cells: HeatmapCell[] = [];
  for (const bucket of buckets.toSorted((a, b) => a.lower - b.lower || a.upper - b.upper)) {
    const last = cells.at(-1);
    if (last !== undefined && overlaps(last, bucket)) cells[cells.length - 1] = addCells([last, bucket]);
    else cells.push(bucket);
  }
  return cells;
}

/** A zero bucket without width overlaps an equal bucket. */
function overlaps(below: HeatmapCell, above: HeatmapCell): boolean {
  if (above.upper <= below.upper) return true;
  return above.lower < below.upper - TOLERANCE * Math.abs(below.upper);
}

function addCells(cells: readonly HeatmapCell[]): HeatmapCell {
  return {
    lower: Math.min(...cells.map(({ lower }) => lower)),
    upper: Math.max(...cells.map(({ upper }) => upper)),
    count: cells.reduce((sum, { count }) => sum + count, 0),
  };
}

/** Adds up neighbouring cells, so that at most `max` remain. */
export function coarsenCells(cells: readonly HeatmapCell[], max: number): HeatmapCell[] {
  const size = Math.max(1, Math.ceil(cells.length / max));
  return Array.from({ length: Math.ceil(cells.length / size) }, (_, at) =>
    addCells(cells.slice(at * size, (at + 1) * size)),
  );
}
