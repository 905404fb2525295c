import type { Unit } from '../format/units.ts';
import type { Column } from './columns.ts';

/** The appearance of one line of a chart. */
export interface SeriesShape {
  readonly label: string;
  /** Index into the palette. */
  readonly colour: number;
  /** Filled down to zero. */
  readonly area?: boolean;
}

/** The appearance of a chart, independent of its data source. */
export interface ChartShape {
  /** Identifies the chart in the URL. It is unique on its page. */
  readonly id: string;
  readonly title: string;
  /** The accessible name, if the title is not unique on its page. */
  readonly label?: string;
  /** A few words beside the title. */
  readonly note?: string | undefined;
  readonly unit: Unit;
  /** `stack` draws the series as stacked areas, and `lines` draws them independently. */
  readonly kind: 'lines' | 'stack';
  /** A fixed maximum for the axis. If absent, the data determines it. */
  readonly full?: number | undefined;
  readonly series: readonly SeriesShape[];
}

/** The points of a chart. A new object triggers a redraw. */
export interface ChartPoints {
  /** Ascending Unix seconds. */
  readonly times: readonly number[];
  /** One column per series. */
  readonly columns: readonly Column[];
  /** A line breaks between two points that are further apart. */
  readonly gapSeconds: number;
}

/** Maximum number of lines that stay readable in one chart. */
export const SERIES_MAX = 12;
