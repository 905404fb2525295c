/** Compares queries in a Prometheus with the same queries over the series that it forwarded to ringwatch. */
import { describeRequest, send, type ApiRequest, type ApiResponse } from '../prometheus/api-client.ts';
import { findDifference, resultOf } from '../prometheus/compare-responses.ts';

/** Each selector begins with `{$`, where ringwatch's query gets the matcher of the external label. */
const EXPRESSIONS = [
  'up{$}',
  'count by (__name__) ({$__name__=~"app_.*|node_.*"})',
  'count(app_memory_bytes{$})',
  'app_memory_bytes{$pod=~"p[0-9]{1,2}"}',
  'timestamp(app_memory_bytes{$pod=~"p1[0-9]{2}"})',
  'app_memory_bytes{$pod=~"p30[0-9]{2}"} offset 1m',
  'app_ratio{$namespace="n3"}',
  'sum by (namespace) (count_over_time(app_ratio{$}[2m]))',
  'last_over_time(app_ratio{$pod=~"p[0-9]{2}"}[5m])',
  'absent(app_memory_bytes{$pod="p60"})',
  'app_memory_bytes{$} offset 1m unless app_memory_bytes{$}',
  'sum by (code) (rate(app_requests_total{$}[2m]))',
  'increase(app_requests_total{$namespace="n7",code="500"}[3m])',
  'sum by (namespace) (resets(app_requests_total{$}[5m]))',
  'irate(app_requests_total{$pod=~"p2[0-9]"}[1m])',
  'histogram_quantile(0.6, sum by (le, namespace) (rate(app_latency_seconds_bucket{$}[2m])))',
  'sum(rate(app_latency_seconds_sum{$}[1m])) / sum(rate(app_latency_seconds_count{$}[1m]))',
  'topk(5, avg_over_time(app_ratio{$namespace="n1"}[1m]) < 2)',
  'quantile by (namespace) (0.9, app_memory_bytes{$})',
  'max_over_time(count(app_ratio{$} > 0)[3m:20s])',
  'sum by (mode) (rate(node_cpu_seconds_total{$}[1m]))',
  'node_memory_MemAvailable_bytes{$} / node_memory_MemTotal_bytes{$}',
  'node_load1{$} * on (instance) group_left (release) node_uname_info{$}',
  'changes(node_context_switches_total{$}[4m])',
  '{$__name__=~"go_gc_.*|scrape_.*"}',
];

export interface Comparison {
  readonly prometheusUrl: string;
  readonly ringwatchUrl: string;
  /** The value of Prometheus' external label `sender`. */
  readonly sender: string;
  /** Unix seconds. */
  readonly start: number;
  readonly end: number;
}

/** Returns the number of queries, and a line for each query that differs or has no result in Prometheus. */
export async function compareQueries(comparison: Comparison): Promise<{ count: number; problems: string[] }> {
  const { prometheusUrl, ringwatchUrl, sender } = comparison;
  const problems: string[] = [];
  let count = 0;
  for (const expression of EXPRESSIONS) {
    const theirs = requestsOf(expression.replaceAll('{$', '{'), comparison);
    const ours = requestsOf(expression.replaceAll('{$', `{sender="${sender}",`), comparison);
    let hasResults = false;
    for (const [i, request] of theirs.entries()) {
      const expected = normalised(await send(prometheusUrl, request));
      const actual = normalised(await send(ringwatchUrl, ours[i] as ApiRequest));
      const difference = findDifference(request, actual, expected);
      if (difference !== undefined) problems.push(`${describeRequest(request)}: ${difference}`);
      hasResults ||= resultOf(expected).length > 0;
      count++;
    }
    if (!hasResults) problems.push(`${expression} has no result in Prometheus`);
  }
  return { count, problems };
}

function requestsOf(query: string, { start, end }: Comparison): ApiRequest[] {
  return [
    { path: 'query', params: { query, time: end } },
    { path: 'query', params: { query, time: (start + end) / 2 + 0.123 } },
    { path: 'query_range', params: { query, start, end, step: 37 } },
    { path: 'query_range', params: { query, start: Math.max(start, end - 120), end, step: 5 } },
  ];
}

/** Removes the external label, and sorts the series without it. */
function normalised(response: ApiResponse): ApiResponse {
  if (response.body.data === undefined) return response;
  const result = resultOf(response).map((series) => {
    const labels = Object.entries(series.metric).filter(([name]) => name !== 'sender');
    const order = JSON.stringify(labels.toSorted(([a], [b]) => (a < b ? -1 : 1)));
    return { ...series, metric: Object.fromEntries(labels), order };
  });
  result.sort((a, b) => (a.order < b.order ? -1 : 1));
  return { ...response, body: { ...response.body, data: { ...(response.body.data as object), result } } };
}
