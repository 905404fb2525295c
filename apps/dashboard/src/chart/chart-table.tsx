import type { JSX } from 'preact';
import { formatTimeAmong } from '../format/instant.ts';
import { formatValue } from '../format/units.ts';
import { shownName } from '../shell/shown-name.ts';
import { nowMs } from '../live/live-state.ts';
import type { ChartShape } from './chart-shape.ts';
import type { Column, pointsWithin } from './columns.ts';

const ROWS_MAX = 60;

export interface ChartTableProps {
  readonly shape: ChartShape;
  readonly times: readonly number[];
  readonly columns: readonly Column[];
  readonly shown: ReturnType<typeof pointsWithin>;
  /** The least number of significant digits. */
  readonly digits: number;
}

/** A table of the newest points of a chart, newest first. */
export function ChartTable({
  shape,
  times,
  columns,
  shown: { first, after },
  digits,
}: ChartTableProps): JSX.Element {
  const rows = Math.min(ROWS_MAX, after - first);
  const timeOf = (i: number): string =>
    formatTimeAmong(times[i] as number, times[after - rows] as number, nowMs.value / 1000);
  return (
    <div class="chart-table" tabIndex={0} role="region" aria-label={`${shape.title}, newest ${rows} points`}>
      <table>
        <thead>
          <tr>
            <th scope="col">Time</th>
            {shape.series.map(({ label }, c) => (
              <th key={c} scope="col">
                {shownName(label)}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {Array.from({ length: rows }, (_, row) => after - 1 - row).map((i) => (
            <tr key={times[i]}>
              <th scope="row">{timeOf(i)}</th>
              {columns.map((column, c) => (
                <td key={c} class="number">
                  {formatValue(column[i], shape.unit, digits)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
