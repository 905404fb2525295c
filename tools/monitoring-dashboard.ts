/** Generates the Grafana dashboard for ringwatch's own metrics. */

/** Legends and their expressions. `{}` stands for the dashboard's job selector. */
type Panel = readonly [title: string, unit: string, queries: Readonly<Record<string, string>>];

const INSTANCE = '{{instance}}';
const rate = (counter: string): string => `rate(${counter}{}[$__rate_interval])`;
const disk = (part: string): string => `ringwatch_disk_${part}_bytes{}`;
/** As in `df`, the reserve for root counts as neither used nor available. */
const DISK_USED = `(${disk('size')} - ${disk('free')})`;
const quantiles = (histogram: string): Panel[2] => {
  const buckets = `sum by (le) (${rate(`${histogram}_bucket`)})`;
  return { p50: `histogram_quantile(0.5, ${buckets})`, p99: `histogram_quantile(0.99, ${buckets})` };
};
const hitRatio = (cache: string): string => {
  const [hits, misses] = ['hits', 'misses'].map((kind) => `sum(${rate(`${cache}_${kind}_total`)})`);
  return `${hits} / (${hits} + ${misses})`;
};

const ROWS: Readonly<Record<string, readonly Panel[]>> = {
  Overview: [
    ['Hosts', 'short', { '{{status}}': 'max by (status) (ringwatch_hosts_by_status{})' }],
    ['Reports', 'ops', { '{{outcome}}': `sum by (outcome) (${rate('ringwatch_reports_total')})` }],
    ['Viewers', 'short', { [INSTANCE]: 'ringwatch_live_viewers{}' }],
  ],
  Connections: [
    ['Connected', 'short', { '{{target}}': 'min by (target) (ringwatch_connection_up{})' }],
    ['Errors', 'ops', { '{{target}}': `sum by (target) (${rate('ringwatch_connection_errors_total')})` }],
    [
      'Readiness checks (1 degraded, 2 failed)',
      'short',
      { '{{check}}': 'max by (check) (ringwatch_readiness_check_state{})' },
    ],
  ],
  Performance: [
    ['Acknowledgement latency', 's', quantiles('ringwatch_acknowledgement_duration_seconds')],
    ['Query latency', 's', quantiles('ringwatch_query_duration_seconds')],
    ['HTTP requests', 'reqps', { '{{code}}': `sum by (code) (${rate('ringwatch_http_requests_total')})` }],
    ['Fsync latency', 's', quantiles('ringwatch_fsync_duration_seconds')],
    ['Store write latency', 's', quantiles('ringwatch_store_write_duration_seconds')],
    [
      'Cache hit ratio',
      'percentunit',
      { result: hitRatio('ringwatch_result_cache'), chunk: hitRatio('ringwatch_chunk_cache') },
    ],
  ],
  Cluster: [
    [
      'Failures',
      'short',
      {
        'brokers down': 'max(ringwatch_brokers_down{})',
        'partitions without a leader': 'max(ringwatch_partitions_leaderless{})',
        'under-replicated partitions': 'max(ringwatch_partitions_under_replicated{})',
      },
    ],
    ['Partitions led', 'short', { [INSTANCE]: 'ringwatch_partitions_led{}' }],
    ['Elections', 'ops', { [INSTANCE]: rate('ringwatch_elections_total') }],
    [
      'Replica lag in entries',
      'short',
      { '{{follower}}': 'max by (follower) (ringwatch_replica_lag_entries{})' },
    ],
    ['CPU cores', 'short', { [INSTANCE]: rate('process_cpu_seconds_total') }],
    ['Resident memory', 'bytes', { [INSTANCE]: 'process_resident_memory_bytes{}' }],
  ],
  Storage: [
    ['Log use', 'percentunit', { [INSTANCE]: 'ringwatch_log_bytes{} / ringwatch_log_limit_bytes{}' }],
    [
      'Unflushed share of the log limit',
      'percentunit',
      { [INSTANCE]: 'ringwatch_log_unflushed_bytes{} / ringwatch_log_limit_bytes{}' },
    ],
    ['Disk use', 'percentunit', { [INSTANCE]: `${DISK_USED} / (${DISK_USED} + ${disk('available')})` }],
    [
      'Embedded store use',
      'percentunit',
      { [INSTANCE]: 'ringwatch_store_bytes{} / ringwatch_store_limit_bytes{}' },
    ],
    [
      'Redis memory',
      'bytes',
      {
        used: 'max(ringwatch_redis_memory_used_bytes{})',
        limit: 'max(ringwatch_redis_memory_limit_bytes{}) > 0',
      },
    ],
    ['Store write errors', 'ops', { [INSTANCE]: rate('ringwatch_store_write_errors_total') }],
  ],
};

const DATASOURCE = { type: 'prometheus', uid: '${datasource}' };
const GRID_WIDTH = 24;
const COLUMNS = 3;
const PANEL_HEIGHT = 8;
/** Grafana's code for variables that are refreshed when the dashboard loads. */
const ON_LOAD = 1;

export function grafanaDashboard(): string {
  const panels: object[] = [];
  const w = GRID_WIDTH / COLUMNS;
  let y = 0;
  for (const [title, row] of Object.entries(ROWS)) {
    panels.push({ type: 'row', title, collapsed: false, gridPos: { x: 0, y, w: GRID_WIDTH, h: 1 } });
    for (const [i, panel] of row.entries()) {
      const top = y + 1 + Math.floor(i / COLUMNS) * PANEL_HEIGHT;
      panels.push({ ...chartOf(panel), gridPos: { x: (i % COLUMNS) * w, y: top, w, h: PANEL_HEIGHT } });
    }
    y += 1 + Math.ceil(row.length / COLUMNS) * PANEL_HEIGHT;
  }
  const jobs = 'label_values(ringwatch_ready, job)';
  const dashboard = {
    uid: 'ringwatch-system',
    title: 'ringwatch',
    schemaVersion: 39,
    refresh: '30s',
    time: { from: 'now-1h', to: 'now' },
    templating: {
      list: [
        { name: 'datasource', label: 'Data source', type: 'datasource', query: 'prometheus' },
        { name: 'job', label: 'Job', type: 'query', datasource: DATASOURCE, query: jobs, refresh: ON_LOAD },
      ],
    },
    panels: panels.map((panel, i) => ({ id: i + 1, ...panel })),
  };
  return `${JSON.stringify(dashboard, undefined, 2)}\n`;
}

function chartOf([title, unit, queries]: Panel): object {
  return {
    type: 'timeseries',
    title,
    datasource: DATASOURCE,
    // Processes report every 15 s, and Grafana derives `$__rate_interval` from this.
    interval: '15s',
    fieldConfig: { defaults: { unit, min: 0 }, overrides: [] },
    targets: Object.entries(queries).map(([legendFormat, expression], i) => ({
      refId: String.fromCharCode('A'.charCodeAt(0) + i),
      expr: expression.replaceAll('{}', '{job="$job"}'),
      legendFormat,
    })),
  };
}
