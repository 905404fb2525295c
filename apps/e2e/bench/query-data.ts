/** The data and the eight queries of the query benchmark. */
import { SeededRandom } from '@ringwatch/kernel/fake';
import { schemaOf, type Labels, type Report } from '@ringwatch/metrics';
import type { ApiRequest } from '../src/prometheus/api-client.ts';
import { encodeWriteRequest, expectedLabels, type WrittenSeries } from '../src/prometheus/remote-write.ts';

export interface DataSize {
  readonly hosts: number;
  /** Every host has this many hours of reports. */
  readonly hours: number;
  /** The first host has this many days of reports. */
  readonly days: number;
  /** The end of the reports in Unix seconds, a whole minute. Default: a minute ago. */
  readonly end?: number;
}

const INTERVAL_SECONDS = 15;
const HOUR = 3_600;
const MODES = ['idle', 'user', 'system', 'iowait', 'irq', 'softirq', 'nice', 'steal'];
const BOUNDS = ['0.005', '0.01', '0.025', '0.05', '0.1', '0.25', '0.5', '1', '2.5', '5', '10', '+Inf'];
const CPU = [0, 1, 2, 3].flatMap((cpu) =>
  MODES.map((mode) => `cpu_seconds_total{cpu="${cpu}",mode="${mode}"}`),
);
const BUCKETS = BOUNDS.map((le) => `request_seconds_bucket{le="${le}"}`);
const GAUGES = ['load1', 'load5', 'memory_available_bytes', 'memory_total_bytes'];
const KEYS = [...CPU, ...BUCKETS, 'request_seconds_count', 'request_seconds_sum', ...GAUGES];
const SCHEMA = schemaOf(KEYS);
/** The position in {@link KEYS} of each column of the schema. */
const POSITIONS = SCHEMA.keys.map((key) => KEYS.indexOf(key));
/** Prometheus rejects samples that are an hour older than its newest sample. */
const WRITE_SECONDS = 3_000;
const HOSTS_PER_WRITE = 10;

export class QueryData {
  /** Unix seconds. */
  readonly end: number;
  readonly start: number;
  readonly #hosts: number;
  readonly #fleetStart: number;
  /** The rows of each host, up to `end`. Further hosts repeat these values. */
  readonly #rows: Float64Array[];

  constructor(size: DataSize) {
    this.end = size.end ?? Math.floor(Date.now() / 60_000 - 1) * 60;
    this.#hosts = size.hosts;
    this.#fleetStart = this.end - Math.round(size.hours * 60) * 60;
    // Two hours are left out, so that 15 days lie within the default retention.
    this.start = Math.min(this.#fleetStart, this.end - Math.round(size.days * 24 - 2) * HOUR);
    this.#rows = Array.from({ length: size.hosts }, (_, host) =>
      generateRows(host, (this.end - this.#startOf(host)) / INTERVAL_SECONDS),
    );
  }

  /** The reports of the first `hosts` hosts in [from, to), host by host. */
  *reports(hosts: number, from: number, to: number): Generator<Report> {
    for (let host = 0; host < hosts; host++) {
      const [hostId, labels] = [`host-${host}`, labelsOf(host)];
      const { buffer } = this.#rowsOf(host);
      for (const [timeMs, at] of this.#positions(host, from, to)) {
        const values = Buffer.from(buffer, at * 8, KEYS.length * 8);
        const intervalMs = INTERVAL_SECONDS * 1_000;
        yield { hostId, timestamp: timeMs / 1_000, intervalMs, labels, schema: SCHEMA, values, late: false };
      }
    }
  }

  /** The same samples as bodies of remote write requests, in the order of time. */
  *writeRequests(start = this.start, end = this.end): Generator<Buffer<ArrayBuffer>> {
    for (let from = start; from < end; from += WRITE_SECONDS) {
      const to = Math.min(from + WRITE_SECONDS, end);
      const hosts = from + WRITE_SECONDS > this.#fleetStart ? this.#hosts : 1;
      for (let first = 0; first < hosts; first += HOSTS_PER_WRITE) {
        const group = Array.from({ length: Math.min(HOSTS_PER_WRITE, hosts - first) }, (_, i) => first + i);
        yield encodeWriteRequest(group.flatMap((host) => this.#seriesOf(host, from, to)));
      }
    }
  }

  /** The eight queries, by name. */
  queries(): (readonly [string, ApiRequest])[] {
    const { end, start } = this;
    const instant = (query: string): ApiRequest => ({ path: 'query', params: { query, time: end } });
    const range = (query: string, from = end - HOUR, step = INTERVAL_SECONDS): ApiRequest => {
      return { path: 'query_range', params: { query, start: from, end, step } };
    };
    const match = { 'match[]': 'load1', start: end - HOUR, end };
    return [
      [
        "1 one host's CPU rate by mode",
        range('sum by (mode) (rate(cpu_seconds_total{instance="host-1"}[5m]))'),
      ],
      ['2 memory ratio of all hosts', instant('1 - memory_available_bytes / memory_total_bytes')],
      ['3 idle rate by instance', range('avg by (instance) (rate(cpu_seconds_total{mode="idle"}[5m]))')],
      [
        '4 fleet CPU rate by mode',
        range('sum by (mode) (rate(cpu_seconds_total[5m]))', this.#fleetStart, 60),
      ],
      ['5 top 10 by average load', instant('topk(10, avg_over_time(load1[1h]))')],
      [
        '6 p99 of a histogram',
        range('histogram_quantile(0.99, sum by (le) (rate(request_seconds_bucket[5m])))'),
      ],
      [
        '7 hourly maximum of one series',
        range('max_over_time(load1{instance="host-0"}[1h])', start + HOUR, HOUR),
      ],
      ['8 instances of one metric', { path: 'label/instance/values', params: match }],
    ];
  }

  #seriesOf(host: number, from: number, to: number): WrittenSeries[] {
    const [rows, positions] = [this.#rowsOf(host), [...this.#positions(host, from, to)]];
    const timesMs = positions.map(([timeMs]) => timeMs);
    return SCHEMA.keys.map((key, column) => ({
      labels: expectedLabels(`host-${host}`, labelsOf(host), key),
      timesMs,
      values: positions.map(([, at]) => rows[at + column] as number),
    }));
  }

  /** The time of each report in [from, to), and the position of its first value. */
  *#positions(host: number, from: number, to: number): Generator<readonly [timeMs: number, at: number]> {
    const { length } = this.#rowsOf(host);
    const first = Math.max(this.#startOf(host), Math.ceil(from / INTERVAL_SECONDS) * INTERVAL_SECONDS);
    for (let time = first; time < Math.min(to, this.end); time += INTERVAL_SECONDS)
      yield [time * 1_000, length - ((this.end - time) / INTERVAL_SECONDS) * KEYS.length];
  }

  #rowsOf(host: number): Float64Array {
    return this.#rows[host % this.#hosts] as Float64Array;
  }

  #startOf(host: number): number {
    return host === 0 ? this.start : this.#fleetStart;
  }
}

function labelsOf(host: number): Labels {
  return { role: ['web', 'db', 'cache'][host % 3] as string };
}

/** CPU times and loads have two decimals, as in `/proc`. */
function generateRows(host: number, count: number): Float64Array {
  const random = new SeededRandom(host + 1);
  const below = (bound: number): number => Math.floor(random.next() * bound);
  const rows = new Float64Array(count * KEYS.length);
  const [ticks, buckets] = [CPU.map(() => 0), BUCKETS.map(() => 0)];
  let [load, sumMs] = [below(800), 0];
  for (let row = 0; row < count; row++) {
    let requests = 0;
    for (let i = 0; i < ticks.length; i++)
      (ticks[i] as number) += below(1_500 / (1 + (i % MODES.length)) ** 2);
    for (let i = 0; i < buckets.length; i++)
      (buckets[i] as number) += requests += below(200 / (1 + i) ** 1.5);
    load = Math.abs(load + below(41) - 20) % 1_600;
    sumMs += requests * below(100);
    const gauges = [load / 100, (load + below(50)) / 100, 2 ** 33 + 4_096 * below(50_000), 2 ** 34];
    const values = [...ticks.map((tick) => tick / 100), ...buckets, buckets.at(-1), sumMs / 1_000, ...gauges];
    for (let column = 0; column < KEYS.length; column++)
      rows[row * KEYS.length + column] = values[POSITIONS[column] as number] as number;
  }
  return rows;
}
