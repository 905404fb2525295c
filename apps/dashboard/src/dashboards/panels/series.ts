import {
  reduceCells,
  type Cell,
  type Panel,
  type StyledField,
  type StyledFrame,
} from '@ringwatch/dashboards';
import type { Column } from '../../chart/columns.ts';
import type { Steps } from '../../chart/prometheus-api.ts';
import { timesOf } from '../../chart/query-steps.ts';
import type { TimeSpan } from '../../route.ts';
import type { LinkData } from '../links/links.tsx';
import { formatCell } from './cell-format.ts';

export interface Series extends StyledField {
  /** One value per step. */
  readonly column: Column;
  /** The frame that contains the series. */
  readonly frame: StyledFrame;
}

/** The series of the period that a chart is compared with. */
export interface EarlierSeries {
  readonly series: readonly Series[];
  /** They are moved to the displayed period. */
  readonly steps: Steps;
}

export interface ChartProps {
  readonly panel: Panel;
  readonly series: readonly Series[];
  readonly span: TimeSpan;
  readonly steps: Steps;
  readonly earlier?: EarlierSeries | undefined;
  /** The chart marks the alerts of these hosts. */
  readonly hosts?: readonly string[];
}

/** Aligns the numeric fields with the steps. The result of an instant query falls on the last step. */
export function seriesOf(frames: readonly StyledFrame[], steps: Steps): Series[] {
  const { length } = timesOf(steps);
  return frames.flatMap((frame) => {
    const times = frame.find(({ type }) => type === 'time')?.values ?? [];
    if (times.length === 0) return [];
    if (new Set(times).size < times.length)
      throw new Error('A chart cannot draw a table with several rows per time. Remove the format "table".');
    return frame
      .filter(({ type }) => type === 'number')
      .map((field) => {
        const column = new Array<number | null>(length).fill(null);
        for (const [row, value] of field.values.entries()) {
          const at = Math.floor((Number(times[row]) / 1_000 - steps.start) / steps.step);
          if (at >= 0 && at < length && Number.isFinite(value)) column[at] = Number(value);
        }
        return { ...field, column, frame };
      });
  });
}

/** Returns the least and the greatest value, over which a colour scale runs. */
export function findExtremes(series: readonly Series[]): Cell[] {
  const cells = series.flatMap(({ column }) => [reduceCells(column, 'min'), reduceCells(column, 'max')]);
  return [reduceCells(cells, 'min'), reduceCells(cells, 'max')];
}

/** Returns the sample that a data link refers to: that at `time` in Unix seconds, or else the last one. */
export function linkDataAt(series: Series, time = Infinity): LinkData {
  const { frame, values } = series;
  const timesMs = frame.find(({ type }) => type === 'time')?.values ?? [];
  const row = timesMs.findLastIndex((timeMs) => Number(timeMs) <= time * 1_000);
  const value = values[row] ?? null;
  return { field: series, frame, row, value, valueText: formatCell(value, series) };
}
