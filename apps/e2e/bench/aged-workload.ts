/** The data and the queries of the benchmark `aged`. */
import { packValues, parseSeriesKey, schemaOf, type Report } from '@ringwatch/metrics';
import type { ApiRequest } from '../src/prometheus/api-client.ts';
import { encodeWriteRequest, expectedLabels, type WrittenSeries } from '../src/prometheus/remote-write.ts';
import type { Recording } from './recording.ts';

const HOUR = 3_600;
const DAY = 24 * HOUR;
const POD_SECONDS = 6 * HOUR;
const POD_CODES = ['200', '201', '204', '304', '400', '404', '500', '503'];
/** The hosts replay the recording this many seconds apart. */
const HOST_SHIFT_SECONDS = 37;
const STEPS_SECONDS = [60, 120, 300, 600, 1_800, 3_600];
const STEPS_MAX = 1_100;

export interface AgedSize {
  /** Agents send reports. An exporter's host also has a pod, which is replaced every six hours. */
  readonly kind: 'agents' | 'exporters';
  readonly hosts: number;
  readonly intervalSeconds: number;
  /** Unix seconds, whole hours apart. */
  readonly start: number;
  readonly end: number;
}

export class AgedWorkload {
  readonly #size: AgedSize;
  readonly #recording: Recording;

  constructor(size: AgedSize, recording: Recording) {
    this.#size = size;
    this.#recording = recording;
  }

  get seriesPerHost(): number {
    return this.#recording.series.length + (this.#size.kind === 'exporters' ? POD_CODES.length : 0);
  }

  /** The reports of all agents from `from` to before `to`. */
  *reports(from: number, to: number): Generator<Report> {
    const schema = schemaOf(this.#recording.series.map(({ key }) => key));
    const byKey = new Map(this.#recording.series.map(({ key, valueAt }) => [key, valueAt]));
    const columns = schema.keys.map((key) => byKey.get(key) as (second: number) => number);
    const intervalMs = this.#size.intervalSeconds * 1_000;
    for (let host = 0; host < this.#size.hosts; host++)
      for (const { timeMs, second } of this.#timesOf(host, from, to)) {
        const values = packValues(columns.map((valueAt) => valueAt(second)));
        const timestamp = timeMs / 1_000;
        yield {
          hostId: this.#instanceOf(host),
          timestamp,
          intervalMs,
          labels: undefined,
          schema,
          values,
          late: false,
        };
      }
  }

  /** The samples from `from` to before `to`, as one remote write request per host. */
  *writeRequests(from: number, to: number): Generator<Buffer<ArrayBuffer>> {
    const isAgent = this.#size.kind === 'agents';
    for (let host = 0; host < this.#size.hosts; host++) {
      const times = this.#timesOf(host, from, to);
      const timesMs = times.map(({ timeMs }) => timeMs);
      const instance = this.#instanceOf(host);
      const series = this.#recording.series.map(({ key, valueAt }): WrittenSeries => {
        const { name, labels } = parseSeriesKey(key);
        const scraped = { ...Object.fromEntries(labels), __name__: name, job: 'node', instance };
        const values = times.map(({ second }) => valueAt(second));
        return { labels: isAgent ? expectedLabels(instance, {}, key) : scraped, timesMs, values };
      });
      yield encodeWriteRequest(isAgent ? series : [...series, ...this.#podSeries(host, timesMs)]);
    }
  }

  /** The requests by name, without those that reach before the data. */
  requests(number: number): Record<string, ApiRequest> {
    const { kind, hosts, start } = this.#size;
    const end = this.#size.end - 60 * (number % 8);
    const isAgent = kind === 'agents';
    const prefix = isAgent ? '' : 'node_';
    const host = `{instance="${this.#instanceOf(number % hosts)}"}`;
    const memory = isAgent
      ? 'memory_available_bytes / memory_total_bytes'
      : 'node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes';
    const all: Record<string, ApiRequest> = {};
    const hoursMax = Math.round((this.#size.end - start) / HOUR);
    for (const hours of new Set([6, 24, hoursMax].filter((one) => one <= hoursMax))) {
      const step = STEPS_SECONDS.find((one) => (hours * HOUR) / one <= STEPS_MAX) ?? HOUR;
      const span = { start: end - hours * HOUR, end };
      const range = (query: string): ApiRequest => ({
        path: 'query_range',
        params: { query, ...span, step },
      });
      const values = (label: string, match: string): ApiRequest => ({
        path: `label/${label}/values`,
        params: { ...span, 'match[]': match },
      });
      const cpu = (matchers: string): ApiRequest =>
        range(`sum by (mode) (rate(${prefix}cpu_seconds_total${matchers}[${Math.max(240, step + 60)}s]))`);
      all[`one series, ${hours} h`] = range(`${prefix}load1${host}`);
      all[`one host's CPU rate, ${hours} h`] = cpu(host);
      all[`fleet gauge, ${hours} h`] = range(`avg(${memory})`);
      all[`fleet CPU rate, ${hours} h`] = cpu('');
      all[`instances, ${hours} h`] = values('instance', `${prefix}load1`);
      all[`no match, ${hours} h`] = range('unknown_metric');
      if (isAgent) continue;
      const rate = (matchers: string): string => `sum(rate(requests_total${matchers}[${hours}h]))`;
      const query = `${rate('{code=~"5.."}')} / ${rate('')}`;
      all[`error ratio of pods, ${hours} h`] = { path: 'query', params: { query, time: end } };
    }
    const idle = `avg by (instance) (rate(${prefix}cpu_seconds_total{mode="idle"}[5m]))`;
    all['instant, in the past'] = {
      path: 'query',
      params: { query: idle, time: Math.max(start + HOUR, end - 2 * DAY) },
    };
    return all;
  }

  /** The times must lie within one half hour, during which the pod stays the same. */
  #podSeries(host: number, timesMs: readonly number[]): WrittenSeries[] {
    const ageOf = (timeMs: number): number => timeMs / 1_000 - this.#size.start + (host * HOUR) / 2;
    const generation = Math.floor(ageOf(timesMs[0] ?? 0) / POD_SECONDS);
    return POD_CODES.map((code, i) => ({
      labels: { __name__: 'requests_total', job: 'shop', instance: `pod-${host}-${generation}:8080`, code },
      timesMs,
      values: timesMs.map((timeMs) => Math.floor(((ageOf(timeMs) % POD_SECONDS) * 10) / 3 ** i)),
    }));
  }

  /** `second` is the position in the recording. */
  #timesOf(host: number, from: number, to: number): { timeMs: number; second: number }[] {
    const { start, intervalSeconds } = this.#size;
    const times: { timeMs: number; second: number }[] = [];
    for (let time = from; time < to; time++) {
      const second = time - start + host * HOST_SHIFT_SECONDS;
      if (second % intervalSeconds === 0)
        times.push({ timeMs: time * 1_000 + (host % 500) + this.#recording.delayMsAt(second), second });
    }
    return times;
  }

  #instanceOf(host: number): string {
    return this.#size.kind === 'agents' ? `host-${host}` : `node-${host}:9100`;
  }
}
