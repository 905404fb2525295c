import type { Unit } from '../format/units.ts';
import type { Column, ColumnReader } from './column-reader.ts';

/** One line of a chart. */
export interface PanelSeries {
  readonly label: string;
  /** Index into the palette. A given series has the same colour on every host. */
  readonly colour: number;
  /** Filled down to zero. */
  readonly area?: boolean;
  read(reader: ColumnReader): Column;
}

/** One chart of a host's page. */
export interface Panel {
  readonly id: string;
  readonly title: string;
  /** A few words beside the title. */
  readonly note?: string;
  readonly unit: Unit;
  /** `stack` draws the series as stacked areas, and `lines` draws them independently. */
  readonly kind: 'lines' | 'stack';
  /** A fixed maximum for the axis. If absent, the data determines it. */
  readonly full?: number;
  /** True if the chart shows rates, which need at least two reports. */
  readonly rates?: boolean;
  /** One number for the whole chart, beside its title. */
  readonly headline?: { readonly word: string; read(reader: ColumnReader): Column };
  readonly series: readonly PanelSeries[];
}

/** Maximum number of lines that stay readable in one chart. */
export const SERIES_MAX = 12;

/** Truncates `found` to {@link SERIES_MAX}, with a note if series were omitted. */
export function readable<T>(found: readonly T[]): { readonly shown: readonly T[]; readonly note?: string } {
  const left = found.length - SERIES_MAX;
  return { shown: found.slice(0, SERIES_MAX), ...(left > 0 && { note: `${left} more series not drawn` }) };
}
