/** Encodes a native histogram as the JSON of the Prometheus HTTP API. */
import { formatSampleValue } from '@ringwatch/promql';
import { listBuckets, type Bucket, type Histogram } from '@ringwatch/promql/internal/histograms';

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
