/**
 * Generates the dashboard of a job. The job's name is the value of a variable, and is part of no query, so a
 * name such as `$instance` or `a"b` stays text.
 */
import type { Dashboard, PanelQuery, Row, Style } from '../schema.ts';
import { PROCESS_MEASURES } from './conventions.ts';
import {
  chart,
  placeCharts,
  placeLines,
  stat,
  table,
  type Column,
  type UnplacedPanel,
} from './job-panels.ts';
import {
  listOwnFamilies,
  OTHER_METRICS_MAX,
  storedNameOf,
  type JobProfile,
  type Requests,
  type Timer,
} from './job-profile.ts';
import { JobQueries } from './job-queries.ts';
import { hasMachines, machinesRow } from './machines-row.ts';

export const INSTANCE_VARIABLE = 'instance';

const TITLE_LENGTH_MAX = 200;
const OPERATIONS_MAX = 50;
const HEIGHT = { stat: 3, chart: 7, table: 5 };
const QUANTILES = [0.5, 0.95, 0.99];
const BY_INSTANCE = ['instance'];
const STATE: Style = {
  cell: 'colour',
  mappings: [
    { value: '1', text: 'up', colour: 'green' },
    { value: '0', text: 'down', colour: 'red' },
  ],
};
const MATCHERS = ['job="$job"', `instance=~"$${INSTANCE_VARIABLE}"`];
const RATE_WINDOW = '$__rate_interval';

export function buildJobDashboard(profile: JobProfile): Dashboard {
  const { job } = profile;
  const rows = listRows(profile).filter(({ panels }) => panels.length > 0);
  return {
    title: `Job ${job.slice(0, TITLE_LENGTH_MAX).toWellFormed()}`,
    tags: ['job'],
    variables: [
      { name: 'job', type: 'text', default: [job], hidden: true },
      {
        name: INSTANCE_VARIABLE,
        label: 'Instance',
        type: 'label',
        labelName: 'instance',
        expr: selectInstances(profile),
        multiple: true,
        all: true,
        allValue: '.*',
      },
    ],
    rows,
  };
}

/** Listing the instances of one metric reads less than listing those of the whole job. */
function selectInstances({ stored, kinds, requests }: JobProfile): string {
  const counter = stored.has('up') ? 'up' : (requests[0]?.counter ?? '');
  const name = storedNameOf(counter, kinds);
  const hasBothKinds = name !== counter && stored.has(counter);
  return hasBothKinds ? `{__name__=~"${name}|${counter}", job="$job"}` : `${name}{job="$job"}`;
}

function listRows(profile: JobProfile): Row[] {
  const { metrics, requests } = profile;
  const queries = new JobQueries(profile, MATCHERS, RATE_WINDOW);
  const served = requests.map((each) => requestsRow(each, queries));
  if (!hasMachines(metrics))
    return [
      ...served,
      targetsRow(profile, queries),
      processRow(profile, queries),
      otherMetricsRow(profile, queries),
    ];
  // The exporter's own process is of no interest.
  return [
    machinesRow(metrics, MATCHERS, RATE_WINDOW),
    ...served,
    targetsRow(profile, queries),
    ...(requests.length > 0 ? [processRow(profile, queries)] : []),
    otherMetricsRow(profile, queries),
  ];
}

function requestsRow(requests: Requests, queries: JobQueries): Row {
  const { protocol, counter, statusLabel, timer } = requests;
  const rate: PanelQuery =
    statusLabel === undefined
      ? { expr: queries.rate(counter), legend: 'all' }
      : { expr: queries.rate(counter, [statusLabel]), legend: `{{${statusLabel}}}` };
  const charts = [
    chart(statusLabel === undefined ? 'Request rate' : 'Request rate by status', 'reqps', [rate]),
  ];
  const errors = queries.errorShare(requests);
  if (errors !== undefined)
    charts.push(
      chart('Error share', 'percentunit', [{ expr: errors, legend: 'server errors' }], {
        colour: 'red',
        softMax: 0.01,
      }),
    );
  if (timer !== undefined) charts.push(chart('Latency', timer.unit, latencyQueries(timer, queries)));
  const panels = placeLines([
    [HEIGHT.stat, queries.figures(requests).map((figure) => stat(figure))],
    [HEIGHT.chart, charts],
    [HEIGHT.table, operationTables(requests, queries)],
  ]);
  return { title: `${protocol.title} requests`, panels };
}

function latencyQueries({ family, hasBuckets }: Timer, queries: JobQueries): PanelQuery[] {
  if (!hasBuckets) return [{ expr: queries.mean(family), legend: 'mean' }];
  return QUANTILES.flatMap((quantile) =>
    queries
      .quantiles(family, quantile)
      .map(({ expr, suffix }) => ({ expr, legend: `p${quantile * 100}${suffix}` })),
  );
}

function operationTables(requests: Requests, queries: JobQueries): UnplacedPanel[] {
  const { counter, operationLabels: by, timer } = requests;
  if (by.length === 0) return [];
  // A path label may have a value for each id in a URL.
  const busiest = `topk(${OPERATIONS_MAX}, ${queries.rate(counter, by)})`;
  const figures = queries.figures({ ...requests, timer: timer?.hasOperations ? timer : undefined }, by);
  const columns = figures.map((figure, at) => ({
    ...figure,
    expr: at === 0 ? busiest : `(${figure.expr}) and ${busiest}`,
  }));
  return [table('Busiest operations', by, columns, { field: 'Requests', descending: true })];
}

/** A job that pushes its metrics has no `up`. */
function targetsRow({ metrics, requests }: JobProfile, queries: JobQueries): Row {
  const columnOf = (name: string, column: Omit<Column, 'expr'>, prefix = ''): Column[] =>
    metrics.has(name) ? [{ ...column, expr: `${prefix}min by (instance) (${queries.select(name)})` }] : [];
  const columns = [
    ...(metrics.has('up') ? [stateColumn(metrics, queries)] : []),
    ...requests.slice(0, 1).flatMap((first) => queries.figures(first, BY_INSTANCE)),
    ...columnOf('process_start_time_seconds', { title: 'Uptime', unit: 's' }, 'time() - '),
    ...columnOf('scrape_duration_seconds', { title: 'Scrape time', unit: 's' }),
    ...columnOf('scrape_samples_scraped', { title: 'Samples' }),
  ];
  if (columns.length === 0) return { panels: [] };
  const targets = table('Instances', BY_INSTANCE, columns, {
    field: metrics.has('up') ? 'State' : 'Instance',
  });
  return { title: 'Targets', panels: placeLines([[HEIGHT.table, [targets]]]) };
}

/** The `up` of a check is 1 even if the check fails. */
function stateColumn(metrics: JobProfile['metrics'], queries: JobQueries): Column {
  const names = metrics.has('probe_success') ? ['probe_success', 'up'] : ['up'];
  const state = names.map((name) => queries.select(name)).join(' or ');
  return { title: 'State', style: STATE, expr: `min by (instance) (${state})` };
}

function processRow({ metrics }: JobProfile, queries: JobQueries): Row {
  const charts = PROCESS_MEASURES.flatMap(({ title, unit, aggregation = 'sum', metrics: candidates }) => {
    const found = candidates.find(({ name }) => metrics.has(name));
    if (found === undefined) return [];
    const { name, isCounter, matchers = [] } = found;
    const expr = isCounter
      ? queries.rate(name, BY_INSTANCE, ...matchers)
      : `${aggregation} by (instance) (${queries.select(name, ...matchers)})`;
    return [chart(title, unit, [{ expr, legend: '{{instance}}' }])];
  });
  return { title: 'Process', panels: placeCharts(charts, HEIGHT.chart) };
}

function otherMetricsRow(profile: JobProfile, queries: JobQueries): Row {
  const { metrics, requests } = profile;
  const shown = new Set(requests.flatMap(({ counter, timer }) => [counter, timer?.family]));
  const names = listOwnFamilies(metrics).filter((name) => !shown.has(name));
  const charts = names.slice(0, OTHER_METRICS_MAX).map((name) => metricChart(name, profile, queries));
  const isTruncated = names.length > OTHER_METRICS_MAX;
  const title = isTruncated
    ? `Other metrics: the first ${OTHER_METRICS_MAX} of ${names.length}`
    : 'Other metrics';
  return { title, panels: placeCharts(charts, HEIGHT.chart) };
}

/** A gauge is not aggregated, because its sum may have no meaning. */
function metricChart(name: string, { metrics, kinds }: JobProfile, queries: JobQueries): UnplacedPanel {
  const unit = unitOf(name.replace(/_total$/, ''));
  const perInstance = (expr: string): PanelQuery[] => [{ expr, legend: '{{instance}}' }];
  if (metrics.has(`${name}_sum`) && metrics.has(`${name}_count`)) {
    if (!metrics.has(`${name}_bucket`))
      return chart(`Mean of ${name}`, unit, perInstance(queries.mean(name, BY_INSTANCE)));
    const quantiles = queries.quantiles(name, 0.95, BY_INSTANCE);
    const lines = quantiles.map(({ expr, suffix }) => ({ expr, legend: `{{instance}}${suffix}` }));
    return chart(`p95 of ${name}`, unit, lines);
  }
  const isCounted = name.endsWith('_total') || kinds.get(name) === 'delta';
  if (!isCounted) return chart(name, unit, [{ expr: queries.select(name) }]);
  const rateUnit = { bytes: 'binBps', s: 'percentunit' }[unit] ?? 'perSecond';
  return chart(`Rate of ${name}`, rateUnit, perInstance(queries.rate(name, BY_INSTANCE)));
}

function unitOf(name: string): string {
  if (/_(?:timestamp|(?:start|boot)_time)_seconds$/.test(name)) return 'unixSeconds';
  if (name.endsWith('_seconds')) return 's';
  if (name.endsWith('_milliseconds')) return 'ms';
  if (name.endsWith('_bytes')) return 'bytes';
  return name.endsWith('_ratio') ? 'percentunit' : 'short';
}
