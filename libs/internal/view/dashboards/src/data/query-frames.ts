/** Converts query results to frames. Columns have Grafana's names, which imported documents refer to. */
import type { QuerySeries } from '@ringwatch/kernel/text';
import { parseSampleValue, quote } from '@ringwatch/promql/internal/notation';
import type { PanelQuery } from '../schema.ts';
import { interpolateText, type Scope } from '../variables/interpolate.ts';
import {
  checkSize,
  labelOf,
  pickRows,
  sortedRows,
  TIME,
  VALUE,
  type Field,
  type Frame,
  type Labels,
} from './frame.ts';

export interface QueryData {
  readonly query: PanelQuery;
  readonly series: readonly QuerySeries[];
}

export function defaultQueryId(index: number): string {
  return index < 26 ? String.fromCharCode(65 + index) : String(index + 1);
}

/** Writes a series as Prometheus does: `up{instance="a", job="b"}`. */
export function seriesText({ __name__: metric = '', ...labels }: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${quote(value)}`);
  return pairs.length === 0 ? metric : `${metric}{${pairs.join(', ')}}`;
}

/** Fills `{{label}}` and variables into a name. Inserted text is not read as a template again. */
export function fillName(template: string, labels: Labels | undefined, scope: Scope): string {
  const parts = template.split(/\{\{([^{}]*)\}\}/).map((part) => interpolateText(part, scope));
  return parts.map((part, at) => (at % 2 === 0 ? part : (labelOf(labels, part.trim()) ?? ''))).join('');
}

/** @param names replace the label sets as the names of series without a legend. */
export function framesOf(
  results: readonly QueryData[],
  scope: Scope,
  names?: ReadonlyMap<Labels, string | undefined>,
): Frame[] {
  const tables = results.filter(({ query }) => query.format === 'table').length;
  return results.flatMap(({ query, series }, index) => {
    const id = query.id ?? defaultQueryId(index);
    if (query.format === 'table') return [tableOf(series, tables > 1 ? `${VALUE} #${id}` : VALUE, id)];
    const shown = query.format === 'buckets' ? subtractBuckets(series) : series;
    return shown.map(({ metric, values }): Frame => {
      const name =
        fillName(query.legend ?? '', metric, scope) || names?.get(metric) || defaultName(metric, query);
      const origin = metric['__name__'] ?? VALUE;
      return [
        timeField(values),
        { name, origin, type: 'number', values: numbersOf(values), labels: metric, query: id },
      ];
    });
  });
}

function defaultName(labels: Labels, { expr, format }: PanelQuery): string {
  const values = Object.values(labels);
  if (format === 'buckets' && labels['le'] !== undefined) return labels['le'];
  return values.length > 1 ? seriesText(labels) : (values[0] ?? expr);
}

function timeField(samples: QuerySeries['values']): Field {
  return { name: TIME, type: 'time', values: samples.map(([seconds]) => Math.round(seconds * 1_000)) };
}

function numberOf(text: string | undefined): number {
  return parseSampleValue(text ?? '') ?? Number.NaN;
}

function numbersOf(samples: QuerySeries['values']): number[] {
  return samples.map(([, text]) => numberOf(text));
}

function tableOf(series: readonly QuerySeries[], valueName: string, query: string): Frame {
  const names = [...new Set(series.flatMap(({ metric }) => Object.keys(metric).sort()))];
  const samples = series.flatMap(({ values }) => values);
  checkSize(samples.length, names.length + 2);
  const owners = series.flatMap(({ metric, values }) => values.map(() => metric));
  const labels = names.map((name): Field => ({
    name,
    type: 'text',
    values: owners.map((metric) => labelOf(metric, name) ?? ''),
  }));
  const time = timeField(samples);
  return pickRows(
    [time, ...labels, { name: valueName, type: 'number', values: numbersOf(samples), query }],
    sortedRows(time),
  );
}

/** Orders the buckets of each histogram, and subtracts from each bucket the one below it. */
function subtractBuckets(series: readonly QuerySeries[]): QuerySeries[] {
  const histograms = Map.groupBy(series, ({ metric }) => JSON.stringify({ ...metric, le: undefined }));
  return [...histograms.values()].flatMap((buckets) => {
    buckets.sort((a, b) => numberOf(a.metric['le']) - numberOf(b.metric['le']));
    const below = new Map<number, number>();
    return buckets.map(({ metric, values }) => ({
      metric,
      values: values.map(([seconds, text]) => {
        const count = numberOf(text) - (below.get(seconds) ?? 0);
        below.set(seconds, numberOf(text));
        return [seconds, String(Math.max(0, count))] as const;
      }),
    }));
  });
}
