/** The gateway's typed queries and its Prometheus API. */
import { BASE_SECONDS, END_SECONDS } from './base-time.ts';
import { httpCall, SINCE_0_2, STATUS, TYPES, type Call, type HttpOptions } from './call.ts';

const RANGE = `start=${BASE_SECONDS}&end=${END_SECONDS}`;
/** The metric has both reported and imported series. */
const MIXED_AGGREGATE = `aggregate?metric=queued&${RANGE}&step=120&together=sum`;
const LIMITED = { role: 'limited' } as const;

function get(path: string, options?: HttpOptions): Call {
  return httpCall('visualization-gateway', `GET /api/v1/${path}`, options);
}

function getPrometheus(path: string, options?: HttpOptions): Call {
  return httpCall('visualization-gateway', `GET /prometheus/api/v1/${path}`, options);
}

function evaluate(expression: string, options?: HttpOptions): Call {
  return getPrometheus(`query?time=${END_SECONDS}&query=${expression}`, options);
}

/** These calls run before any series is imported. */
export const REPORT_QUERY_CALLS: readonly Call[] = [
  get('hosts'),
  get('hosts', LIMITED),
  get('hosts', { role: 'anonymous' }),
  get('hosts?limit=1'),
  get('hosts?status=offline'),
  get('hosts?label=role=db'),
  get('hosts?status=asleep'),
  get('hosts?limit=0'),
  get('hosts/web-1'),
  get('hosts/db-1', LIMITED),
  get('hosts/absent'),
  get('host?id=db-1'),
  get('latest'),
  get('latest?metrics=load1', LIMITED),
  get(`latest?host=web-1&at=${BASE_SECONDS + 30}`),
  get('latest?host=absent'),
  get(`metrics?host=web-1&${RANGE}`),
  get(`metrics?host=web-1&${RANGE}&limit=1&metrics=load1`),
  get(`metrics?host=web-1&${RANGE}&step=120`),
  get(`metrics?host=web-1&at=${BASE_SECONDS}`),
  get(`metrics?host=absent&${RANGE}`),
  get(`metrics?host=db-1&${RANGE}`, LIMITED),
  get(`metrics?host=web-1&start=${END_SECONDS}&end=${BASE_SECONDS}`),
  get('metrics'),
  get(`metrics/stream?host=web-1&${RANGE}&metrics=load1`),
  get(`aggregate?metric=load1&${RANGE}&step=60`),
  get(`aggregate?metric=load1&${RANGE}&step=60`, LIMITED),
  get(`aggregate?metric=load1&${RANGE}&step=120&function=max&by=role`),
  get(`aggregate?metric=requests_total&${RANGE}&step=120`),
  get(`aggregate?metric=absent&${RANGE}&step=60`),
  get(`aggregate?metric=load1&${RANGE}&step=60&function=unknown`),
  get(`top?metric=load1&${RANGE}`),
  get(`top?metric=load1&${RANGE}&k=1&order=bottom&function=max`),
  get(`top?expr=load1*2&end=${END_SECONDS}`),
  get('top?metric=load1&k=0'),
  get('metric-names', { until: /"hosts":2/ }),
  get('labels'),
  httpCall('visualization-gateway', 'POST /api/v1/batch', {
    body: {
      queries: [
        { id: 'found', kind: 'latest', params: { host: 'web-1' } },
        { id: 'absent', kind: 'metrics', params: { host: 'absent', start: 'now-1h', end: 'now' } },
      ],
    },
  }),
  httpCall('visualization-gateway', 'POST /api/v1/batch', { note: 'no queries', body: {} }),
];

export const SAMPLE_QUERY_CALLS: readonly Call[] = [
  get('hosts/web-1', { note: 'with imported series' }),
  get('latest?host=web-1&metrics=sessions'),
  get(`metrics?host=web-1&${RANGE}&metrics=queued`),
  get(MIXED_AGGREGATE),
  get(`${MIXED_AGGREGATE}&source=reports`, { absentIn: ['0eb16cb', '0.2.0'] }),
  get(`top?metric=queued&${RANGE}`),
  evaluate('sort(load1)'),
  evaluate('sessions', LIMITED),
  evaluate('pool_size_bytes'),
  evaluate('sum(queued)'),
  evaluate('sum(increase(requests_total[5m]))'),
  evaluate('load1{role="web"}[5m]'),
  evaluate('1/0'),
  evaluate('"text"'),
  evaluate('unknown_metric'),
  evaluate('sum('),
  evaluate('unknown_function(load1)'),
  evaluate('load1 * on (job) load1'),
  evaluate('load1', { role: 'anonymous' }),
  getPrometheus('query'),
  getPrometheus('query?query=1&time=yesterday'),
  getPrometheus(`query_range?query=sum(load1)&${RANGE}&step=60`),
  getPrometheus(`query_range?query=load1&${RANGE}&step=0`),
  getPrometheus(`query_range?query=load1&${RANGE}&step=0.001`),
  getPrometheus(`query_range?query=load1[1m]&${RANGE}&step=60`),
  getPrometheus(`series?match[]=sessions&${RANGE}`),
  getPrometheus('series'),
  getPrometheus(`labels?match[]=load1&${RANGE}`),
  getPrometheus(`label/instance/values?match[]=queued&${RANGE}`),
  getPrometheus('metadata?metric=pool_size_bytes', { until: /gauge/ }),
  getPrometheus('format_query?query=sum(load1)by(role)'),
  getPrometheus('parse_query?query=load1', SINCE_0_2),
  getPrometheus('query_exemplars?query=load1'),
  getPrometheus('status/buildinfo', TYPES),
  getPrometheus('status/tsdb', STATUS),
  getPrometheus('targets', SINCE_0_2),
  getPrometheus('alertmanagers', SINCE_0_2),
  getPrometheus('unknown'),
  httpCall('visualization-gateway', 'POST /prometheus/api/v1/query', {
    headers: { 'content-type': 'application/x-www-form-urlencoded' },
    body: `query=max(load1)&time=${END_SECONDS}`,
  }),
];
