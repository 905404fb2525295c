import { SERIES_MAX, type ChartShape, type SeriesShape } from '../chart/chart-shape.ts';
import type { Column } from '../chart/columns.ts';
import type { ColumnReader } from './column-reader.ts';

/** One line of a host's chart. A given series has the same colour on every host. */
export interface PanelSeries extends SeriesShape {
  read(reader: ColumnReader): Column;
}

/** One chart of a host's page. */
export interface Panel extends ChartShape {
  /** The metric of a chart that shows all series of one metric. */
  readonly metric?: string;
  /** True if the chart shows rates, which need at least two reports. */
  readonly rates?: boolean;
  /** One number for the whole chart, beside its title. */
  readonly headline?: { readonly word: string; read(reader: ColumnReader): Column };
  readonly series: readonly PanelSeries[];
}

/** Truncates `found` to {@link SERIES_MAX}, with a note if series were omitted. */
export function readable<T>(found: readonly T[]): { readonly shown: readonly T[]; readonly note?: string } {
  const left = found.length - SERIES_MAX;
  return { shown: found.slice(0, SERIES_MAX), ...(left > 0 && { note: `${left} more series not drawn` }) };
}
