/** Arranges a PromQL result in one column per label and one row per sample, for the CLI and the dashboard. */
import { spreadsheetCell } from './csv-cells.ts';

type Labels = Readonly<Record<string, string>>;
/** The value is text, because JSON has no `NaN` or `+Inf`. */
type Sample = readonly [seconds: number, value: string];

/** Rule 0 includes the upper bound, 1 the lower bound, 2 neither, and 3 both. */
export type QueryBucket = readonly [rule: 0 | 1 | 2 | 3, lower: string, upper: string, count: string];

export interface QueryHistogram {
  readonly count: string;
  readonly sum: string;
  /** The non-empty buckets, in ascending order. */
  readonly buckets?: readonly QueryBucket[];
}

type HistogramSample = readonly [seconds: number, histogram: QueryHistogram];

export interface QuerySeries {
  readonly metric: Labels;
  /** The float samples. */
  readonly values: readonly Sample[];
  readonly histograms?: readonly HistogramSample[];
}

/** It has either a value or a histogram. */
interface VectorItem {
  readonly metric: Labels;
  readonly value?: Sample;
  readonly histogram?: HistogramSample;
}

/** A series of histograms has no `values`. */
type MatrixItem = Omit<QuerySeries, 'values'> & Partial<Pick<QuerySeries, 'values'>>;

/** The `data` of a Prometheus API response. */
export type QueryData =
  | { readonly resultType: 'scalar' | 'string'; readonly result: Sample }
  | { readonly resultType: 'vector'; readonly result: readonly VectorItem[] }
  | { readonly resultType: 'matrix'; readonly result: readonly MatrixItem[] };

const METRIC_NAME = '__name__';
const SAMPLE_COLUMNS = ['timestamp', 'value'];
/** The brackets of each boundary rule. */
export const BUCKET_BRACKETS = ['(]', '[)', '()', '[]'] as const;
const NUMBER = /^[+-]?(?:Inf|\d+(?:\.\d+)?(?:e[+-]?\d+)?)$/;

/** Yields the header, and then the rows of each series. Timestamps are Unix seconds. */
export function* resultCsvLines(data: QueryData): Generator<string> {
  const series = seriesOfResult(data);
  const names = labelColumns(series);
  // A spreadsheet would read the plus sign of `+Inf` as the start of a formula.
  const valueCell = (value: string): string =>
    data.resultType !== 'string' && NUMBER.test(value) ? value.replace(/^\+/, '') : spreadsheetCell(value);
  yield `${resultHeader(names).map(spreadsheetCell).join(',')}\n`;
  for (const one of series) {
    const cells = labelValues(one.metric, names).map(spreadsheetCell);
    yield listSamples(one, formatHistogram)
      .map(([seconds, value]) => `${[...cells, seconds, valueCell(value)].join(',')}\n`)
      .join('');
  }
}

/** Returns any result as a list of series. A scalar or a string is one series without labels. */
export function seriesOfResult(data: QueryData): readonly QuerySeries[] {
  if (data.resultType === 'matrix')
    return data.result.map((item) => ({ ...item, values: item.values ?? [] }));
  if (data.resultType === 'vector')
    return data.result.map(({ metric, value, histogram }) => ({
      metric,
      values: value === undefined ? [] : [value],
      ...(histogram !== undefined && { histograms: [histogram] }),
    }));
  return [{ metric: {}, values: [data.result] }];
}

/** Returns the float and the histogram samples in time order. `toText` gives the value of a histogram. */
export function listSamples(
  { values, histograms }: QuerySeries,
  toText: (histogram: QueryHistogram) => string,
): readonly Sample[] {
  if (histograms === undefined) return values;
  const texts = histograms.map(([seconds, histogram]): Sample => [seconds, toText(histogram)]);
  return [...values, ...texts].sort(([a], [b]) => a - b);
}

/** Returns a text such as `{count:3, sum:2.5, (0.5,1]:3}`. */
export function formatHistogram({ count, sum, buckets = [] }: QueryHistogram): string {
  const texts = buckets.map(([rule, lower, upper, observations]) => {
    const [opening, closing] = BUCKET_BRACKETS[rule];
    return `${opening}${lower},${upper}${closing}:${observations}`;
  });
  return `{${[`count:${count}`, `sum:${sum}`, ...texts].join(', ')}}`;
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
