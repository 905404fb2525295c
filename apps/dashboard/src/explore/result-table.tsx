import { labelColumns, labelValues, type QuerySeries } from '@ringwatch/kernel/internal/text';
import type { JSX } from 'preact';
import { formatInstant } from '../format/instant.ts';
import { formatValue, type Unit } from '../format/units.ts';
import { shownName } from '../shell/shown-name.ts';
import { QUERY_LABEL } from './result-file.ts';

/** The number of samples shown for each series of a range vector. */
const SAMPLES_MAX = 5;
const FIRST_COLUMNS = [QUERY_LABEL, 'instance'];
const TITLES = new Map([
  ['__name__', 'Metric'],
  [QUERY_LABEL, 'Query'],
]);

export interface ResultTableProps {
  readonly series: readonly QuerySeries[];
  readonly unit: Unit;
}

/**
 * The result of instant queries, with one row per series. The value comes first, to stay visible on a phone.
 */
export function ResultTable({ series, unit }: ResultTableProps): JSX.Element {
  const all = labelColumns(series);
  const names = [...new Set([...FIRST_COLUMNS.filter((name) => all.includes(name)), ...all])];
  return (
    <div class="card table-card result-table" tabIndex={0} role="region" aria-label="Result table">
      <table>
        <thead>
          <tr>
            <th scope="col">Value</th>
            {names.map((name) => (
              <th key={name} scope="col">
                {TITLES.get(name) ?? shownName(name)}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {series.map(({ metric, values }, row) => (
            <tr key={row}>
              <td class="number">
                {values.length > SAMPLES_MAX && (
                  <div class="muted">{values.length - SAMPLES_MAX} earlier samples</div>
                )}
                {values.slice(-SAMPLES_MAX).map(([seconds, text]) => (
                  <div key={seconds} title={text}>
                    <b>{valueText(text, unit)}</b>
                    {values.length > 1 && <span class="muted"> at {formatInstant(seconds)}</span>}
                  </div>
                ))}
              </td>
              {labelValues(metric, names).map((value, column) => (
                <td key={column}>{shownName(value)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** Without a unit, the value keeps all its digits. */
function valueText(text: string, unit: Unit): string {
  return unit !== 'number' && Number.isFinite(Number(text))
    ? formatValue(Number(text), unit)
    : shownName(text);
}
