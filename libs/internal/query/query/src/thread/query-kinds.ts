/** The kinds of query that run in the query thread. A new kind adds a line to each of the two tables. */
import type { RuleQuery, RuleQueryResult } from '@ringwatch/alerting';
import type {
  AggregateHostsReply,
  AggregateHostsRequest,
  DeleteSeriesRequest,
  GetLatestReply,
  GetMetricsReply,
  QueryRequest,
  TopHostsReply,
  TopHostsRequest,
} from '@ringwatch/contracts';
import type { ResultCache } from '../consumers/cache/result-cache.ts';
import { planDeletion, type DeletionPlan } from '../consumers/deletion/plan-deletion.ts';
import { runPrometheusQuery, type PrometheusResult } from '../consumers/prometheus/prometheus-query.ts';
import { runFragmentQuery } from '../consumers/promql/fragment-query.ts';
import { runRuleQuery } from '../consumers/rules/rule-query.ts';
import { aggregateHosts } from '../consumers/typed/fleet-aggregates.ts';
import { pastReports, type PastRequest } from '../consumers/typed/past-reports.ts';
import { steppedReports, type SteppedRequest } from '../consumers/typed/stepped-reports.ts';
import { topHosts } from '../consumers/typed/top-hosts.ts';
import type { FragmentQuery, FragmentResult } from '../port/fragment-batch.ts';
import type { SealedPage, SealedQuery } from '../port/sealed-batch.ts';
import { selectSealedPage } from '../select/sealed-page.ts';
import type { QueryContext } from '../sources/query-context.ts';

/** Requests and results must survive a structured clone. */
export interface Queries {
  readonly prometheus: { readonly request: QueryRequest; readonly result: PrometheusResult };
  readonly rule: { readonly request: RuleQuery; readonly result: RuleQueryResult };
  readonly fragment: { readonly request: FragmentQuery; readonly result: FragmentResult };
  readonly sealed: { readonly request: SealedQuery; readonly result: SealedPage };
  readonly stepped: { readonly request: SteppedRequest; readonly result: GetMetricsReply };
  readonly aggregate: { readonly request: AggregateHostsRequest; readonly result: AggregateHostsReply };
  readonly top: { readonly request: TopHostsRequest; readonly result: TopHostsReply };
  readonly past: { readonly request: PastRequest; readonly result: GetLatestReply };
  readonly deletion: { readonly request: DeleteSeriesRequest; readonly result: DeletionPlan };
}

export type QueryKind = keyof Queries;

const RUNNERS: {
  readonly [K in QueryKind]: (
    request: Queries[K]['request'],
    context: QueryContext,
    resultCache?: ResultCache,
  ) => Promise<Queries[K]['result']>;
} = {
  prometheus: runPrometheusQuery,
  rule: runRuleQuery,
  fragment: runFragmentQuery,
  sealed: selectSealedPage,
  stepped: steppedReports,
  aggregate: aggregateHosts,
  top: topHosts,
  past: pastReports,
  deletion: planDeletion,
};

export function runQuery<K extends QueryKind>(
  kind: K,
  request: unknown,
  context: QueryContext,
  resultCache?: ResultCache,
): Promise<Queries[K]['result']> {
  return RUNNERS[kind](request as Queries[K]['request'], context, resultCache);
}
