/** Lowers the resolution of exponential buckets. */
import type { Buckets, Histogram } from './histogram.ts';

/** Returns the histogram at `schema`, which must not be above its own. It must have exponential buckets. */
export function reduceResolution(histogram: Histogram, schema: number): Histogram {
  if (schema === histogram.schema) return histogram;
  const factor = 2 ** (histogram.schema - schema);
  return {
    ...histogram,
    schema,
    positive: mergeNeighbours(histogram.positive, factor),
    negative: mergeNeighbours(histogram.negative, factor),
  };
}

function mergeNeighbours(buckets: Buckets, factor: number): Buckets {
  const indexes: number[] = [];
  const counts: number[] = [];
  for (let i = 0; i < buckets.indexes.length; i++) {
    const index = Math.floor(((buckets.indexes[i] as number) - 1) / factor) + 1;
    const count = buckets.counts[i] as number;
    if (index === indexes.at(-1)) (counts[counts.length - 1] as number) += count;
    else {
      indexes.push(index);
      counts.push(count);
    }
  }
  return { indexes, counts };
}
