/**
 * The metric and label names that Prometheus' client libraries, Micrometer, gRPC and OpenTelemetry's semantic
 * conventions use. In each list, an earlier entry is preferred.
 */

export interface Protocol {
  readonly title: string;
  /** The names of a histogram or summary of the server's latency, without `_count`. */
  readonly timers: readonly RegExp[];
  readonly counters: readonly RegExp[];
  readonly statusLabels: readonly string[];
  /** Matches the statuses that blame the server. */
  readonly errorPattern: string;
  /** Each entry is a list of labels that together name an operation. The last label is required. */
  readonly operationLabels: readonly (readonly string[])[];
}

const TIME_UNIT = '(?:seconds|milliseconds|ms)';
/** An application's own prefix. It excludes the requests that the application sends, and those of gRPC. */
const PREFIX = String.raw`(?!\w*(?:client|outgoing|upstream|rpc))(?:\w+_)?`;

export const PROTOCOLS: readonly Protocol[] = [
  {
    title: 'HTTP',
    timers: [
      /^http_server_request_duration_seconds$/,
      /^http_server_requests_seconds$/,
      new RegExp(`^${PREFIX}http_(?:server_)?(?:requests?_)?(?:duration|latency)_${TIME_UNIT}$`),
      new RegExp(`^${PREFIX}requests?_(?:duration|latency)_${TIME_UNIT}$`),
    ],
    counters: [new RegExp(`^${PREFIX}http_(?:server_)?requests?_total$`)],
    statusLabels: ['http_response_status_code', 'http_status_code', 'status_code', 'code', 'status'],
    errorPattern: '(?i)5..|error|fail(ed|ure)?',
    operationLabels: [
      ['http_request_method', 'http_method', 'http_route'],
      ...['route', 'uri', 'handler', 'path', 'endpoint'].map((name) => ['method', name]),
    ],
  },
  {
    title: 'gRPC',
    timers: [
      /^rpc_server_call_duration_seconds$/,
      /^rpc_server_duration_(?:milli)?seconds$/,
      /^grpc_server_(?:call_duration|handling|processing_duration)_seconds$/,
    ],
    counters: [/^grpc_server_handled_total$/],
    statusLabels: [
      'rpc_status_code',
      'rpc_response_status_code',
      'rpc_grpc_status_code',
      'grpc_status',
      'grpc_code',
      'statusCode',
    ],
    // The codes that OpenTelemetry counts as errors of a server, as numbers and in both spellings.
    errorPattern:
      '(?i)2|4|12|13|14|15|unknown|deadline_?exceeded|unimplemented|internal|unavailable|data_?loss',
    operationLabels: [
      ['rpc_service', 'rpc_method'],
      ['grpc_service', 'grpc_method'],
      ['service', 'method'],
    ],
  },
];

export interface ProcessMetric {
  readonly name: string;
  readonly isCounter?: boolean;
  readonly matchers?: readonly string[];
}

export interface ProcessMeasure {
  readonly title: string;
  readonly unit: string;
  /** Combines the gauges of processes that have no `instance` of their own. Default: `sum`. */
  readonly aggregation?: 'max';
  readonly metrics: readonly ProcessMetric[];
}

const gauges = (...names: string[]): ProcessMetric[] => names.map((name) => ({ name }));
const counters = (...names: string[]): ProcessMetric[] => names.map((name) => ({ name, isCounter: true }));

export const PROCESS_MEASURES: readonly ProcessMeasure[] = [
  {
    title: 'CPU, as a share of one core',
    unit: 'percentunit',
    metrics: counters(
      'process_cpu_seconds_total',
      'process_cpu_time_seconds_total',
      'jvm_cpu_time_seconds_total',
    ),
  },
  { title: 'CPU, as a share of all cores', unit: 'percentunit', metrics: gauges('process_cpu_usage') },
  {
    title: 'Resident memory',
    unit: 'bytes',
    metrics: gauges('process_resident_memory_bytes', 'process_memory_usage_bytes'),
  },
  {
    title: 'Heap in use',
    unit: 'bytes',
    metrics: [
      ...gauges('go_memstats_heap_inuse_bytes', 'nodejs_heap_size_used_bytes', 'v8js_memory_heap_used_bytes'),
      { name: 'jvm_memory_used_bytes', matchers: ['area!="nonheap"', 'jvm_memory_type!="non_heap"'] },
    ],
  },
  {
    title: 'Time in garbage collection',
    unit: 'percentunit',
    metrics: counters(
      'go_gc_duration_seconds_sum',
      'nodejs_gc_duration_seconds_sum',
      'v8js_gc_duration_seconds_sum',
      'jvm_gc_pause_seconds_sum',
      'jvm_gc_duration_seconds_sum',
      'jvm_gc_collection_seconds_sum',
    ),
  },
  {
    title: 'Event loop lag, p99',
    unit: 's',
    aggregation: 'max',
    metrics: gauges('nodejs_eventloop_lag_p99_seconds', 'nodejs_eventloop_delay_p99_seconds'),
  },
  { title: 'Goroutines', unit: 'short', metrics: gauges('go_goroutines', 'go_goroutine_count') },
  {
    title: 'Threads',
    unit: 'short',
    metrics: gauges(
      'jvm_threads_live_threads',
      'jvm_threads_current',
      'jvm_thread_count',
      'process_thread_count',
    ),
  },
  { title: 'Open files', unit: 'short', metrics: gauges('process_open_fds', 'process_files_open_files') },
];

/** The metrics that a runtime, a client library or a scraper adds, and those without a changing value. */
export const RUNTIME_METRIC =
  /^(?:up$|ALERTS|(?:go|process|nodejs|v8js|jvm|python|promhttp|scrape|otel|system)_)|_(?:info|created)$/;
