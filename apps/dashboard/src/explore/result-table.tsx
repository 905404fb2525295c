import { labelColumns, labelValues, type QuerySeries } from '@ringwatch/kernel/text';
import type { JSX } from 'preact';
import { formatInstant } from '../format/instant.ts';
import { formatValue, type Unit } from '../format/units.ts';
import { shownName } from '../shell/shown-name.ts';
import { HistogramCell } from './histogram-cell.tsx';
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
          {series.map((each, row) => (
            <tr key={row}>
              <td class="number">
                <Samples series={each} unit={unit} />
              </td>
              {labelValues(each.metric, names).map((value, column) => (
                <td key={column}>{shownName(value)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Samples({ series, unit }: { readonly series: QuerySeries; readonly unit: Unit }): JSX.Element {
  const samples = [...series.values, ...(series.histograms ?? [])].sort(([a], [b]) => a - b);
  return (
    <>
      {samples.length > SAMPLES_MAX && (
        <div class="muted">{samples.length - SAMPLES_MAX} earlier samples</div>
      )}
      {samples.slice(-SAMPLES_MAX).map(([seconds, value], at) => (
        // A key of the position keeps a histogram open during a refresh.
        <div key={at} title={typeof value === 'string' ? value : undefined}>
          {typeof value === 'string' ? (
            <b>{valueText(value, unit)}</b>
          ) : (
            <HistogramCell histogram={value} unit={unit} />
          )}
          {samples.length > 1 && <span class="muted"> at {formatInstant(seconds)}</span>}
        </div>
      ))}
    </>
  );
}

/** Without a unit, the value keeps all its digits. */
function valueText(text: string, unit: Unit): string {
  return unit !== 'number' && Number.isFinite(Number(text))
    ? formatValue(Number(text), unit)
    : shownName(text);
}
