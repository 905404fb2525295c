/**
 * Prepares data for uPlot: marks gaps, accumulates stacked layers, and scales extreme values. uPlot computes
 * `max - min`, which overflows for the largest doubles, and has no axis steps beyond about 1e16. Scaling by a
 * power of two is lossless.
 */
import type uPlot from 'uplot';
import { withGaps, type Column } from './columns.ts';
import type { ChartShape, SeriesShape } from './chart-shape.ts';

export interface DrawnData {
  readonly data: uPlot.AlignedData;
  /** The factor by which the values were divided. It is 1 for ordinary values. */
  readonly magnitude: number;
}

/** Values in this range are not scaled. */
const ORDINARY = { least: 1e-6, most: 1e12 };

export function drawnData(
  times: readonly number[],
  columns: readonly Column[],
  kind: ChartShape['kind'],
  gapSeconds: number,
  series: readonly SeriesShape[] = [],
  givenMagnitude?: number,
): DrawnData {
  const gapped = withGaps(times, layered(columns, kind, series), gapSeconds);
  const magnitude = givenMagnitude ?? magnitudeOf(gapped.columns);
  const drawn =
    magnitude === 1
      ? gapped.columns
      : gapped.columns.map((column) => column.map((value) => (value === null ? null : value / magnitude)));
  return { data: [gapped.times, ...drawn], magnitude };
}

/** Returns the name of the stack that a series belongs to, if any. */
export function stackOf(kind: ChartShape['kind'], series: SeriesShape | undefined): string | undefined {
  return kind === 'stack' ? 'all' : series?.stack;
}

/** Returns false for a layer of a stack that has another layer on top of it. */
export function isTopLayer({ kind, series }: ChartShape, index: number): boolean {
  const stack = stackOf(kind, series[index]);
  return stack === undefined || series.findLastIndex((other) => stackOf(kind, other) === stack) === index;
}

function layered(
  columns: readonly Column[],
  kind: ChartShape['kind'],
  series: readonly SeriesShape[],
): Column[] {
  const tops = new Map<string | undefined, number[]>();
  return columns.map((column, index) => {
    const stack = stackOf(kind, series[index]);
    const sign = series[index]?.mirrored ? -1 : 1;
    if (stack === undefined && sign === 1) return column;
    const below = tops.get(stack) ?? [];
    if (stack !== undefined) tops.set(stack, below);
    return column.map((value, i) => {
      if (value === null) return null;
      const sum = (below[i] ?? 0) + sign * value;
      below[i] = sum;
      return sum;
    });
  });
}

/** A power of two near the largest value. */
function magnitudeOf(columns: readonly Column[]): number {
  let largest = 0;
  for (const column of columns) for (const value of column) largest = Math.max(largest, Math.abs(value ?? 0));
  if (largest === 0 || (largest >= ORDINARY.least && largest <= ORDINARY.most)) return 1;
  return 2 ** Math.min(1_023, Math.max(-1_022, Math.floor(Math.log2(largest))));
}
