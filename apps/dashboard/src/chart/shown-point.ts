/** Chooses the point whose values a legend or a table shows. */
import type { TimeSpan } from '../route.ts';
import type { ChartPoints } from './chart-shape.ts';
import { cursorTime, keptTime } from './chart-time.ts';
import { pointAt, pointsWithin } from './columns.ts';

/** Returns the kept time, until it leaves the displayed range. */
export function keptTimeWithin({ start, end }: TimeSpan): number | undefined {
  const { value: time } = keptTime;
  return time !== undefined && time >= start && time <= end ? time : undefined;
}

/** Returns the time under the cursor, or else the kept time. */
export function selectedTime(span: TimeSpan): number | undefined {
  return cursorTime.value ?? keptTimeWithin(span);
}

/** Returns the index of the point at the selected time, or else of the last point. It is -1 in a gap. */
export function shownPoint(points: Pick<ChartPoints, 'times' | 'gapSeconds'>, span: TimeSpan): number {
  const { times, gapSeconds } = points;
  const time = selectedTime(span);
  if (time === undefined) return pointsWithin(times, span).after - 1;
  // The cursor in a gap is at its middle, which is further than this from the last point.
  return pointAt(times, time, gapSeconds / 2);
}
