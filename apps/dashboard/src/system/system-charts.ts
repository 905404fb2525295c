/** The charts of the System view. The metrics are described in docs/reference/metrics.md. */
import { availableShareExpr, selectorOf } from '@ringwatch/host-measures';
import type { Labels } from '../chart/prometheus-api.ts';
import type { QueryChartProps } from '../chart/query-chart.tsx';
import type { ChartQuery } from '../chart/query-lines.ts';
import { SYSTEM_JOB } from './system-job.ts';

export type SystemChart = Pick<QueryChartProps, 'id' | 'title' | 'unit' | 'full' | 'queries'>;

/** Writes expressions over the self-reported series. Ranges cover one step of the chart. */
interface Series {
  /** The last value in the range. Unlike the lookback, this soon drops a stopped process. */
  readonly last: (name: string) => string;
  readonly over: (operation: string, name: string, ...matchers: string[]) => string;
  readonly rate: (name: string, ...matchers: string[]) => string;
}

/** The palette's red. */
const BAD = 9;

export function systemSelector(name: string, ...matchers: string[]): string {
  return selectorOf(name, `job="${SYSTEM_JOB}"`, ...matchers);
}

/** Returns the sections of the view. @param window the range of a rate, such as `60s`. */
export function systemSections(window: string): readonly (readonly [string, readonly SystemChart[]])[] {
  const over: Series['over'] = (operation, ...selector) =>
    `${operation}(${systemSelector(...selector)}[${window}])`;
  const series: Series = {
    over,
    last: (name) => over('last_over_time', name),
    rate: (...selector) => over('rate', ...selector),
  };
  return [
    ['Rates', rates(series)],
    ['Latency', latency(series)],
    ['Lag and replication', lag(series)],
    ['Connections', connections(series)],
    ['Storage', storage(series)],
    ['Processes', processes(series)],
  ];
}

function sumBy(label: string, expr: string): ChartQuery {
  return { expr: `sum by (${label}) (${expr})`, legend: (labels) => labels[label] ?? '' };
}

/** One line per process, named `ROLE/NAME`, or `NAME` if that contains the role. */
function perProcess(expr: string): ChartQuery {
  const legend = ({ instance = '' }: Labels): string => {
    const [, role = '', ...parts] = instance.split('/');
    const name = parts.join('/');
    return name.includes(role) ? name : `${role}/${name}`;
  };
  return { expr: `max by (instance) (${expr})`, legend };
}

function rates({ rate }: Series): SystemChart[] {
  const unit = 'per-second';
  const grpc = (matcher: string): string => `sum(${rate('ringwatch_grpc_requests_total', matcher)})`;
  return [
    { id: 'reports', title: 'Reports', unit, queries: [sumBy('outcome', rate('ringwatch_reports_total'))] },
    {
      id: 'http',
      title: 'HTTP requests to brokers and gateways',
      unit,
      // config-sync's embedded Consul responds with 404 to every poll of an empty family.
      queries: [sumBy('code', rate('ringwatch_http_requests_total', 'app!="config-sync"'))],
    },
    {
      id: 'grpc',
      title: 'gRPC calls',
      unit,
      queries: [
        { expr: grpc('code="OK"'), legend: 'OK' },
        { expr: grpc('code!="OK"'), legend: 'other', colour: BAD },
      ],
    },
  ];
}

function latency({ rate }: Series): SystemChart[] {
  const unit = 'seconds';
  const quantile = (percent: number, operation: string, legend = `p${percent}`): ChartQuery => {
    const buckets = rate(`ringwatch_${operation}_duration_seconds_bucket`);
    return { expr: `histogram_quantile(${percent / 100}, sum by (le) (${buckets}))`, legend };
  };
  const spread = (operation: string): ChartQuery[] => [quantile(50, operation), quantile(99, operation)];
  return [
    { id: 'acknowledgement', title: 'Acknowledgement latency', unit, queries: spread('acknowledgement') },
    { id: 'query', title: 'Query latency', unit, queries: spread('query') },
    {
      id: 'write',
      title: 'Write latency, p99',
      unit,
      queries: [quantile(99, 'fsync', 'log fsync'), quantile(99, 'store_write', 'store write')],
    },
  ];
}

function lag({ over }: Series): SystemChart[] {
  const peak = (name: string): string => over('max_over_time', `ringwatch_${name}`);
  return [
    {
      id: 'replica-lag',
      title: 'Replica lag in entries',
      unit: 'number',
      queries: [
        {
          expr: `max by (follower) (${peak('replica_lag_entries')})`,
          legend: ({ follower = '' }) => follower,
        },
      ],
    },
    {
      id: 'unflushed',
      title: 'Unflushed log',
      unit: 'bytes',
      queries: [perProcess(peak('log_unflushed_bytes'))],
    },
    {
      id: 'faults',
      title: 'Cluster faults',
      unit: 'number',
      queries: [
        { expr: `max(${peak('brokers_down')})`, legend: 'brokers down' },
        { expr: `max(${peak('partitions_leaderless')})`, legend: 'leaderless' },
        { expr: `max(${peak('partitions_under_replicated')})`, legend: 'under-replicated' },
        { expr: `round(sum(${over('increase', 'ringwatch_elections_total')}))`, legend: 'elections' },
      ],
    },
  ];
}

function connections({ last, over, rate }: Series): SystemChart[] {
  // Each broker counts the hosts of its own replicas, so the sum counts a host once per replica.
  const replicas = `sum(${last('ringwatch_partitions_hosted')}) / max(${last('ringwatch_partitions')})`;
  return [
    {
      id: 'disconnected',
      title: 'Disconnected processes',
      unit: 'number',
      queries: [sumBy('target', `1 - ${over('min_over_time', 'ringwatch_connection_up')}`)],
    },
    {
      id: 'connection-errors',
      title: 'Connection errors',
      unit: 'per-second',
      queries: [sumBy('target', rate('ringwatch_connection_errors_total'))],
    },
    {
      id: 'clients',
      title: 'Hosts and viewers',
      unit: 'number',
      queries: [
        {
          expr: `round(sum by (status) (${last('ringwatch_hosts_by_status')}) / scalar(${replicas}))`,
          legend: ({ status = '' }) => status,
        },
        { expr: `sum(${last('ringwatch_live_viewers')})`, legend: 'viewers' },
      ],
    },
  ];
}

function storage({ last }: Series): SystemChart[] {
  const bytes = (name: string): string => last(`ringwatch_${name}_bytes`);
  const share = (used: string, limit: string): string => `${bytes(used)} / (${bytes(limit)} > 0)`;
  const diskAvailable = availableShareExpr(bytes('disk_size'), bytes('disk_available'), bytes('disk_free'));
  return [
    { id: 'log', title: 'Log size', unit: 'bytes', queries: [perProcess(bytes('log'))] },
    {
      id: 'store',
      title: 'Store size',
      unit: 'bytes',
      queries: [
        perProcess(bytes('store')),
        { expr: `max(${bytes('redis_memory_used')})`, legend: 'fullest Redis primary' },
      ],
    },
    {
      id: 'capacity',
      title: 'Capacity used, fullest broker',
      unit: 'percent',
      full: 1,
      queries: [
        { expr: `max(1 - ${diskAvailable})`, legend: 'disk' },
        { expr: `max(${share('log', 'log_limit')})`, legend: 'log' },
        { expr: `max(${share('store', 'store_limit')})`, legend: 'embedded store' },
        { expr: `max(${share('redis_memory_used', 'redis_memory_limit')})`, legend: 'Redis memory' },
        { expr: `max(${share('series', 'series_budget')})`, legend: 'series budget' },
      ],
    },
    {
      id: 'retention',
      title: 'Retention',
      unit: 'seconds',
      queries: [
        { expr: `max(${last('ringwatch_retention_seconds')})`, legend: 'configured' },
        { expr: `min(${last('ringwatch_retention_effective_seconds')})`, legend: 'effective' },
      ],
    },
  ];
}

function processes({ last, rate }: Series): SystemChart[] {
  const hitRatio = (cache: string): ChartQuery => {
    const total = (outcome: string): string => `sum(${rate(`ringwatch_${cache}_cache_${outcome}_total`)})`;
    return { expr: `${total('hits')} / (${total('hits')} + ${total('misses')})`, legend: cache };
  };
  return [
    {
      id: 'cpu',
      title: 'CPU, share of one core',
      unit: 'percent',
      queries: [perProcess(rate('process_cpu_seconds_total'))],
    },
    {
      id: 'memory',
      title: 'Resident memory',
      unit: 'bytes',
      queries: [perProcess(last('process_resident_memory_bytes'))],
    },
    {
      id: 'caches',
      title: 'Cache hit ratio',
      unit: 'percent',
      full: 1,
      queries: ['result', 'chunk', 'gateway'].map((cache) => hitRatio(cache)),
    },
  ];
}
