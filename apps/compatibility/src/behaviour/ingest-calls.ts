/** Writes over HTTP. The other calls read this data. */
import { fromJSON, type MessageTypeDefinition } from '@grpc/proto-loader';
import { BASE_SECONDS } from './base-time.ts';
import { httpCall, SINCE_0_2, type Call, type HttpOptions } from './call.ts';

/** Keeps the hosts online, however long the calls take. */
export const INTERVAL_MS = 86_400_000;
/** The tag of a Snappy literal whose length follows in two bytes. */
const LITERAL_TAG = 61 << 2;
const WRITE_HEADERS = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
const WRITE_MESSAGES = fromJSON({
  nested: {
    Label: { fields: { name: { id: 1, type: 'string' }, value: { id: 2, type: 'string' } } },
    Sample: { fields: { value: { id: 1, type: 'double' }, timestamp: { id: 2, type: 'int64' } } },
    Series: {
      fields: { labels: { id: 1, type: 'Label', rule: 'repeated' }, sample: { id: 2, type: 'Sample' } },
    },
    Request: { fields: { series: { id: 1, type: 'Series', rule: 'repeated' } } },
  },
});

function createReport(hostId: string, offsetSeconds: number, load1: number): object {
  return {
    hostId,
    timestamp: BASE_SECONDS + offsetSeconds,
    intervalMs: INTERVAL_MS,
    labels: { role: hostId.split('-')[0] },
    metrics: { load1, queued: 5, 'requests_total{code="200"}': offsetSeconds * 2 },
  };
}

function postReports(note: string, body: unknown, options: HttpOptions = {}): Call {
  return httpCall('broker', 'POST /api/v1/reports', { note, body, ...options });
}

/** Encodes one sample per host as an uncompressed Snappy block of less than 16 KiB. */
function encodeWrite(metric: string, hosts: readonly string[], seconds = BASE_SECONDS + 30): Buffer {
  const series = hosts.map((host) => {
    const labels = Object.entries({ __name__: metric, instance: `${host}:9100`, job: 'app' });
    return {
      labels: labels.map(([name, value]) => ({ name, value })),
      sample: { value: 660, timestamp: seconds * 1_000 },
    };
  });
  const message = (WRITE_MESSAGES['Request'] as MessageTypeDefinition<object, object>).serialize({ series });
  const header = Buffer.from([message.length | 0x80, message.length >> 7, LITERAL_TAG, 0, 0]);
  header.writeUInt16LE(message.length - 1, 3);
  return Buffer.concat([header, message]);
}

function postWrite(note: string, body: Buffer, options: HttpOptions = {}): Call {
  return httpCall('broker', 'POST /api/v1/write', { note, body, headers: WRITE_HEADERS, ...options });
}

const POINT = { timeUnixNano: `${BASE_SECONDS + 30}000000000`, asDouble: 7 };
const GAUGE = { name: 'pool.size', unit: 'By', description: 'The size', gauge: { dataPoints: [POINT] } };
const NO_VALUE = { name: 'empty', gauge: { dataPoints: [{ timeUnixNano: POINT.timeUnixNano }] } };

function createExport(hosts: readonly string[], metrics: readonly object[]): object {
  const resourceMetrics = hosts.map((host) => ({
    resource: { attributes: [{ key: 'host.name', value: { stringValue: host } }] },
    scopeMetrics: [{ metrics }],
  }));
  return { resourceMetrics };
}

function listOtlpCalls(path: string, common: HttpOptions = {}): Call[] {
  const post = (note: string, body: unknown, options: HttpOptions = {}): Call =>
    httpCall('broker', `POST ${path}`, { note, body, ...common, ...options });
  return [
    post('valid', createExport(['web-1'], [GAUGE])),
    post('empty', {}),
    post('one invalid point', createExport(['web-1'], [GAUGE, NO_VALUE])),
    post('only invalid points', createExport(['web-1'], [NO_VALUE])),
    post('one foreign host', createExport(['web-1', 'db-1'], [GAUGE]), { role: 'limited' }),
    post('only foreign hosts', createExport(['db-1'], [GAUGE]), { role: 'limited' }),
    post('empty', {}, { role: 'anonymous' }),
    post('malformed JSON', '{'),
    post('malformed protobuf', Buffer.from([0xff]), {
      headers: { 'content-type': 'application/x-protobuf' },
    }),
    post('plain text', 'up 1', { headers: { 'content-type': 'text/plain' } }),
  ];
}

const FIRST = createReport('web-1', 0, 1);
const FOREIGN = createReport('db-1', 0, 8);

export const REPORT_CALLS: readonly Call[] = [
  postReports('one report', FIRST),
  postReports('a list', [createReport('web-1', 60, 3), FOREIGN]),
  postReports('NDJSON', `${JSON.stringify(createReport('db-1', 60, 6))}\n`, {
    headers: { 'content-type': 'application/x-ndjson' },
  }),
  postReports('duplicate', FIRST),
  postReports('conflict', createReport('web-1', 0, 2)),
  postReports('one invalid report', [FIRST, { ...FIRST, hostId: '' }]),
  postReports('no reports', []),
  postReports('text as a value', { ...FIRST, metrics: { load1: 'high' } }),
  postReports('invalid series key', { ...FIRST, metrics: { 'load1{': 1 } }),
  postReports('too old', { ...FIRST, timestamp: 1 }),
  postReports('in the future', createReport('web-1', 864_000, 1)),
  postReports('reserved host', { ...FIRST, hostId: 'ringwatch-system/a' }),
  postReports('malformed JSON', '{'),
  postReports('XML', '<a/>', { headers: { 'content-type': 'text/xml' } }),
  postReports('one foreign host', [FIRST, FOREIGN], { role: 'limited' }),
  postReports('only foreign hosts', FOREIGN, { role: 'limited' }),
  postReports('one report', FIRST, { role: 'anonymous' }),
];

export const SAMPLE_CALLS: readonly Call[] = [
  postWrite('valid', encodeWrite('sessions', ['web-1', 'db-1'])),
  postWrite('duplicate', encodeWrite('sessions', ['web-1'])),
  postWrite('the name of a reported metric', encodeWrite('queued', ['web-1'])),
  postWrite('no metric name', encodeWrite('', ['web-1'])),
  postWrite('too old', encodeWrite('sessions', ['web-1'], 1)),
  postWrite('one foreign host', encodeWrite('sessions', ['web-1', 'db-1']), { role: 'limited' }),
  postWrite('only foreign hosts', encodeWrite('sessions', ['db-1']), { role: 'limited' }),
  postWrite('valid', encodeWrite('sessions', ['web-1']), { role: 'anonymous' }),
  postWrite('malformed', Buffer.from([9, 9, 9])),
  postWrite('JSON', Buffer.from('{}'), { headers: {} }),
  ...listOtlpCalls('/otlp/v1/metrics'),
  ...listOtlpCalls('/v1/metrics', SINCE_0_2),
];
