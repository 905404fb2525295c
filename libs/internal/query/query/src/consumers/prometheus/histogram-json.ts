/** Encodes a native histogram as the JSON of the Prometheus HTTP API. */
import { formatSampleValue } from '@ringwatch/promql';
import {
  listBuckets,
  type Bucket,
  type Buckets,
  type Histogram,
} from '@ringwatch/promql/internal/histograms';

const BUCKET_BYTES_MIN = '[0,"1","2","1"],'.length;
/** A bound that is no power of two has about 17 characters instead of one. */
const IRRATIONAL_BYTES_MIN = 14;

/** Returns a lower bound of the length of {@link formatHistogramSample}, at a small part of its cost. */
export function underestimateJson({ schema, positive, negative }: Histogram): number {
  const perOctave = 1 << Math.max(0, schema);
  const sizeOf = ({ indexes, counts }: Buckets): number => {
    let bytes = 0;
    for (let i = 0; i < counts.length; i++) {
      if (counts[i] === 0) continue;
      const index = indexes[i] as number;
      bytes += BUCKET_BYTES_MIN;
      if (index % perOctave !== 0) bytes += IRRATIONAL_BYTES_MIN;
      if ((index - 1) % perOctave !== 0) bytes += IRRATIONAL_BYTES_MIN;
    }
    return bytes;
  };
  return sizeOf(positive) + sizeOf(negative);
}

/** Returns the pair of the time and the histogram. `buckets` is absent if all buckets are empty. */
export function formatHistogramSample(timeMs: number, histogram: Histogram): string {
  const totals = `"count":${quoteValue(histogram.count)},"sum":${quoteValue(histogram.sum)}`;
  const buckets = listBuckets(histogram).map(formatBucket).join(',');
  return `[${timeMs / 1_000},{${totals}${buckets === '' ? '' : `,"buckets":[${buckets}]`}}]`;
}

function formatBucket(bucket: Bucket): string {
  const { lower, upper, count } = bucket;
  return `[${boundaryRuleOf(bucket)},${quoteValue(lower)},${quoteValue(upper)},${quoteValue(count)}]`;
}

/** The API's code for the bounds that a bucket includes. */
function boundaryRuleOf({ lowerInclusive, upperInclusive }: Bucket): number {
  if (lowerInclusive) return upperInclusive ? 3 : 1;
  return upperInclusive ? 0 : 2;
}

function quoteValue(value: number): string {
  return `"${formatSampleValue(value)}"`;
}
