/** The kinds of query that run in the query thread. A new kind adds a line to each of the two tables. */
import type { QueryRequest } from '@ringwatch/contracts';
import { runPrometheusQuery, type PrometheusResult } from './promql/prometheus-query.ts';
import type { QueryContext } from './query-context.ts';

/** Requests and results must survive a structured clone. */
export interface Queries {
  readonly prometheus: { readonly request: QueryRequest; readonly result: PrometheusResult };
}

export type QueryKind = keyof Queries;

const RUNNERS: {
  readonly [K in QueryKind]: (
    request: Queries[K]['request'],
    context: QueryContext,
  ) => Promise<Queries[K]['result']>;
} = { prometheus: runPrometheusQuery };

export function runQuery<K extends QueryKind>(
  kind: K,
  request: unknown,
  context: QueryContext,
): Promise<Queries[K]['result']> {
  return RUNNERS[kind](request as Queries[K]['request'], context);
}
