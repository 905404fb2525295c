/** The histograms, OTLP points and frequent reports that a checkout of cluster version 11 is given. */
import type { Labels, PlainReport } from '@ringwatch/metrics';
import type { PlainHistogram } from '../prometheus/native-histograms.ts';
import type { WrittenSeries } from '../prometheus/remote-write.ts';
import { HISTORY_START, HOUR, NOW } from './fixture-reports.ts';
import { scrapeTimes } from './fixture-series.ts';

/** None is a default. The histograms below fit the limits. */
export const SETTINGS = {
  rollupRetentionMs: 90 * 24 * HOUR * 1_000,
  histogramSchemaMax: 2,
  histogramBucketsMax: 8,
};

/** The release's document has these fields too. They must not keep it from opening. */
export const REMOVED_SETTINGS = { otlpCountFromStartTime: true, otlpKeepReplacedAttributes: true };

/** The scrapes of one job, which are all in the same storage tier when the release stops. */
export interface Batch {
  readonly job: string;
  readonly timesMs: readonly number[];
}

/** Unix seconds. This time has settled, and no deletion of cluster version 9 covers it. */
export const BLOCK_RANGE = { start: HISTORY_START - 4 * HOUR, end: HISTORY_START - 4 * HOUR + 600 };
export const BLOCK_BATCH: Batch = { job: 'in-blocks', timesMs: scrapeTimes(BLOCK_RANGE.start + 1, 6, 60) };
export const WINDOW_BATCH: Batch = { job: 'in-windows', timesMs: scrapeTimes(NOW - HOUR, 6, 150) };

/** The last samples before the `round`th stop. */
export function logBatch(round: number): Batch {
  return { job: `in-log-${round}`, timesMs: scrapeTimes(NOW + round * 3, 3, 1) };
}

/** On Redis, a route keeps the blocks of the hosts `sealed-*` in a shared bucket. */
const INSTANCE = 'sealed-app';
/** Its partition has no block with tombstones, which would get no minute block. */
export const FREQUENT_HOST = 'sealed-fast';
const REPORT_SECONDS = 2;

export interface HistogramSeries {
  readonly labels: Labels;
  readonly histograms: readonly PlainHistogram[];
  /** The time of a staleness marker after the last histogram. */
  readonly staleAtMs?: number;
}

/** A counter with a staleness marker, a counter with custom bounds, and a gauge. */
export function histogramSeries({ job, timesMs }: Batch): HistogramSeries[] {
  const labelsOf = (name: string): Labels => ({ __name__: name, instance: INSTANCE, job });
  const exponential = timesMs.map((timeMs, i) => ({
    timeMs,
    schema: 1,
    sum: i * 2.5 - 4,
    zero: { threshold: 2 ** -10, count: i + 2 },
    negative: { firstIndex: -2, counts: [i + 1, 0, 3] },
    positive: { firstIndex: 3, counts: [i, 5 + 2 * i, 0, 1] },
  }));
  const custom = timesMs.map((timeMs, i) => ({
    timeMs,
    schema: -53,
    sum: 100 + i / 8,
    customBounds: [-1, 0.25, 1_000],
    positive: { firstIndex: 0, counts: [1 + i, 0, 4 + 3 * i, 2] },
  }));
  const gauge = timesMs.map((timeMs, i) => ({
    timeMs,
    schema: -1,
    sum: 50 - i,
    isGauge: true,
    positive: { firstIndex: 1, counts: [8.5 - i, 0.25] },
  }));
  return [
    { labels: labelsOf('offset_seconds'), histograms: exponential, staleAtMs: Math.max(...timesMs) + 500 },
    { labels: labelsOf('payload_bytes'), histograms: custom },
    { labels: labelsOf('waiting_seconds'), histograms: gauge },
  ];
}

/** The increments of a delta sum, as they are stored. */
export function deltaSeries({ job, timesMs }: Batch): WrittenSeries {
  const labels = { __name__: 'orders_total', __temporality__: 'delta', instance: INSTANCE, job };
  return { labels, timesMs, values: timesMs.map((_, i) => 7 - (i % 3) * 2.5) };
}

/** The OTLP request that has the points of {@link deltaSeries}. */
export function deltaExport(batch: Batch): object {
  const { timesMs, values } = deltaSeries(batch);
  const dataPoints = timesMs.map((timeMs, i) => ({ timeUnixNano: `${timeMs}000000`, asDouble: values[i] }));
  const sum = { aggregationTemporality: 1, isMonotonic: true, dataPoints };
  return otlpExport(batch.job, [{ name: 'orders', sum }]);
}

export function otlpExport(job: string, metrics: readonly object[]): object {
  const attributes = [
    { key: 'service.name', value: { stringValue: job } },
    { key: 'service.instance.id', value: { stringValue: INSTANCE } },
  ];
  return { resourceMetrics: [{ resource: { attributes }, scopeMetrics: [{ metrics }] }] };
}

/** These reports are frequent enough for a minute block. Their sums are exact in floating point. */
export function frequentReports(): PlainReport[] {
  const length = (BLOCK_RANGE.end - BLOCK_RANGE.start) / REPORT_SECONDS;
  return Array.from({ length }, (_, i) => ({
    hostId: FREQUENT_HOST,
    timestamp: BLOCK_RANGE.start + 1 + i * REPORT_SECONDS,
    metrics: { inlet_celsius: (i % 37) / 4 + Math.floor(i / 50) },
  }));
}
