/** Histograms of durations. They have few buckets, because each is a series in every self-report. */
import type { Metric } from 'prom-client';
import type { Metrics } from './metrics.ts';

const BOUNDS_SECONDS = [0.001, 0.005, 0.01, 0.025, 0.1, 0.25, 1, 2.5, 10, 30];

/** Creates a histogram. Returns the function that records a duration in milliseconds. */
export function durationHistogram(metrics: Metrics, name: string, help: string): (ms: number) => void {
  const histogram = metrics.histogram(name, help, [], BOUNDS_SECONDS);
  return (ms) => histogram.observe(ms / 1_000);
}

export interface DurationCounts {
  /** Ascending upper bounds, without infinity. */
  readonly boundsSeconds: readonly number[];
  /** Durations per bucket, not cumulative. The last element counts those above all bounds. */
  readonly counts: readonly number[];
  readonly sumSeconds: number;
}

/** Exports a histogram that is counted elsewhere, such as in another thread. */
export function publishDurations(
  metrics: Metrics,
  name: string,
  help: string,
  read: () => DurationCounts,
): void {
  const get = (): Promise<object> => {
    const { boundsSeconds, counts, sumSeconds } = read();
    let total = 0;
    const buckets = counts.map((count, i) => {
      total += count;
      return { metricName: `${name}_bucket`, labels: { le: boundsSeconds[i] ?? '+Inf' }, value: total };
    });
    const sum = { metricName: `${name}_sum`, labels: {}, value: sumSeconds };
    const values = [...buckets, sum, { metricName: `${name}_count`, labels: {}, value: total }];
    return Promise.resolve({ name, help, type: 'histogram', values, aggregator: 'sum' });
  };
  // prom-client's Histogram cannot be set, so this object has the members that scrapes and self-reports use.
  metrics.registry.registerMetric({
    name,
    help,
    type: 'histogram',
    labelNames: [],
    get,
  } as unknown as Metric);
}
