/** The bounds of a histogram's buckets. */
import { CUSTOM_SCHEMA, type Histogram } from './histogram.ts';

export interface Bucket {
  readonly lower: number;
  readonly upper: number;
  readonly lowerInclusive: boolean;
  readonly upperInclusive: boolean;
  readonly count: number;
}

/**
 * The growth from one bound to the next, for the schemas 1 to 8. Prometheus' bounds are products of these
 * factors, and may differ in the last digit from the nearest float to the exact bound.
 */
const GROWTH_FACTORS = [
  1.414213562373095, 1.189207115002721, 1.0905077326652577, 1.0442737824274138, 1.0218971486541166,
  1.0108892860517005, 1.0054299011128027, 1.0027112750502025,
];
/** The bounds in [1, 2), by schema. */
const MANTISSAS = listMantissas();
const OVERFLOW_EXPONENT = 1_024;

function listMantissas(): readonly (readonly number[])[] {
  let mantissas = [1];
  const bySchema = [mantissas];
  for (const factor of GROWTH_FACTORS) {
    mantissas = mantissas.flatMap((mantissa) => [mantissa, mantissa * factor]);
    bySchema.push(mantissas);
  }
  return bySchema;
}

/** Returns the upper bound of a positive exponential bucket. */
export function exponentialBound(index: number, schema: number): number {
  const exponent = schema < 0 ? index * 2 ** -schema : index >> schema;
  const mantissa = MANTISSAS[schema]?.[index & (2 ** schema - 1)] ?? 1;
  // The last finite bucket ends at the largest float, and the next bucket counts infinite observations.
  if (exponent === OVERFLOW_EXPONENT && mantissa === 1) return Number.MAX_VALUE;
  return mantissa * 2 ** exponent;
}

/** Returns the non-empty buckets in ascending order, with the bounds that Prometheus' API prints. */
export function listBuckets(histogram: Histogram): Bucket[] {
  if (histogram.schema === CUSTOM_SCHEMA) return listCustomBuckets(histogram);
  const { zeroThreshold, zeroCount } = histogram;
  const buckets = listSide(histogram, 'negative').reverse();
  if (zeroCount !== 0)
    buckets.push({
      lower: -zeroThreshold,
      upper: zeroThreshold,
      lowerInclusive: true,
      upperInclusive: true,
      count: zeroCount,
    });
  return buckets.concat(listSide(histogram, 'positive'));
}

/** The buckets are ordered by their distance from zero. The zero bucket shortens a bucket that it overlaps. */
function listSide(histogram: Histogram, side: 'positive' | 'negative'): Bucket[] {
  const { schema, zeroThreshold } = histogram;
  const { indexes, counts } = histogram[side];
  const buckets: Bucket[] = [];
  for (let i = 0; i < indexes.length; i++) {
    const count = counts[i] as number;
    if (count === 0) continue;
    const index = indexes[i] as number;
    const inner = Math.max(exponentialBound(index - 1, schema), zeroThreshold);
    const outer = exponentialBound(index, schema);
    if (side === 'positive')
      buckets.push({ lower: inner, upper: outer, lowerInclusive: false, upperInclusive: true, count });
    else buckets.push({ lower: -outer, upper: -inner, lowerInclusive: true, upperInclusive: false, count });
  }
  return buckets;
}

function listCustomBuckets({ positive: { indexes, counts }, customBounds = [] }: Histogram): Bucket[] {
  const buckets: Bucket[] = [];
  for (let i = 0; i < indexes.length; i++) {
    const count = counts[i] as number;
    if (count === 0) continue;
    const index = indexes[i] as number;
    const lower = customBounds[index - 1] ?? -Infinity;
    const upper = customBounds[index] ?? Infinity;
    buckets.push({ lower, upper, lowerInclusive: index === 0, upperInclusive: true, count });
  }
  return buckets;
}
