/** Arranges a PromQL result in one column per label and one row per sample, for the CLI and the dashboard. */
import { spreadsheetCell } from './csv-cells.ts';

type Labels = Readonly<Record<string, string>>;
/** The value is text, because JSON has no `NaN` or `+Inf`. */
type Sample = readonly [seconds: number, value: string];

export interface QuerySeries {
  readonly metric: Labels;
  readonly values: readonly Sample[];
}

/** The `data` of a Prometheus API response. */
export type QueryData =
  | { readonly resultType: 'scalar' | 'string'; readonly result: Sample }
  | { readonly resultType: 'vector'; readonly result: readonly { metric: Labels; value: Sample }[] }
  | { readonly resultType: 'matrix'; readonly result: readonly QuerySeries[] };

const METRIC_NAME = '__name__';
const SAMPLE_COLUMNS = ['timestamp', 'value'];
const NUMBER = /^[+-]?(?:Inf|\d+(?:\.\d+)?(?:e[+-]?\d+)?)$/;

/** Yields the header, and then the rows of each series. Timestamps are Unix seconds. */
export function* resultCsvLines(data: QueryData): Generator<string> {
  const series = seriesOfResult(data);
  const names = labelColumns(series);
  // A spreadsheet would read the plus sign of `+Inf` as the start of a formula.
  const valueCell = (value: string): string =>
    data.resultType !== 'string' && NUMBER.test(value) ? value.replace(/^\+/, '') : spreadsheetCell(value);
  yield `${resultHeader(names).map(spreadsheetCell).join(',')}\n`;
  for (const { metric, values } of series) {
    const cells = labelValues(metric, names).map(spreadsheetCell);
    yield values.map(([seconds, value]) => `${[...cells, seconds, valueCell(value)].join(',')}\n`).join('');
  }
}

/** Returns any result as a list of series. A scalar or a string is one series without labels. */
export function seriesOfResult(data: QueryData): readonly QuerySeries[] {
  if (data.resultType === 'matrix') return data.result;
  if (data.resultType === 'vector')
    return data.result.map(({ metric, value }) => ({ metric, values: [value] }));
  return [{ metric: {}, values: [data.result] }];
}

/** Returns the label names of all series. The metric name comes first, and the others follow in order. */
export function labelColumns(series: readonly QuerySeries[]): string[] {
  const names = new Set(series.flatMap(({ metric }) => Object.keys(metric)));
  const first = names.delete(METRIC_NAME) ? [METRIC_NAME] : [];
  return [...first, ...[...names].sort()];
}

export function labelValues(labels: Labels, names: readonly string[]): string[] {
  return names.map((name) => (Object.hasOwn(labels, name) ? (labels[name] as string) : ''));
}

/** Appends the sample columns. A label that is named like one of them gets the prefix `label_`. */
export function resultHeader(names: readonly string[]): string[] {
  const unique = (name: string): string => (names.includes(name) ? unique(`label_${name}`) : name);
  return [...names.map((name) => (SAMPLE_COLUMNS.includes(name) ? unique(name) : name)), ...SAMPLE_COLUMNS];
}
