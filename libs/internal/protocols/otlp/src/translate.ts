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
  exportLabel,
  labelsOf,
  markTemporality,
  RESERVED_LABELS,
  resourceLabelsOf,
  type LabelMap,
  type ResourceLabels,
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
import type { RequestZeros } from './start-zeros.ts';

/** The flag of a data point that marks the end of its series. */
const NO_RECORDED_VALUE = 1;
const TARGET_INFO: MetricMetadata = { name: 'target_info', type: 'gauge', help: 'Target metadata', unit: '' };
/** Half of PromQL's lookback, so that a join finds `target_info` wherever it finds a data point. */
const TARGET_INFO_INTERVAL_MS = 150_000;
const NAME_PREVIEW_CHARS = 100;
const METRIC_TYPES: Partial<Record<DataKind, string>> = { sum: 'gauge', exponentialHistogram: 'histogram' };

export interface TranslatedResource extends ResourceLabels {
  /** The key of the first series of each data point that is not a delta. */
  readonly keys: string[];
}

export interface TranslatedRequest extends SampleRequest {
  /** The resources that have samples other than deltas. */
  readonly resources: readonly TranslatedResource[];
  /** The cumulative data points that have a start time. */
  readonly totals: readonly Total[];
  /** Names the first attribute that was lost, and the remedy. */
  readonly warning: string | undefined;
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
  /** Keeps an attribute whose label is set otherwise. By default it is lost, with a warning. */
  readonly keepsAttributes?: boolean;
  /** Without it, no sample is added at a start time. */
  readonly zeros?: RequestZeros | undefined;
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
  const translation = new Translation(new Set(promotedKeys), options);
  for (const resource of resourceMetrics) translation.addResource(resource);
  const { batch, metadata, invalid, exemplars, refused, exponential } = translation;
  return {
    batch,
    histograms: exponential.finish(),
    resources: translation.resources,
    totals: translation.totals,
    warning: translation.warning,
    metadata: [...metadata.values()],
    invalid,
    exemplars,
    onRefused: (hostId, position, count) => refused.refuse(hostId, position, count),
    countRefusedPoints: (histograms) => {
      const refusedHistograms = histograms && exponential.countRefusedPoints(histograms);
      return refused.count + (invalid?.count ?? 0) + (refusedHistograms ?? 0);
    },
  };
}

interface Resource extends TranslatedResource {
  /** The timestamps of the resource's samples. */
  readonly timesMs: Set<number>;
}

class Translation {
  readonly batch = new SampleBatch();
  readonly metadata = new Map<string, MetricMetadata>();
  exemplars = 0;
  invalid: { count: number; readonly first: Fault; readonly arrival: number } | undefined;
  readonly refused = new RefusedPoints();
  readonly resources: Resource[] = [];
  readonly totals: Total[] = [];
  readonly exponential: ExponentialSamples;
  warning: string | undefined;
  readonly #budget = new RequestBudget();
  readonly #zeroBudget = new RequestBudget();
  readonly #deltas = new FloatDeltas();

  constructor(
    private readonly promotedKeys: ReadonlySet<string>,
    private readonly options: TranslateOptions,
  ) {
    this.exponential = new ExponentialSamples(options.histogramLimits ?? DEFAULT_HISTOGRAM_LIMITS);
  }

  addResource({ resource: { attributes = [] } = {}, scopeMetrics = [] }: ResourceMetrics): void {
    const labels = resourceLabelsOf(attributes, this.promotedKeys);
    const resource: Resource = { ...labels, keys: [], timesMs: new Set() };
    for (const { metrics = [] } of scopeMetrics)
      for (const metric of metrics) this.#addMetric(metric, resource);
    if (resource.keys.length > 0) this.resources.push(resource);
    const isIdentified = [...resource.identity.values()].some((value) => value !== '');
    if (isIdentified && resource.described.length > 0) this.#addTargetInfo(resource);
  }

  #addMetric(metric: Metric, resource: Resource): void {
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
    for (const point of dataPoints) this.#addPoint(family, point, resource);
  }

  #addPoint(family: Family, point: DataPoint, resource: Resource): void {
    const { name, kind, isDelta } = family;
    const labels = labelsOf(point.attributes ?? []);
    this.#handleReplacedLabels(family, labels, resource);
    if (!this.#identify(name, labels, resource)) return;
    const isStale = ((point.flags ?? 0) & NO_RECORDED_VALUE) !== 0;
    const problem = isStale ? undefined : findProblem(kind, point);
    if (problem !== undefined) return this.#reject(name, 1, problem);
    for (const [label, value] of resource.promoted) if (!labels.get(label)) labels.set(label, value);
    markTemporality(labels, isDelta);
    this.exemplars += point.exemplars?.length ?? 0;
    const timeMs = toMs(point.timeUnixNano);
    resource.timesMs.add(timeMs);
    const hostId = hostOfSeries((label) => labels.get(label));
    const key = formatSeriesKey(name, Object.fromEntries(labels));
    const series = { family, labels, hostId, key };
    if (family.isCounting && !isStale) this.#addZero(series, point);
    const firstKey = this.#addSamples(series, point, timeMs, isStale);
    // Deltas add up, so several resources or processes may write one series.
    if (isDelta) return;
    resource.keys.push(firstKey);
    if (kind !== 'gauge' && !isStale && point.startTimeUnixNano) this.totals.push(toTotal(series, point));
  }

  /** @returns the key of the first sample. */
  #addSamples(series: PointSeries, point: DataPoint, timeMs: number, isStale: boolean): string {
    const { family, hostId } = series;
    if (family.kind === 'exponentialHistogram') {
      this.exponential.addPoint(
        { hostId, key: series.key, timeMs },
        isStale ? undefined : point,
        family.isDelta,
      );
      return series.key;
    }
    const host = this.batch.of(hostId);
    const from = host.size;
    let position = from;
    for (const { key, value } of samplesOf(series, point)) {
      this.#budget.charge(1, key.length);
      if (family.isDelta) position = this.#deltas.add(host, key, timeMs, value, isStale);
      else host.add(key, timeMs, value, isStale);
    }
    if (host.size > from) this.refused.addPoint(host, from);
    else this.refused.addMergedPoint(host, position);
    return host.keys[from] ?? series.key;
  }

  /** Zeros have their own budget, so that they do not make a request too large. */
  #addZero(series: PointSeries, point: DataPoint): void {
    const { zeros } = this.options;
    if (zeros === undefined) return;
    const { family, hostId } = series;
    const startMs = toMs(point.startTimeUnixNano);
    if (!zeros.isDue(hostId, series.key, startMs, toMs(point.timeUnixNano))) return;
    if (family.kind === 'exponentialHistogram')
      return this.exponential.addZero({ hostId, key: series.key, timeMs: startMs });
    const host = this.batch.of(hostId);
    for (const { key } of samplesOf(series, toZeroPoint(point))) {
      this.#zeroBudget.charge(1, key.length);
      host.add(key, startMs, 0);
    }
  }

  /** Keeps the attributes that a label of the resource or of a bucket replaces, or reports the first. */
  #handleReplacedLabels({ name, kind }: Family, labels: LabelMap, { identity }: Resource): void {
    for (const label of [...identity.keys(), BOUND_LABELS[kind]]) {
      if (label === undefined || !labels.get(label)) continue;
      if (this.options.keepsAttributes) exportLabel(labels, label);
      else if (labels.get(label) !== identity.get(label)) this.warning ??= describeLoss(name, label);
    }
  }

  #addTargetInfo(resource: Resource): void {
    const timesMs = Float64Array.from(resource.timesMs).sort();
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
    for (const [label, value] of identity) labels.set(label, value);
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

function describeLoss(metric: string, label: string): string {
  return (
    `the attribute "${label}" of ${metric.slice(0, NAME_PREVIEW_CHARS)} is replaced by the label of that ` +
    'name, so series that differ only in it are merged; rename the attribute, or keep it as ' +
    `exported_${label} (ringwatch config set brokers/settings otlpKeepReplacedAttributes=true)`
  );
}

/** Metadata belongs to a name, which both temporalities share, so a delta has the type of its total. */
function metadataOf(metric: Metric, kind: DataKind, { isMonotonic = false }: MetricData): MetricMetadata {
  const { name = '', unit = '', description: help = '' } = metric;
  const isCounter = kind === 'sum' && isMonotonic;
  const suffix = isCounter ? 'total' : kind === 'gauge' && unit === '1' ? 'ratio' : undefined;
  const type = isCounter ? 'counter' : (METRIC_TYPES[kind] ?? kind);
  return { name: metricNameOf(name, unit, suffix), type, help, unit: unitNameOf(unit) };
}
