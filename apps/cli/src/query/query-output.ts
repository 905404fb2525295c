/** Formats a PromQL result with one column per label and one row per sample. */
import {
  formatHistogram,
  labelColumns,
  labelValues,
  listSamples,
  resultHeader,
  seriesOfResult,
  type QueryData,
} from '@ringwatch/kernel/text';
import { table } from '../cluster-view.ts';

export function tableText(data: QueryData): string {
  const series = seriesOfResult(data);
  const names = labelColumns(series);
  const rows = series.flatMap((one) => {
    const cells = labelValues(one.metric, names);
    return listSamples(one, formatHistogram).map(([seconds, value]) => [...cells, isoTime(seconds), value]);
  });
  return table([resultHeader(names), ...rows]);
}

function isoTime(seconds: number): string {
  return new Date(Math.round(seconds * 1_000)).toISOString().replace('.000Z', 'Z');
}
