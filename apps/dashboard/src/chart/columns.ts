/** Columns of chart values, aligned with a list of ascending times. */
import type { TimeSpan } from '../route.ts';

/** One value per time. Null marks a missing value. */
export type Column = readonly (number | null)[];

/** Returns the index range of the ascending `times` within a span. `after` is exclusive. */
export function pointsWithin(
  times: readonly number[],
  { start, end }: TimeSpan,
): { readonly first: number; readonly after: number } {
  const after = times.findLastIndex((time) => time <= end) + 1;
  const first = times.findIndex((time) => time >= start);
  return { first: first < 0 ? after : Math.min(first, after), after };
}

/** Returns the index of the point that was current at `time`, or -1 if `time` lies in a gap. */
export function pointAt(times: readonly number[], time: number, gapSeconds: number): number {
  const at = times.findLastIndex((each) => each <= time);
  return time - (times[at] ?? 0) <= gapSeconds ? at : -1;
}

/** Returns the indexes of points without neighbours. No line reaches them, so they need a dot. */
export function lonePoints(column: ArrayLike<number | null | undefined>): number[] {
  const at = (i: number): boolean => typeof column[i] === 'number';
  const lone: number[] = [];
  for (let i = 0; i < column.length; i++) if (at(i) && !at(i - 1) && !at(i + 1)) lone.push(i);
  return lone;
}

/** Inserts a null point into every gap, so that no line is drawn across it. */
export function withGaps(
  times: readonly number[],
  columns: readonly Column[],
  gapSeconds: number,
): { times: number[]; columns: (number | null)[][] } {
  const drawn: { times: number[]; columns: (number | null)[][] } = {
    times: [],
    columns: columns.map(() => []),
  };
  for (let i = 0; i < times.length; i++) {
    const time = times[i] as number;
    const before = times[i - 1];
    if (before !== undefined && time - before > gapSeconds) {
      drawn.times.push((time + before) / 2);
      for (const column of drawn.columns) column.push(null);
    }
    drawn.times.push(time);
    for (let c = 0; c < columns.length; c++) drawn.columns[c]?.push(columns[c]?.[i] ?? null);
  }
  return drawn;
}
