/** Translates a decoded export request into samples. An invalid data point does not affect the others. */
import { Fault } from '@ringwatch/kernel';
import { formatSeriesKey } from '@ringwatch/metrics';
import {
  DEFAULT_HISTOGRAM_LIMITS,
  hostOfSeries,
  RequestBudget,
  SampleBatch,
  type HistogramLimits,
  type MetricMetadata,
  type SampleRequest,
} from '@ringwatch/samples';
import {
  addLabels,
  exportLabel,
  labelsOf,
  markTemporality,
  RESERVED_LABELS,
  type LabelMap,
} from './attributes.ts';
import { FloatDeltas } from './delta-sums.ts';
import { findExponentialProblem } from './exponential-point.ts';
import { ExponentialSamples } from './exponential-samples.ts';
import {
  DATA_KINDS,
  TEMPORALITIES,
  type DataKind,
  type DataPoint,
  type ExportRequest,
  type Metric,
  type MetricData,
  type ResourceMetrics,
} from './messages.ts';
import { metricNameOf, unitNameOf } from './names.ts';
import {
  BOUND_LABELS,
  hasValue,
  samplesOf,
  toMs,
  toTotal,
  toZeroPoint,
  type Family,
  type PointSeries,
  type Total,
} from './point-samples.ts';
import { RefusedPoints } from './refused-points.ts';
import { SharedSeries, Source, toResource, type Difference, type Resource } from './sources.ts';
import { formatStart } from './start-zeros.ts';

/** The flag of a data point that marks the end of its series. */
const NO_RECORDED_VALUE = 1;
const TARGET_INFO: MetricMetadata = { name: 'target_info', type: 'gauge', help: 'Target metadata', unit: '' };
/** Half of PromQL's lookback, so that a join finds `target_info` wherever it finds a data point. */
const TARGET_INFO_INTERVAL_MS = 150_000;
const NAME_PREVIEW_CHARS = 100;
const METRIC_TYPES: Partial<Record<DataKind, string>> = { sum: 'gauge', exponentialHistogram: 'histogram' };

export interface TranslatedRequest extends SampleRequest {
  /** The data points that no other source may write to the same series. */
  readonly totals: readonly Total[];
  /** The first of `totals` for each series and start time that `needsZero` has selected. */
  readonly starts: readonly Total[];
  /**
   * Counts the invalid data points, and the data points that the write has refused.
   * @param histograms the outcome of the request's exponential histograms.
   */
  readonly countRefusedPoints: (histograms?: {
    readonly written: number;
    readonly refused: number;
  }) => number;
}

export interface TranslateOptions {
  readonly histogramLimits?: HistogramLimits;
  /** Selects the points that get a sample of 0 at their start time. Default: none. */
  readonly needsZero?: (total: Total) => boolean;
}

/**
 * @param promotedKeys the resource attributes that become labels of every series.
 * @throws {Fault} `invalid_argument`, reason `too_many_samples`.
 */
export function translate(
  { resourceMetrics = [] }: ExportRequest,
  promotedKeys: readonly string[] = [],
  options: TranslateOptions = {},
): TranslatedRequest {
  const run = (differences: ReadonlyMap<string, Difference>): Translation => {
    const result = new Translation(new Set(promotedKeys), differences, options);
    for (const resource of resourceMetrics) result.addResource(resource);
    return result;
  };
  const first = run(new Map());
  const differences = first.shared.list();
  const translation = differences.size === 0 ? first : run(differences);
  const { batch, metadata, invalid, exemplars, refused, exponential } = translation;
  return {
    batch,
    histograms: exponential.finish(),
    totals: translation.totals,
    starts: [...translation.starts.values()],
    metadata: [...metadata.values()],
    invalid,
    exemplars,
    onRefused: (...refusal) => refused.refuse(...refusal),
    countRefusedPoints: (histograms) => {
      const refusedHistograms = histograms && exponential.countRefusedPoints(histograms);
      return refused.count + (invalid?.count ?? 0) + (refusedHistograms ?? 0);
    },
  };
}

class Translation {
  readonly batch = new SampleBatch();
  readonly metadata = new Map<string, MetricMetadata>();
  exemplars = 0;
  invalid: { count: number; readonly first: Fault; readonly arrival: number } | undefined;
  readonly refused = new RefusedPoints();
  readonly shared = new SharedSeries();
  readonly totals: Total[] = [];
  readonly exponential: ExponentialSamples;
  readonly starts = new Map<string, Total>();
  /** The timestamps of the current resource's data points. */
  readonly #timesMs = new Set<number>();
  readonly #budget = new RequestBudget();
  readonly #zeroBudget = new RequestBudget();
  readonly #deltas = new FloatDeltas();

  constructor(
    private readonly promotedKeys: ReadonlySet<string>,
    private readonly differences: ReadonlyMap<string, Difference>,
    private readonly options: TranslateOptions,
  ) {
    this.exponential = new ExponentialSamples(options.histogramLimits ?? DEFAULT_HISTOGRAM_LIMITS);
  }

  addResource({ resource: { attributes = [] } = {}, scopeMetrics = [] }: ResourceMetrics): void {
    const resource = toResource(attributes, this.promotedKeys);
    this.#timesMs.clear();
    for (const { scope, metrics = [] } of scopeMetrics) {
      const source = new Source(resource, scope);
      for (const metric of metrics) this.#addMetric(metric, source);
    }
    const isIdentified = [...resource.identity.values()].some((value) => value !== '');
    if (isIdentified && resource.described.length > 0) this.#addTargetInfo(resource);
  }

  #addMetric(metric: Metric, source: Source): void {
    const kind = DATA_KINDS.find((one) => metric[one] !== undefined);
    const data = (kind && metric[kind]) ?? {};
    const { dataPoints = [], aggregationTemporality = 0 } = data;
    if (kind === undefined || dataPoints.length === 0) return;
    const { name: original = '' } = metric;
    const temporality = TEMPORALITIES[aggregationTemporality];
    const isDelta = temporality === 'DELTA';
    const metadata = metadataOf(metric, kind, data);
    const { name, type } = metadata;
    if (name === '')
      return this.#reject(original, dataPoints.length, 'its name has no ASCII letter or digit; rename it');
    if (kind !== 'gauge' && kind !== 'summary' && !isDelta && temporality !== 'CUMULATIVE')
      return this.#reject(
        original,
        dataPoints.length,
        'it has no valid aggregation temporality; send cumulative',
      );
    this.metadata.set(name, metadata);
    const family = { name, kind, isDelta, isCounting: !isDelta && type !== 'gauge' };
    for (const point of dataPoints) this.#addPoint(family, point, source);
  }

  #addPoint(family: Family, point: DataPoint, source: Source): void {
    const { name, kind, isDelta } = family;
    const labels = labelsOf(point.attributes ?? []);
    if (!this.#identify(name, labels, source.resource)) return;
    const isStale = ((point.flags ?? 0) & NO_RECORDED_VALUE) !== 0;
    const problem = isStale ? undefined : findProblem(kind, point);
    if (problem !== undefined) return this.#reject(name, 1, problem);
    const series = this.#toSeries(family, labels, source);
    this.exemplars += point.exemplars?.length ?? 0;
    const timeMs = toMs(point.timeUnixNano);
    this.#timesMs.add(timeMs);
    if (isDelta) {
      // Deltas add up, so several sources may write one series. An instance id claims it for one resource.
      const { id, identity } = source.resource;
      if (identity.get('instance') && !isStale) this.totals.push(toTotal(series, point, id));
      return this.#addSamples(series, point, source.placeDelta(point), isStale);
    }
    this.shared.add(series.key, source, timeMs);
    if (!isStale) {
      const total = toTotal(series, point, source.id);
      this.totals.push(total);
      if (total.isCounting) this.#addZero(series, point, total);
    }
    this.#addSamples(series, point, timeMs, isStale);
  }

  /** Adds the labels of the source to those of a data point. */
  #toSeries(family: Family, labels: LabelMap, { resource, scopeLabels }: Source): PointSeries {
    for (const [label, value] of resource.promoted) if (!labels.get(label)) labels.set(label, value);
    addLabels(labels, resource.distinguishing);
    const series = toPointSeries(family, labels);
    const difference = this.differences.get(series.key);
    if (difference === undefined) return series;
    if (difference.inResource) addLabels(labels, labelsOf(resource.described));
    if (difference.inScope) addLabels(labels, scopeLabels);
    return toPointSeries(family, labels);
  }

  #addSamples(series: PointSeries, point: DataPoint, timeMs: number, isStale: boolean): void {
    const { family, hostId } = series;
    if (family.kind === 'exponentialHistogram') {
      this.exponential.addPoint(
        { hostId, key: series.key, timeMs },
        isStale ? undefined : point,
        family.isDelta,
      );
      return;
    }
    const host = this.batch.of(hostId);
    const from = host.size;
    let position = from;
    for (const { key, value } of samplesOf(series, point)) {
      this.#budget.charge(1, key.length);
      if (family.isDelta) position = this.#deltas.add(host, key, timeMs, value, isStale);
      else host.add(key, timeMs, value, isStale);
    }
    if (host.size > from) this.refused.addPoint(host, from, family.isDelta);
    else this.refused.addMergedPoint(host, position);
  }

  /** Zeros have their own budget, so that they do not make a request too large. */
  #addZero(series: PointSeries, point: DataPoint, total: Total): void {
    const { family, hostId } = series;
    const startMs = toMs(total.startNs);
    const isNeeded = this.options.needsZero?.(total) ?? false;
    if (!isNeeded || this.starts.has(formatStart(total))) return;
    this.starts.set(formatStart(total), total);
    // A point at its own start time has an unknown past. It is the base of the later points.
    if (startMs >= total.timeMs) return;
    if (family.kind === 'exponentialHistogram')
      return this.exponential.addZero({ hostId, key: series.key, timeMs: startMs });
    const host = this.batch.of(hostId);
    for (const { key } of samplesOf(series, toZeroPoint(point))) {
      this.#zeroBudget.charge(1, key.length);
      host.add(key, startMs, 0);
    }
  }

  #addTargetInfo(resource: Resource): void {
    const timesMs = Float64Array.from(this.#timesMs).sort();
    const labels = labelsOf(resource.described);
    if (timesMs.length === 0 || !this.#identify(TARGET_INFO.name, labels, resource)) return;
    const key = formatSeriesKey(TARGET_INFO.name, Object.fromEntries(labels));
    const host = this.batch.of(hostOfSeries((label) => labels.get(label)));
    let dueMs = 0;
    for (const timeMs of timesMs) {
      if (timeMs < dueMs && timeMs !== timesMs.at(-1)) continue;
      this.#budget.charge(1, key.length);
      host.add(key, timeMs, 1);
      dueMs = timeMs + TARGET_INFO_INTERVAL_MS;
    }
    this.metadata.set(TARGET_INFO.name, TARGET_INFO);
  }

  /** Adds `job` and `instance` to `labels`. Rejects the series and returns false if a label is reserved. */
  #identify(name: string, labels: LabelMap, { identity }: Resource): boolean {
    for (const [label, value] of identity) {
      if (labels.get(label) && labels.get(label) !== value) exportLabel(labels, label);
      labels.set(label, value);
    }
    const reserved = RESERVED_LABELS.find((label) => labels.has(label));
    if (reserved !== undefined)
      this.#reject(name, 1, `an attribute becomes the label "${reserved}", which is not allowed; rename it`);
    return reserved === undefined;
  }

  #reject(metric: string, count: number, problem: string): void {
    if (this.invalid === undefined) {
      const detail = `OTLP metric ${JSON.stringify(metric.slice(0, NAME_PREVIEW_CHARS))}: ${problem}`;
      this.invalid = {
        count,
        first: new Fault('invalid_argument', detail, { reason: 'otlp_point_invalid' }),
        arrival: this.batch.size,
      };
    } else this.invalid.count += count;
  }
}

function findProblem(kind: DataKind, point: DataPoint): string | undefined {
  if (kind === 'exponentialHistogram') return findExponentialProblem(point);
  return hasValue(kind, point) ? undefined : 'a data point has no value';
}

/** Renames the labels that would pass for a bound or for the temporality. */
function toPointSeries(family: Family, labels: LabelMap): PointSeries {
  const bound = BOUND_LABELS[family.kind];
  if (bound !== undefined && labels.get(bound)) exportLabel(labels, bound);
  markTemporality(labels, family.isDelta);
  const hostId = hostOfSeries((label) => labels.get(label));
  return { family, labels, hostId, key: formatSeriesKey(family.name, Object.fromEntries(labels)) };
}

/** Metadata belongs to a name, which both temporalities share, so a delta has the type of its total. */
function metadataOf(metric: Metric, kind: DataKind, { isMonotonic = false }: MetricData): MetricMetadata {
  const { name = '', unit = '', description: help = '' } = metric;
  const isCounter = kind === 'sum' && isMonotonic;
  const suffix = isCounter ? 'total' : kind === 'gauge' && unit === '1' ? 'ratio' : undefined;
  const type = isCounter ? 'counter' : (METRIC_TYPES[kind] ?? kind);
  return { name: metricNameOf(name, unit, suffix), type, help, unit: unitNameOf(unit) };
}
