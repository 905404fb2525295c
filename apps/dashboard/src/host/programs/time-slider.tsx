import type { JSX } from 'preact';
import { cursorTime, keepTime } from '../../chart/chart-time.ts';
import { pointsWithin } from '../../chart/columns.ts';
import { keptTimeWithin } from '../../chart/shown-point.ts';
import { formatTimeAmong } from '../../format/instant.ts';
import { presentSeconds } from '../../live/server-clock.ts';
import type { TimeSpan } from '../../route.ts';
import type { ColumnReader } from '../column-reader.ts';

export interface TimeSliderProps {
  readonly reader: ColumnReader;
  readonly span: TimeSpan;
  /** The index of the shown point, or -1. */
  readonly at: number;
}

/** Shows the time of the table, and selects it without a pointer in a chart. */
export function TimeSlider({ reader: { times }, span, at }: TimeSliderProps): JSX.Element {
  const { first, after } = pointsWithin(times, span);
  const time = times[at];
  const text = time === undefined ? '–' : formatTimeAmong(time, span.start, presentSeconds());
  // Browsers limit the rate of URL changes, so only the end of a drag is kept.
  const preview = (index: number): void => {
    cursorTime.value = times[index];
  };
  return (
    <div class="time-slider">
      <input
        type="range"
        aria-label="Time of the table"
        aria-valuetext={text}
        min={first}
        max={Math.max(first, after - 1)}
        value={Math.max(first, at)}
        onInput={({ currentTarget }) => preview(currentTarget.valueAsNumber)}
        onChange={({ currentTarget }) => keepTime(times[currentTarget.valueAsNumber])}
      />
      <time>{text}</time>
      <button
        type="button"
        class="button"
        disabled={keptTimeWithin(span) === undefined}
        onClick={() => keepTime(undefined)}
      >
        Latest
      </button>
    </div>
  );
}
