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
  const mantissa = MANTISSAS[schema]?.[index & ((1 << schema) - 1)] ?? 1;
  // The last finite bucket ends at the largest float, and the next bucket counts infinite observations.
  if (exponent === OVERFLOW_EXPONENT && mantissa === 1) return Number.MAX_VALUE;
  return mantissa * 2 ** exponent;
}

/** Returns the non-empty buckets in ascending order, with the bounds that Prometheus' API prints. */
export function listBuckets(histogram: Histogram): Bucket[] {
  const buckets: Bucket[] = [];
  const { positive, negative } = histogram;
  for (let i = negative.counts.length - 1; i >= 0; i--)
    if (negative.counts[i] !== 0) buckets.push(readBucket(histogram, 'negative', i));
  if (histogram.zeroCount !== 0) buckets.push(readZeroBucket(histogram));
  for (let i = 0; i < positive.counts.length; i++)
    if (positive.counts[i] !== 0) buckets.push(readBucket(histogram, 'positive', i));
  return buckets;
}

/** Returns the bucket at a position in one side's arrays. The zero bucket shortens an overlapping one. */
export function readBucket(histogram: Histogram, side: 'positive' | 'negative', position: number): Bucket {
  const { schema, zeroThreshold, customBounds } = histogram;
  const index = histogram[side].indexes[position] as number;
  const count = histogram[side].counts[position] as number;
  if (schema === CUSTOM_SCHEMA) {
    const lower = customBounds?.[index - 1] ?? -Infinity;
    const upper = customBounds?.[index] ?? Infinity;
    return { lower, upper, lowerInclusive: index === 0, upperInclusive: true, count };
  }
  const inner = Math.max(exponentialBound(index - 1, schema), zeroThreshold);
  const outer = exponentialBound(index, schema);
  return side === 'positive'
    ? { lower: inner, upper: outer, lowerInclusive: false, upperInclusive: true, count }
    : { lower: -outer, upper: -inner, lowerInclusive: true, upperInclusive: false, count };
}

export function readZeroBucket({ zeroThreshold: upper, zeroCount: count }: Histogram): Bucket {
  return { lower: -upper, upper, lowerInclusive: true, upperInclusive: true, count };
}
