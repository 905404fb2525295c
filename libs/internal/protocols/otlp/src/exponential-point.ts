/** Converts the data point of an exponential histogram to a native histogram. */
import { NO_BUCKETS, SCHEMA_MIN, type Buckets, type Histogram } from '@ringwatch/promql/internal/histograms';
import type { DataPoint, ExponentialBuckets } from './messages.ts';

/** The default of OpenTelemetry's specification of Prometheus compatibility. */
const DEFAULT_ZERO_THRESHOLD = 1e-128;
/** Indexes have 33 bits, so any higher scale is reduced to the same buckets as this one. */
const SCALE_MAX = 64;
/** The binary exponents of a double, with a margin for the bucket of infinity and for rounding. */
const EXPONENTS = { min: -1_075, max: 1_025 };

/** Returns the problem of an invalid point, with its remedy. */
export function findExponentialProblem(point: DataPoint): string | undefined {
  const { scale = 0, count = 0n, zeroCount = 0n, zeroThreshold = 0, sum, positive, negative } = point;
  if (!(zeroThreshold >= 0 && zeroThreshold < Infinity))
    return `a data point has the zero threshold ${zeroThreshold}; send a finite number of at least 0`;
  const inBuckets = sumCounts(positive) + sumCounts(negative);
  const total = inBuckets + zeroCount;
  // An observation of NaN is in no bucket, and makes the sum NaN.
  if (Number.isNaN(sum) ? count < total : count !== total)
    return `a data point has the count ${count}, but its buckets hold ${total}; correct the sender`;
  if (inBuckets === 0n) return undefined;
  if (scale < SCHEMA_MIN)
    return `a data point has the scale ${scale}; the minimum is ${SCHEMA_MIN}; allow the sender more buckets`;
  const index = findImpossibleIndex(positive, scale) ?? findImpossibleIndex(negative, scale);
  if (index === undefined) return undefined;
  return `the bucket ${index} at scale ${scale} is beyond the range of a double; correct the sender's offset`;
}

/**
 * @param point a valid point.
 * @param emptySchema the schema of a point without buckets. SDKs give such a point the scale 0, which would
 *   lower the resolution of every range that has it, and make the next point look like a reset.
 */
export function toHistogram(point: DataPoint, isDelta: boolean, emptySchema: number): Histogram {
  const positive = toBuckets(point.positive);
  const negative = toBuckets(point.negative);
  const isEmpty = positive.indexes.length === 0 && negative.indexes.length === 0;
  return {
    schema: isEmpty ? emptySchema : Math.min(point.scale ?? 0, SCALE_MAX),
    count: Number(point.count ?? 0),
    sum: point.sum ?? 0,
    zeroThreshold: point.zeroThreshold || DEFAULT_ZERO_THRESHOLD,
    zeroCount: Number(point.zeroCount ?? 0),
    positive,
    negative,
    // A delta that is lower than the previous one is not a reset.
    resetHint: isDelta ? 'gauge' : 'unknown',
  };
}

/** It does not depend on a data point, so every export of a series gives the same sample. */
export function createZeroHistogram(schema: number): Histogram {
  const totals = { count: 0, sum: 0, zeroThreshold: 0, zeroCount: 0 };
  return { schema, ...totals, positive: NO_BUCKETS, negative: NO_BUCKETS, resetHint: 'unknown' };
}

/** OTLP numbers a bucket by its lower bound, and Prometheus by its upper bound. */
function toBuckets({ offset = 0, bucketCounts = [] }: ExponentialBuckets = {}): Buckets {
  const indexes: number[] = [];
  const counts: number[] = [];
  for (let i = 0; i < bucketCounts.length; i++) {
    if (bucketCounts[i] === 0n) continue;
    indexes.push(offset + i + 1);
    counts.push(Number(bucketCounts[i]));
  }
  return { indexes, counts };
}

function sumCounts({ bucketCounts = [] }: ExponentialBuckets = {}): bigint {
  return bucketCounts.reduce((sum, count) => sum + count, 0n);
}

/** Returns the index of a non-empty bucket that no double can fall into. */
function findImpossibleIndex(buckets: ExponentialBuckets | undefined, scale: number): number | undefined {
  const { offset = 0, bucketCounts = [] } = buckets ?? {};
  const lowest = Math.floor(EXPONENTS.min * 2 ** scale);
  const end = EXPONENTS.max * 2 ** scale;
  const at = bucketCounts.findIndex((count, i) => count !== 0n && (offset + i < lowest || offset + i >= end));
  return at < 0 ? undefined : offset + at;
}
