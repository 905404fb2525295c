/** Converts histograms to common bucket bounds, so that their buckets can be combined by index. */
import { exponentialBound } from './bounds.ts';
import { CUSTOM_SCHEMA, type Buckets, type Histogram } from './histogram.ts';
import { reduceResolution } from './resolution.ts';

/** Hot path: consecutive samples usually share their arrays. */
export function areListsEqual(a: ArrayLike<number> = [], b: ArrayLike<number> = []): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

/** Exponential and custom buckets cannot be combined. */
export function areCompatible(a: Histogram, b: Histogram): boolean {
  return (a.schema === CUSTOM_SCHEMA) === (b.schema === CUSTOM_SCHEMA);
}

/** Returns whether each index has the same bounds in both histograms. */
export function areAligned(a: Histogram, b: Histogram): boolean {
  if (a.schema !== b.schema || a.zeroThreshold !== b.zeroThreshold) return false;
  return a.schema !== CUSTOM_SCHEMA || areListsEqual(a.customBounds, b.customBounds);
}

/** Returns whether both histograms have custom buckets, and {@link align} would remove a bound. */
export function haveMismatchedBounds(a: Histogram, b: Histogram): boolean {
  return a.schema === CUSTOM_SCHEMA && b.schema === CUSTOM_SCHEMA && !areAligned(a, b);
}

/**
 * Returns two compatible histograms with the lower of their schemas and the wider of their zero buckets, or
 * with the custom bounds that both have.
 */
export function align(a: Histogram, b: Histogram): readonly [Histogram, Histogram] {
  if (areAligned(a, b)) return [a, b];
  if (a.schema === CUSTOM_SCHEMA) {
    const others = new Set(b.customBounds);
    const shared = (a.customBounds ?? []).filter((bound) => others.has(bound));
    return [keepBounds(a, shared), keepBounds(b, shared)];
  }
  let first = a;
  let second = b;
  while (first.zeroThreshold !== second.zeroThreshold) {
    if (first.zeroThreshold < second.zeroThreshold) first = widenZeroBucket(first, second.zeroThreshold);
    else if (second.zeroThreshold < first.zeroThreshold)
      second = widenZeroBucket(second, first.zeroThreshold);
    else break; // A threshold is NaN.
  }
  const schema = Math.min(a.schema, b.schema);
  return [reduceResolution(first, schema), reduceResolution(second, schema)];
}

/** A threshold inside a non-empty bucket moves outwards, to the end of that bucket. */
function widenZeroBucket(histogram: Histogram, threshold: number): Histogram {
  const { schema } = histogram;
  let { zeroCount } = histogram;
  let zeroThreshold = threshold;
  const absorb = ({ indexes, counts }: Buckets): Buckets => {
    let i = 0;
    for (; i < indexes.length && exponentialBound((indexes[i] as number) - 1, schema) < threshold; i++) {
      if (counts[i] === 0) continue;
      zeroCount += counts[i] as number;
      zeroThreshold = Math.max(zeroThreshold, exponentialBound(indexes[i] as number, schema));
    }
    return { indexes: Array.from(indexes).slice(i), counts: Array.from(counts).slice(i) };
  };
  const positive = absorb(histogram.positive);
  const negative = absorb(histogram.negative);
  return { ...histogram, zeroThreshold, zeroCount, positive, negative };
}

/** Merges custom buckets. `bounds` must be a subset of the histogram's bounds. */
function keepBounds(histogram: Histogram, bounds: readonly number[]): Histogram {
  const { positive, customBounds = [] } = histogram;
  const indexes: number[] = [];
  const counts: number[] = [];
  let index = 0;
  for (let i = 0; i < positive.indexes.length; i++) {
    const upper = customBounds[positive.indexes[i] as number] ?? Infinity;
    while (index < bounds.length && (bounds[index] as number) < upper) index++;
    if (indexes.at(-1) !== index) {
      indexes.push(index);
      counts.push(0);
    }
    (counts[counts.length - 1] as number) += positive.counts[i] as number;
  }
  return { ...histogram, positive: { indexes, counts }, customBounds: bounds };
}
