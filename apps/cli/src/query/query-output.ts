/** Formats a PromQL result with one column per label and one row per sample. */
import { table } from '../cluster-view.ts';
import { spreadsheetCell } from '../report-files/csv-cells.ts';
import { escapeControls } from '../terminal.ts';

type Labels = Readonly<Record<string, string>>;
type Sample = readonly [seconds: number, value: string];

interface Series {
  readonly metric: Labels;
  readonly values: readonly Sample[];
}

/** The `data` of a Prometheus API response. */
export type QueryData =
  | { readonly resultType: 'scalar' | 'string'; readonly result: Sample }
  | { readonly resultType: 'vector'; readonly result: readonly { metric: Labels; value: Sample }[] }
  | { readonly resultType: 'matrix'; readonly result: readonly Series[] };

const METRIC_NAME = '__name__';
const SAMPLE_COLUMNS = ['timestamp', 'value'];

export function tableText(data: QueryData): string {
  const series = seriesOf(data);
  const names = labelNames(series);
  const rows = series.flatMap(({ metric, values }) => {
    const cells = labelValues(metric, names).map(tableCell);
    return values.map(([seconds, value]) => [...cells, isoTime(seconds), tableCell(value)]);
  });
  return table([headerOf(names).map(tableCell), ...rows]);
}

/** Yields the header, and then the rows of each series. Timestamps are Unix seconds. */
export function* csvLines(data: QueryData): Generator<string> {
  const series = seriesOf(data);
  const names = labelNames(series);
  // A spreadsheet would read the plus sign of `+Inf` as the start of a formula.
  const valueCell =
    data.resultType === 'string' ? spreadsheetCell : (value: string) => value.replace(/^\+/, '');
  yield `${headerOf(names).map(spreadsheetCell).join(',')}\n`;
  for (const { metric, values } of series) {
    const cells = labelValues(metric, names).map(spreadsheetCell);
    yield values.map(([seconds, value]) => `${[...cells, seconds, valueCell(value)].join(',')}\n`).join('');
  }
}

function seriesOf(data: QueryData): readonly Series[] {
  if (data.resultType === 'matrix') return data.result;
  if (data.resultType === 'vector')
    return data.result.map(({ metric, value }) => ({ metric, values: [value] }));
  return [{ metric: {}, values: [data.result] }];
}

/** The metric name comes first, and the other labels follow in order. */
function labelNames(series: readonly Series[]): string[] {
  const names = new Set(series.flatMap(({ metric }) => Object.keys(metric)));
  const first = names.delete(METRIC_NAME) ? [METRIC_NAME] : [];
  return [...first, ...[...names].sort()];
}

function labelValues(labels: Labels, names: readonly string[]): string[] {
  return names.map((name) => (Object.hasOwn(labels, name) ? (labels[name] as string) : ''));
}

/** A label that is named like a sample column gets the prefix `label_`. */
function headerOf(names: readonly string[]): string[] {
  const unique = (name: string): string => (names.includes(name) ? unique(`label_${name}`) : name);
  return [...names.map((name) => (SAMPLE_COLUMNS.includes(name) ? unique(name) : name)), ...SAMPLE_COLUMNS];
}

/** A tab or a line feed would break the table, or forge a row. */
export function tableCell(text: string): string {
  return escapeControls(text).replaceAll('\t', '\\t').replaceAll('\n', '\\n');
}

function isoTime(seconds: number): string {
  return new Date(Math.round(seconds * 1_000)).toISOString().replace('.000Z', 'Z');
}
