import type uPlot from 'uplot';
import { axisEnds, type Ends } from '../format/axis.ts';
import type { Unit } from '../format/units.ts';
import type { ChartTopic } from '../host/chart-topics.ts';
import type { Column } from './columns.ts';

/** The appearance of one line of a chart. */
export interface SeriesShape {
  readonly label: string;
  /** Index into the palette. */
  readonly colour: number;
  /** Filled down to zero. */
  readonly area?: boolean;
  /** Replaces the palette's colour: `#rrggbb`. */
  readonly stroke?: string;
  readonly dashed?: boolean;
  readonly draw?: 'lines' | 'steps' | 'bars' | 'points';
  /** Series with the same value are stacked on each other. */
  readonly stack?: string | undefined;
  /** Drawn below the time axis. */
  readonly mirrored?: boolean;
  /** Index into the chart's `axes`. */
  readonly axis?: number;
}

/** A value axis. The plot is rebuilt when its JSON changes, so `id` must identify the functions. */
export interface ValueAxis {
  readonly id?: string;
  readonly unit: Unit;
  /** The text beside the axis. */
  readonly label?: string | undefined;
  readonly isLogarithmic?: boolean | undefined;
  /** Replaces the automatic ends. `min` and `max` are those of the points, or null without points. */
  ends?(automatic: Ends, min: number | null, max: number | null): Ends;
  /** Chooses at most `room` ticks. */
  ticks?(room: number, ends: Ends): number[];
  labels?(ticks: readonly number[]): readonly string[];
}

/** Returns an axis that starts at zero, and grows with the data. */
export function axisFromZero(unit: Unit): ValueAxis {
  return { id: 'zero', unit, ends: (_automatic, min, max) => axisEnds(min, max, unit) };
}

/** The appearance of a chart, independent of its data source. */
export interface ChartShape {
  /** Identifies the chart in the URL. It is unique on its page. */
  readonly id: string;
  /** A link to this topic of a host's page leads to the chart. */
  readonly topic?: ChartTopic | undefined;
  readonly title: string;
  /** The accessible name, if the title is not unique on its page. */
  readonly label?: string;
  /** A few words beside the title. */
  readonly note?: string | undefined;
  readonly unit: Unit;
  /** `stack` draws the series as stacked areas, and `lines` draws them independently. */
  readonly kind: 'lines' | 'stack';
  /** Fixes the axis from zero to this value. If absent, the axis fits the data. */
  readonly full?: number | undefined;
  readonly series: readonly SeriesShape[];
  /** The first axis is on the left, and all others are on the right. The default is one axis of `unit`. */
  readonly axes?: readonly ValueAxis[];
  /** The chart marks the alerts of these hosts. */
  readonly hosts?: readonly string[] | undefined;
  /** Replaces the generated description for screen readers. */
  readonly summary?: string;
  /** Draws on top of the series. `yOf` gives the canvas position of a value on the first axis. */
  paint?(chart: uPlot, yOf: (value: number) => number): void;
}

/** The points of a chart. A new object triggers a redraw. */
export interface ChartPoints {
  /** Ascending Unix seconds. */
  readonly times: readonly number[];
  /** One column per series. */
  readonly columns: readonly Column[];
  /** A line breaks between two points that are further apart. */
  readonly gapSeconds: number;
  /** The same series in the compared period, with their times moved to the displayed period. */
  readonly earlier?: ChartPoints | undefined;
}

/** Maximum number of lines that stay readable in one chart. */
export const SERIES_MAX = 12;
/** The number of colours that are easy to tell apart. Further lines are dashed. */
export const SOLID_LINES_MAX = 8;
