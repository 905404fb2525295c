import type { QuerySeries } from '@ringwatch/kernel/text';
import {
  compileMatcher,
  evaluate,
  parse,
  selectorsOf,
  type Labels,
  type SelectRequest,
  type Series,
  type SeriesSource,
} from '@ringwatch/promql';
import { CUSTOM_SCHEMA, NO_BUCKETS, type Histogram } from '@ringwatch/promql/internal/histograms';
import { expect, test } from 'vitest';
import { findMetricKinds } from '../pages/metric-kinds.ts';
import { checkDashboard, type Dashboard } from '../schema.ts';
import { interpolateQuery } from '../variables/interpolate.ts';
import { withMacros } from '../variables/macros.ts';
import { resolveVariables, scopeOf } from '../variables/resolve.ts';
import { buildJobDashboard } from './job-dashboard.ts';
import { discoverJob } from './job-profile.ts';

/** A series and its increase per second. A native histogram has the buckets of {@link timer}. */
type Counter = readonly [name: string, labels: Labels, perSecond: number, form?: 'native'];

const END_SECONDS = 600;
const TIMING = { start: 0, end: END_SECONDS, step: 60, scrapeInterval: 60 };

/** Every observation takes 0.2 units, in the bucket from 0.1 to 0.3. */
function timer(family: string, labels: Labels, perSecond: number, hasBuckets = true): Counter[] {
  const buckets = Object.entries({ '0.1': 0, '0.3': perSecond, '+Inf': perSecond }).map(
    ([le, rate]): Counter => [`${family}_bucket`, { ...labels, le }, rate],
  );
  return [
    [`${family}_count`, labels, perSecond],
    [`${family}_sum`, labels, 0.2 * perSecond],
    ...(hasBuckets ? buckets : []),
  ];
}

/** Of ten requests per second, one blames the client and one the server. */
function byStatus(
  label: string,
  statuses: string,
  make: (labels: Labels, perSecond: number) => Counter[],
): Counter[] {
  return statuses.split(' ').flatMap((status, at) => make({ [label]: status }, at === 0 ? 8 : 1));
}

function nativeHistogram(count: number): Histogram {
  return {
    schema: CUSTOM_SCHEMA,
    customBounds: [0.1, 0.3],
    count,
    sum: 0.2 * count,
    zeroThreshold: 0,
    zeroCount: 0,
    positive: { indexes: [1], counts: [count] },
    negative: NO_BUCKETS,
    resetHint: 'unknown',
  };
}

function toSeries([name, own, perSecond, form]: Counter, job: string): Series {
  const timestamps = Float64Array.from({ length: 11 }, (_, i) => i * 60_000);
  const values = timestamps.map((timeMs) => (timeMs / 1_000) * perSecond);
  const labels = { __name__: name, job, instance: 'web:80', ...own };
  return { labels, timestamps, values, ...(form && { histograms: Array.from(values, nativeHistogram) }) };
}

/** @param laterSeconds the time from the last sample to the end of the displayed time. */
async function generate(counters: readonly Counter[], job = 'api', laterSeconds = 0) {
  const all = [job, 'other'].flatMap((each) => counters.map((counter) => toSeries(counter, each)));
  const filter = (matchers: SelectRequest['matchers']): Series[] =>
    all.filter(({ labels }) =>
      matchers.every((matcher) => compileMatcher(matcher)(labels[matcher.name] ?? '')),
    );
  const source: SeriesSource = {
    async *select({ matchers }) {
      yield filter(matchers);
    },
  };
  const select = (selector: string): Labels[] =>
    filter(selectorsOf(parse(selector))[0]!.matchers).map(({ labels }) => labels);
  const probe = async (expr: string): Promise<QuerySeries[]> => {
    const { value } = await evaluate(parse(expr), { source, time: (END_SECONDS + laterSeconds) * 1_000 });
    if (value.type !== 'vector') return [];
    return value.series.map(({ labels, values }) => ({ metric: labels, values: [[0, String(values[0])]] }));
  };
  const profile = await discoverJob(job, {
    metricNames: async (selector) => select(selector).map((labels) => labels['__name__']!),
    labelNames: async (selector) => select(selector).flatMap((labels) => Object.keys(labels)),
    metricKinds: (names, matchers) =>
      findMetricKinds(names, {
        alternatives: [matchers],
        rangeSeconds: END_SECONDS + laterSeconds,
        evaluate: probe,
      }),
  });
  const dashboard = checkDashboard(JSON.parse(JSON.stringify(buildJobDashboard(profile))));
  const variables = await resolveVariables(dashboard.variables!, new Map(), TIMING, async ({ expr }) =>
    select(expr!).map((labels) => labels['instance']!),
  );
  const scope = withMacros(scopeOf(variables), TIMING);
  const valuesOf = async (expr: string): Promise<number[]> => {
    const { value } = await evaluate(parse(interpolateQuery(expr, scope)), {
      source,
      time: END_SECONDS * 1_000,
    });
    return value.type === 'vector' ? value.series.map(({ values }) => Number(values[0]!.toFixed(3))) : [];
  };
  const results: Record<string, number[]> = {};
  for (const { title = '', queries = [] } of dashboard.rows.flatMap(({ panels }) => panels))
    results[title] = (await Promise.all(queries.map(({ expr }) => valuesOf(expr)))).flat();
  return { dashboard, results };
}

const rowTitles = ({ rows }: Dashboard) => rows.map(({ title }) => title);
const GRPC_NAMES = 'OK NOT_FOUND DEADLINE_EXCEEDED';

test.each([
  ['http_request_duration_seconds', 'status_code', '200 404 503', 'route'],
  ['shop_http_request_duration_seconds', 'code', '200 404 500', 'handler'],
  ['http_server_requests_seconds', 'status', '200 404 500', 'uri'],
  ['http_server_request_duration_seconds', 'http_response_status_code', '200 404 500', 'http_route'],
  ['http_server_duration_milliseconds', 'http_status_code', '200 404 500', 'http_route'],
  ['rpc_server_duration_milliseconds', 'rpc_grpc_status_code', '0 5 14', 'rpc_method'],
  ['rpc_server_call_duration_seconds', 'rpc_response_status_code', GRPC_NAMES, 'rpc_method'],
  ['grpc_server_call_duration_seconds', 'grpc_status', GRPC_NAMES, 'grpc_method'],
  ['grpc_server_processing_duration_seconds', 'statusCode', GRPC_NAMES, 'method'],
])('the histogram %s gives the rate, errors and latency', async (family, status, statuses, operation) => {
  const { dashboard, results } = await generate(
    byStatus(status, statuses, (labels, rate) => timer(family, { ...labels, [operation]: 'get' }, rate)),
  );
  expect(results).toMatchObject({
    Requests: [10],
    Errors: [0.1],
    'p95 latency': [0.29],
    Latency: [0.2, 0.29, 0.298],
    'Busiest operations': [10, 0.1, 0.29],
  });
  const latency = dashboard.rows[0]!.panels.find(({ title }) => title === 'Latency');
  expect(latency?.style?.unit).toBe(family.endsWith('_seconds') ? 's' : 'ms');
});

test.each([
  ['http_requests_total', 'http_request_duration_seconds', 'status', '2xx 4xx 5xx'],
  ['grpc_server_handled_total', 'grpc_server_handling_seconds', 'grpc_code', 'OK NotFound DeadlineExceeded'],
])('%s has the errors if its histogram has no status', async (counter, family, status, statuses) => {
  const counts = byStatus(status, statuses, (labels, rate) => [[counter, labels, rate]]);
  const { results } = await generate([...counts, ...timer(family, {}, 10)]);
  expect(results).toMatchObject({ Requests: [10], Errors: [0.1], 'p95 latency': [0.29] });
});

const HTTP_TIMER = 'http_server_request_duration_seconds';
const NATIVE_TIMERS = byStatus('code', '200 404 500', (labels, rate) => [
  [HTTP_TIMER, { ...labels, route: '/' }, rate, 'native'],
]);

test.each([
  ['alone', 0],
  ['that ended an hour ago', 3_600],
])('a native histogram %s gives the rate, errors and latency', async (_, laterSeconds) => {
  const { dashboard, results } = await generate(NATIVE_TIMERS, 'api', laterSeconds);
  expect(results).toMatchObject({
    Requests: [10],
    Errors: [0.1],
    Latency: [0.2, 0.29, 0.298],
    'Busiest operations': [10, 0.1, 0.29],
    Instances: [10, 0.1, 0.29],
  });
  expect(rowTitles(dashboard)).toEqual(['HTTP requests', 'Targets']);
  expect(dashboard.variables![1]!.expr).toBe(`${HTTP_TIMER}{job="$job"}`);
});

test('a histogram that is sent in both forms counts once', async () => {
  const classic = byStatus('code', '200 404 500', (labels, rate) =>
    timer(HTTP_TIMER, { ...labels, route: '/' }, rate),
  );
  const { results } = await generate([...NATIVE_TIMERS, ...classic]);
  expect(results).toMatchObject({
    Requests: [10],
    Errors: [0.1],
    'Busiest operations': [10, 0.1, 0.29, 0.29],
  });
});

test('instances with native and with classic histograms each have their latency', async () => {
  const slow = (family: string): Counter[] =>
    timer(family, { instance: 'old:80' }, 9).map(([name, labels, rate]) => {
      const le = { '0.1': '1', '0.3': '3' }[labels['le'] ?? ''];
      return [name, le === undefined ? labels : { ...labels, le }, rate];
    });
  const { dashboard, results } = await generate(
    [HTTP_TIMER, 'wait_seconds'].flatMap((family): Counter[] => [[family, {}, 1, 'native'], ...slow(family)]),
  );
  expect(results).toMatchObject({
    Requests: [10],
    'p95 latency, native': [0.29],
    'p95 latency, classic': [2.9],
    Latency: [0.2, 2, 0.29, 2.9, 0.298, 2.98],
    'p95 of wait_seconds': [0.29, 2.9],
  });
  expect(dashboard.variables![1]!.expr).toBe(`{__name__=~"${HTTP_TIMER}|${HTTP_TIMER}_count", job="$job"}`);
});

test('the samples tell native histograms and deltas from gauges', async () => {
  const { dashboard, results } = await generate([
    [HTTP_TIMER, {}, 1],
    ['jvm_gc_duration_seconds', {}, 1, 'native'],
    ['orders', { __temporality__: 'delta' }, 1],
    ['wait_seconds', {}, 1, 'native'],
    ['work_seconds', { __temporality__: 'delta' }, 1, 'native'],
  ]);
  expect(dashboard.rows.at(-1)!.panels.map(({ title }) => title)).toEqual([
    HTTP_TIMER,
    'Rate of orders',
    'p95 of wait_seconds',
    'p95 of work_seconds',
  ]);
  expect(results).toMatchObject({ 'Time in garbage collection': [0.2], 'p95 of wait_seconds': [0.29] });
});

test("Micrometer's default timer has a mean, and no errors are a share of zero", async () => {
  const { results } = await generate([
    ...timer('http_server_requests_seconds', { status: '200' }, 10, false),
    ['jvm_memory_used_bytes', { area: 'heap', id: 'Eden' }, 1],
    ['jvm_memory_used_bytes', { area: 'heap', id: 'Old' }, 2],
    ['jvm_memory_used_bytes', { area: 'nonheap', id: 'Metaspace' }, 4],
  ]);
  expect(results).toMatchObject({ Errors: [0], 'Mean latency': [0.2], 'Heap in use': [3 * END_SECONDS] });
});

test('an idle service has neither an error share nor a latency', async () => {
  const { results } = await generate(timer('http_request_duration_seconds', { code: '200' }, 0));
  expect(results).toMatchObject({ Requests: [0], Errors: [], Latency: [] });
});

test('an exporter has targets, a process and own metrics, but no served requests', async () => {
  const { dashboard, results } = await generate([
    ['up', {}, 0],
    ['process_cpu_seconds_total', {}, 0.25],
    ['promhttp_metric_handler_requests_total', { code: '200' }, 1],
    ['redis_commands_total', {}, 7],
    ...timer('http_client_request_duration_seconds', { code: '200' }, 1),
    ...timer('rest_client_request_duration_seconds', { code: '200' }, 1),
  ]);
  expect(rowTitles(dashboard)).toEqual(['Targets', 'Process', 'Other metrics']);
  expect(results).toMatchObject({
    'CPU, as a share of one core': [0.25],
    'Rate of redis_commands_total': [7],
  });
});

test("node exporter's job shows its machines instead of the exporter's process", async () => {
  const { dashboard, results } = await generate([
    ['up', {}, 0],
    ['process_cpu_seconds_total', {}, 0.001],
    ['node_arp_entries', {}, 1],
    ['node_cpu_seconds_total', { mode: 'user' }, 0.9],
    ['node_cpu_seconds_total', { mode: 'idle' }, 0.1],
    ['node_memory_MemTotal_bytes', {}, 4],
    ['node_memory_MemAvailable_bytes', {}, 1],
    ['backup_age_seconds', {}, 1],
  ]);
  expect(rowTitles(dashboard)).toEqual(['Machines', 'Targets', 'Other metrics']);
  expect(results).toMatchObject({ 'Latest values': [0.9, 0.75], 'CPU busy': [0.9], 'Memory used': [0.75] });
  expect(dashboard.rows[2]!.panels.map(({ title }) => title)).toEqual(['backup_age_seconds']);
});

test('a job of many metrics has a bounded dashboard, and a job without series has no row', async () => {
  const { dashboard } = await generate(Array.from({ length: 600 }, (_, i) => [`m${i}`, {}, 1]));
  expect(rowTitles(dashboard)).toEqual(['Other metrics: the first 12 of 600']);
  expect((await generate([])).dashboard.rows).toEqual([]);
});

test.each([
  'a"} or up{job="other',
  '$instance',
  '[[instance]] ${__range}',
  '.*',
  'a\\',
  'ns/名前\n',
  '$__all',
])('the job %j selects only its own series', async (job) => {
  const counters = [...timer('http_request_duration_seconds', {}, 10), ['a"$job', {}, 1] as const];
  const { dashboard, results } = await generate(counters, job);
  expect(results['Requests']).toEqual([10]);
  expect(rowTitles(dashboard)).toEqual(['HTTP requests', 'Targets']);
});
