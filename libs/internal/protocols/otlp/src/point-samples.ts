/** Expands a data point into the samples of the equivalent Prometheus series. */
import { formatSeriesKey } from '@ringwatch/metrics';
import { formatBound, type LabelMap } from './attributes.ts';
import type { DataKind, DataPoint } from './messages.ts';

export interface PointSample {
  readonly key: string;
  readonly value: number;
}

/** The absent fields of a histogram or summary default to 0, but a gauge or sum must have a value. */
export function hasValue(kind: DataKind, { asDouble, asInt }: DataPoint): boolean {
  return (kind !== 'gauge' && kind !== 'sum') || (asDouble ?? asInt) !== undefined;
}

/** `name` must be a metric name that needs no quotes. */
export function* samplesOf(
  name: string,
  labels: LabelMap,
  kind: DataKind,
  point: DataPoint,
): Generator<PointSample> {
  const { asDouble = Number.NaN, asInt, sum } = point;
  const key = formatSeriesKey(name, Object.fromEntries(labels));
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
