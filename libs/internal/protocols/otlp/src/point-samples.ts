/** Expands a data point into the float samples of the equivalent Prometheus series. */
import { formatSeriesKey } from '@ringwatch/metrics';
import { formatBound, type LabelMap } from './attributes.ts';
import type { DataKind, DataPoint } from './messages.ts';

/** The properties that the data points of a metric share. */
export interface Family {
  /** A metric name that needs no quotes. */
  readonly name: string;
  readonly kind: DataKind;
  readonly isDelta: boolean;
  /** Whether a point's value or count starts at 0 and never falls. */
  readonly isCounting: boolean;
}

export interface PointSeries {
  readonly family: Family;
  readonly labels: LabelMap;
  readonly hostId: string;
  /** The name and the labels, without the suffix of a histogram's or a summary's series. */
  readonly key: string;
}

/** A cumulative data point, as its value or count. */
export interface Total {
  readonly hostId: string;
  /** The series that stores `value`. */
  readonly key: string;
  /** Identifies the resource and the scope. */
  readonly sourceId: string;
  /** 0 if the point has no start time. */
  readonly startNs: bigint;
  readonly timeMs: number;
  readonly value: number;
  readonly isCounting: boolean;
}

export interface PointSample {
  readonly key: string;
  readonly value: number;
}

/** The label that distinguishes the series of one data point. */
export const BOUND_LABELS: Readonly<Partial<Record<DataKind, string>>> = {
  histogram: 'le',
  summary: 'quantile',
};

/** Returns the point as it was at its start time. Quantiles have no value then. */
export function toZeroPoint({ sum, explicitBounds = [], bucketCounts = [] }: DataPoint): DataPoint {
  const zero = { asInt: 0n, explicitBounds, bucketCounts: bucketCounts.map(() => 0n) };
  return sum === undefined ? zero : { ...zero, sum: 0 };
}

/** The absent fields of a histogram or summary default to 0, but a gauge or sum must have a value. */
export function hasValue(kind: DataKind, { asDouble, asInt }: DataPoint): boolean {
  return (kind !== 'gauge' && kind !== 'sum') || (asDouble ?? asInt) !== undefined;
}

export function toMs(unixNano = 0n): number {
  return Number(unixNano / 1_000_000n);
}

export function toTotal({ family, hostId, key }: PointSeries, point: DataPoint, sourceId: string): Total {
  const { name, kind, isCounting } = family;
  const hasSuffix = kind === 'histogram' || kind === 'summary';
  const startNs = kind === 'gauge' || family.isDelta ? 0n : (point.startTimeUnixNano ?? 0n);
  return {
    hostId,
    sourceId,
    key: hasSuffix ? `${name}_count${key.slice(name.length)}` : key,
    startNs,
    timeMs: toMs(point.timeUnixNano),
    value: Number(point.asInt ?? point.asDouble ?? point.count ?? 0),
    isCounting: isCounting && startNs !== 0n,
  };
}

export function* samplesOf({ family, labels, key }: PointSeries, point: DataPoint): Generator<PointSample> {
  const { name, kind } = family;
  const { asDouble = Number.NaN, asInt, sum } = point;
  if (kind === 'gauge' || kind === 'sum') return yield { key, value: Number(asInt ?? asDouble) };
  const braces = key.slice(name.length);
  const count = Number(point.count ?? 0);
  if (sum !== undefined || kind === 'summary') yield { key: `${name}_sum${braces}`, value: sum ?? 0 };
  yield { key: `${name}_count${braces}`, value: count };
  if (kind === 'summary') {
    const keyOf = keysWithBound(name, labels, 'quantile');
    for (const { quantile = 0, value = 0 } of point.quantileValues ?? [])
      yield { key: keyOf(quantile), value };
  } else yield* bucketsOf(point, keysWithBound(`${name}_bucket`, labels, 'le'));
}

/** OTLP counts each bucket separately, whereas a Prometheus bucket includes all lower buckets. */
function* bucketsOf(point: DataPoint, keyOf: (bound: number) => string): Generator<PointSample> {
  const { explicitBounds = [], bucketCounts = [], count = 0n } = point;
  let total = 0n;
  for (const [i, bound] of explicitBounds.entries()) {
    const inBucket = bucketCounts[i];
    if (inBucket === undefined || bound === Infinity) break;
    total += inBucket;
    yield { key: keyOf(bound), value: Number(total) };
  }
  yield { key: keyOf(Infinity), value: Number(count) };
}

/** Returns a formatter of keys that differ only in `label`. The other labels are formatted once. */
function keysWithBound(name: string, labels: LabelMap, label: string): (bound: number) => string {
  const itemsWhere = (isWanted: (other: string) => boolean): string => {
    const wanted = Object.fromEntries([...labels].filter(([other]) => isWanted(other)));
    return formatSeriesKey(name, wanted).slice(name.length + 1, -1);
  };
  const [before, after] = [itemsWhere((other) => other < label), itemsWhere((other) => other > label)];
  return (bound) =>
    `${name}{${before && `${before},`}${label}="${formatBound(bound)}"${after && `,${after}`}}`;
}
