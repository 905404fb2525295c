/** The operators `</` and `>/`, which keep a histogram's observations below or above a limit. */
import { readBucket } from './bounds.ts';
import { middleOf, readZeroInterval, shareBelow, type Interval } from './estimates.ts';
import { CUSTOM_SCHEMA, type Buckets, type Histogram } from './histogram.ts';

type Side = 'below' | 'above';

/** The remaining observations of a bucket, and their assumed value. */
interface Remainder {
  readonly count: number;
  readonly value: number;
}

const NOTHING: Remainder = { count: 0, value: 0 };

/** If any observation is removed, the sum is estimated from the remaining buckets. */
export function trimHistogram(histogram: Histogram, keeps: Side, limit: number): Histogram {
  const isLinear = histogram.schema === CUSTOM_SCHEMA;
  let count = 0;
  let sum = 0;
  let isChanged = false;
  const trim = (interval: Interval): number => {
    if (interval.count === 0) return 0;
    const remainder = trimInterval(interval, keeps, limit);
    count += remainder.count;
    sum += remainder.count * remainder.value;
    isChanged ||= remainder.count !== interval.count;
    return remainder.count;
  };
  const trimSide = (side: 'positive' | 'negative'): Buckets => {
    const { indexes } = histogram[side];
    const counts = Array.from(indexes, (_, i) => trim({ ...readBucket(histogram, side, i), isLinear }));
    return { indexes, counts };
  };
  const positive = trimSide('positive');
  const negative = trimSide('negative');
  const zeroCount = trim(readZeroInterval(histogram));
  return isChanged ? { ...histogram, count, sum, zeroCount, positive, negative } : histogram;
}

function trimInterval(interval: Interval, keeps: Side, limit: number): Remainder {
  const { lower, upper, count } = interval;
  const isKept = keeps === 'below' ? upper <= limit : lower >= limit;
  if (isKept) return { count, value: assumedValue(interval) };
  if (!(lower < limit && limit < upper)) return NOTHING;
  if (upper === Infinity) return keeps === 'above' && lower > -Infinity ? { count, value: limit } : NOTHING;
  if (lower === -Infinity) {
    if (upper <= 0) return keeps === 'below' ? { count, value: limit } : NOTHING;
    // Prometheus removes this bucket for a negative limit, whichever side it keeps.
    return limit < 0 ? NOTHING : trimInterval({ ...interval, lower: 0 }, keeps, limit);
  }
  const share = shareBelow(interval, limit);
  return keeps === 'below'
    ? { count: count * share, value: middleOf({ ...interval, upper: limit }) }
    : { count: count * (1 - share), value: middleOf({ ...interval, lower: limit }) };
}

function assumedValue(interval: Interval): number {
  const { lower, upper } = interval;
  if (upper === Infinity) return lower === -Infinity ? 0 : lower;
  if (lower === -Infinity) return upper > 0 ? upper / 2 : upper;
  return middleOf(interval);
}
