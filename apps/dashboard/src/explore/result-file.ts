/** The results of all queries as one list of series, and as a CSV file. */
import { resultCsvLines, type QuerySeries } from '@ringwatch/kernel/text';
import { isPartial, type QueryResult } from '../chart/prometheus-api.ts';
import { queryName } from './run-queries.ts';

/** The label that holds the letter of a series' query, if there are several queries. */
export const QUERY_LABEL = '__query__';
/** Excel reads a CSV file as UTF-8 only if it starts with a byte order mark. */
const BYTE_ORDER_MARK = '\uFEFF';
const DOWNLOAD_MS = 60_000;

export function allSeries(results: readonly QueryResult[]): readonly QuerySeries[] {
  if (results.length === 1) return results[0]?.series ?? [];
  return results.flatMap(({ series }, i) =>
    series.map((each) => ({ ...each, metric: { ...each.metric, [QUERY_LABEL]: queryName(i) } })),
  );
}

/** The format is that of `ringwatch query --format csv`. The name marks an incomplete result. */
export function csvFileOf(results: readonly QueryResult[], endSeconds: number): File {
  const lines = resultCsvLines({ resultType: 'matrix', result: allSeries(results) });
  const incomplete = results.some(({ truncated, warnings }) => truncated || warnings.some(isPartial));
  const name = `ringwatch-${Math.floor(endSeconds)}${incomplete ? '-partial' : ''}.csv`;
  return new File([BYTE_ORDER_MARK, ...lines], name, { type: 'text/csv' });
}

export function download(file: File): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(file);
  link.download = file.name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), DOWNLOAD_MS);
}
