/**
 * The process's own metrics in Prometheus' text format. A registry per instance, never prom-client's global
 * one, so that two services fit in one process.
 */
import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from 'prom-client';

/** Seconds; from a local call to a slow disk. */
export const LATENCY_BUCKETS_SECONDS = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

/**
 * Gauges of prom-client that are named like counters, which Prometheus' linter refuses. They are the sums of
 * `nodejs_active_resources`, `_handles` and `_requests`.
 */
const MISNAMED = ['resources', 'handles', 'requests'].map((kind) => `nodejs_active_${kind}_total`);

/** The statistics that prom-client derives from event-loop delay samples. */
const LOOP_DELAYS = ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99'].map(
  (figure) => `nodejs_eventloop_lag_${figure}_seconds`,
);
/** Each sample of the event-loop delay wakes the process. */
const LOOP_SAMPLE_MS = 100;
/** A sample includes its interval. Dashboards and thresholds assume that of prom-client, 10 ms. */
const LOOP_EXCESS_SECONDS = (LOOP_SAMPLE_MS - 10) / 1_000;
const HOUR_MS = 3_600_000;

export interface MetricsOptions {
  /**
   * Whether to sample the event-loop delay. Default: true. Sampling wakes the process ten times a second.
   * `nodejs_eventloop_lag_seconds` is exported either
   * way.
   */
  readonly sampleLoop?: boolean;
}

export class Metrics {
  readonly registry = new Registry();

  /** @param app value of the label `app` on every series. */
  constructor(app: string, { sampleLoop = true }: MetricsOptions = {}) {
    this.registry.setDefaultLabels({ app });
    const eventLoopMonitoringPrecision = sampleLoop ? LOOP_SAMPLE_MS : HOUR_MS;
    collectDefaultMetrics({ register: this.registry, eventLoopMonitoringPrecision });
    for (const name of LOOP_DELAYS)
      if (!name.includes('stddev')) omitLoopExcess(this.registry.getSingleMetric(name) as Gauge);
    const unwanted = sampleLoop ? MISNAMED : [...MISNAMED, ...LOOP_DELAYS];
    for (const name of unwanted) this.registry.removeSingleMetric(name);
  }

  /** Creates a counter, whose `name` ends in `_total`. If given, `read` supplies the total at each scrape. */
  counter<L extends string = never>(
    name: string,
    help: string,
    labelNames: readonly L[] = [],
    read?: () => number,
  ): Counter<L> {
    const collect =
      read === undefined
        ? {}
        : {
            collect(this: Counter<L>) {
              this.reset();
              this.inc(read());
            },
          };
    return new Counter({ name, help, labelNames: [...labelNames], registers: [this.registry], ...collect });
  }

  /** Creates a gauge. If given, `read` supplies the value at each scrape; otherwise the caller sets it. */
  gauge<L extends string = never>(
    name: string,
    help: string,
    labelNames: readonly L[] = [],
    read?: () => number,
  ): Gauge<L> {
    const collect =
      read === undefined
        ? {}
        : {
            collect(this: Gauge<L>) {
              this.set(read());
            },
          };
    return new Gauge({ name, help, labelNames: [...labelNames], registers: [this.registry], ...collect });
  }

  /** Creates a gauge family. `read` supplies the labels and value of each series at each scrape. */
  gauges<L extends string>(
    name: string,
    help: string,
    labelNames: readonly L[],
    read: () => Iterable<readonly [labels: Readonly<Record<L, string>>, value: number]>,
  ): void {
    const gauge: Gauge<L> = new Gauge({
      name,
      help,
      labelNames: [...labelNames],
      collect() {
        this.reset();
        for (const [labels, value] of read()) this.set(labels as Record<L, string>, value);
      },
      registers: [],
    });
    this.registry.registerMetric(gauge);
  }

  /** Seconds by default; pass `buckets` for anything else. */
  histogram<L extends string = never>(
    name: string,
    help: string,
    labelNames: readonly L[] = [],
    buckets: readonly number[] = LATENCY_BUCKETS_SECONDS,
  ): Histogram<L> {
    return new Histogram({
      name,
      help,
      labelNames: [...labelNames],
      buckets: [...buckets],
      registers: [this.registry],
    });
  }

  get contentType(): string {
    return this.registry.contentType;
  }

  text(): Promise<string> {
    return this.registry.metrics();
  }
}

function omitLoopExcess(gauge: Gauge): void {
  const set = gauge.set.bind(gauge);
  gauge.set = (_labels: unknown, seconds?: number): void =>
    set(Math.max(0, (seconds ?? 0) - LOOP_EXCESS_SECONDS));
}
