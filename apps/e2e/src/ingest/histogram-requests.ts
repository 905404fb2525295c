/** Requests with one float and one native histogram or delta, in each protocol that carries them. */
import { field, labelFields, toSnappyBlock, varint } from '../prometheus/remote-write.ts';

export interface Response {
  readonly status: number;
  /** The headers of remote_write. */
  readonly samples: string | null;
  readonly histograms: string | null;
  readonly body: Readonly<Record<string, unknown>>;
}

export interface Written {
  /** The histogram's name. The float has the suffix `_float`. */
  readonly name: string;
  readonly instance: string;
  readonly timeMs: number;
  /** The buckets have 5 observations, so another count makes the histogram invalid. */
  readonly count?: number;
}

/** Schema 0, with 2 observations up to 2 and 3 observations up to 4. */
function histogramFields({ timeMs, count = 5 }: Written): Buffer[] {
  const buckets = [field(11, Buffer.of(1 << 3, 2, 2 << 3, 2)), field(12, Buffer.of(4, 2))];
  return [Buffer.of(1 << 3), varint(count), ...buckets, Buffer.of(15 << 3), varint(timeMs)];
}

export function writeHistogram(broker: string, version: 1 | 2, written: Written): Promise<Response> {
  const { name, instance, timeMs } = written;
  const sample = field(2, Buffer.of(2 << 3), varint(timeMs));
  const symbols = ['', '__name__', name, `${name}_float`, 'instance', instance];
  const fields =
    version === 1
      ? [
          field(1, labelFields({ __name__: name, instance }), field(4, ...histogramFields(written))),
          field(1, labelFields({ __name__: `${name}_float`, instance }), sample),
        ]
      : [
          ...symbols.map((symbol) => field(4, Buffer.from(symbol))),
          field(5, field(1, Buffer.of(1, 2, 4, 5)), field(3, ...histogramFields(written))),
          field(5, field(1, Buffer.of(1, 3, 4, 5)), sample),
        ];
  const message = version === 1 ? 'prometheus.WriteRequest' : 'io.prometheus.write.v2.Request';
  const headers = { 'content-type': `application/x-protobuf;proto=${message}`, 'content-encoding': 'snappy' };
  return post(`${broker}/api/v1/write`, { headers, body: toSnappyBlock(Buffer.concat(fields)) });
}

/** Each kind of data has 5 observations. */
export function exportPoint(
  broker: string,
  kind: 'delta' | 'exponential',
  written: Written,
): Promise<Response> {
  const { name, instance, timeMs, count = 5 } = written;
  const attributes = [{ key: 'host', value: { stringValue: instance } }];
  const point = { attributes, timeUnixNano: `${timeMs}000000` };
  const exponential = { ...point, count, sum: 12, positive: { bucketCounts: [2, 3] } };
  const metric =
    kind === 'delta'
      ? { name, sum: { aggregationTemporality: 1, dataPoints: [{ ...point, asDouble: count }] } }
      : { name, exponentialHistogram: { aggregationTemporality: 2, dataPoints: [exponential] } };
  const float = { name: `${name}_float`, gauge: { dataPoints: [{ ...point, asDouble: 1 }] } };
  const body = JSON.stringify({ resourceMetrics: [{ scopeMetrics: [{ metrics: [metric, float] }] }] });
  return post(`${broker}/otlp/v1/metrics`, { headers: { 'content-type': 'application/json' }, body });
}

async function post(url: string, init: RequestInit): Promise<Response> {
  const response = await fetch(url, { ...init, method: 'POST' });
  const text = await response.text();
  return {
    status: response.status,
    samples: response.headers.get('x-prometheus-remote-write-samples-written'),
    histograms: response.headers.get('x-prometheus-remote-write-histograms-written'),
    body: JSON.parse(text === '' ? '{}' : text) as Response['body'],
  };
}
