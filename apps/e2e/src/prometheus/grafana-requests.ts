/**
 * The requests of Grafana's Prometheus data source, as read from its source code: `pkg/promlib` (health
 * check, build information, queries) and `packages/grafana-prometheus` (start-up, query editor, variables).
 */
import type { ApiRequest } from './api-client.ts';

/** The default of the data source's "Series limit". */
const limit = 40_000;
const PANELS = [
  'sum by (role) (rate(cpu_seconds_total{mode!="idle",instance=~"(web-1|db-2\\\\.example\\\\.org)"}[1m0s]))',
  'histogram_quantile(0.95, sum(rate(latency_seconds_bucket[2m15s])) by (le))',
  '{"disk.used.percent", node="nœud-1"}',
  'increase(requests_total[3600s])',
  'time()',
  'unknown',
];

/** Grafana sends these by the configured method, and all other requests by GET. */
function byMethod(start: number, end: number): ApiRequest[] {
  const range = { start, end };
  return [
    // "Save & test".
    { path: 'query', params: { query: '1+1', time: 4 } },
    ...PANELS.flatMap((query): ApiRequest[] => [
      { path: 'query_range', params: { query, ...range, step: 15 } },
      { path: 'query', params: { query, time: end - 0.877, timeout: '60s' } },
    ]),
    { path: 'query_range', params: { query: 'load1', start: end - 60, end, step: 0.2, timeout: '60s' } },
    { path: 'query_range', params: { query: 'sum(rate(load1[5m])', ...range, step: 15 } },
    { path: 'query_exemplars', params: { query: 'latency_seconds_bucket', ...range } },
    { path: 'labels', params: { limit, ...range } },
    { path: 'labels', params: { limit, ...range, 'match[]': '{__name__="requests_total"}' } },
    { path: 'series', params: { limit, ...range, 'match[]': '{__name__!=""}' } },
    { path: 'series', params: { limit, ...range, 'match[]': '{__name__="load1",role!=""}' } },
  ];
}

/** Requests whose responses must equal those of Prometheus. The times are Unix seconds. */
export function grafanaRequests(start: number, end: number): ApiRequest[] {
  const range = { limit, start, end };
  return [
    ...byMethod(start, end).flatMap((request) => [request, { ...request, method: 'POST' as const }]),
    // The probe for exemplar support sends milliseconds.
    { path: 'query_exemplars', params: { query: 'test', start: start * 1_000, end: end * 1_000 } },
    { path: 'label/__name__/values', params: range },
    { path: 'label/instance/values', params: { ...range, 'match[]': 'load1{role="web"}' } },
    { path: 'label/U__if_2e_name/values', params: range },
  ];
}

/** Requests whose responses describe the server, or are truncated: only their shape can be equal. */
export function grafanaShapeRequests(start: number, end: number): ApiRequest[] {
  return [
    { path: 'status/buildinfo' },
    // The reference has no alerting rules. `rules` without this filter is checked against the OpenAPI file.
    { path: 'rules', params: { type: 'record' } },
    { path: 'label/__name__/values', params: { limit: 2, start, end } },
    { path: 'labels', params: { limit: 2, start, end } },
    { path: 'series', params: { limit: 1, start, end, 'match[]': 'load1{role="db"}' } },
  ];
}
