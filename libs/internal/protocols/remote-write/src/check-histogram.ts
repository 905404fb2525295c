/** Validates a received histogram by the rules of Prometheus' receiver, and expands its spans and deltas. */
import {
  CUSTOM_SCHEMA,
  SCHEMA_MIN,
  type Buckets,
  type Histogram,
} from '@ringwatch/promql/internal/histograms';
import type { SentBuckets, SentHistogram } from './read-histogram.ts';

/** The specification reserves the schemas from 9 to this one, which a receiver reduces. */
const SENT_SCHEMA_MAX = 52;
const INDEX_MAX = 2 ** 31;

/** Returns the histogram, or the description of its first problem. */
export function checkHistogram(sent: SentHistogram): Histogram | string {
  const { schema, count, sum, zeroThreshold, zeroCount, isFloat } = sent;
  const isCustom = schema === CUSTOM_SCHEMA;
  const negative = expandBuckets(sent.negative, isFloat);
  if (typeof negative === 'string') return `on the negative side, ${negative}`;
  const positive = expandBuckets(sent.positive, isFloat);
  if (typeof positive === 'string') return `on the positive side, ${positive}`;
  const problem =
    (isCustom ? findCustomProblem(sent) : findExponentialProblem(sent)) ??
    findCountProblem(sent, zeroCount + sumCounts(negative) + sumCounts(positive));
  if (problem !== undefined) return problem;
  const customBounds = isCustom ? sent.customBounds : undefined;
  const resetHint = sent.isGauge ? 'gauge' : 'unknown';
  return { schema, count, sum, zeroThreshold, zeroCount, positive, negative, customBounds, resetHint };
}

function expandBuckets(sent: SentBuckets, isFloat: boolean): Buckets | string {
  const counts = isFloat ? sent.counts : accumulate(sent.deltas);
  const spanned = sent.spans.reduce((total, { length }) => total + length, 0);
  if (spanned !== counts.length) return `the spans have ${spanned} buckets, but ${counts.length} were sent`;
  const below = counts.find((count) => count < 0);
  if (below !== undefined) return `a bucket has the negative count ${below}`;
  const indexes: number[] = [];
  let next = 0;
  for (const [i, { offset, length }] of sent.spans.entries()) {
    if (i > 0 && offset < 0) return `span ${i + 1} has the negative offset ${offset}`;
    next += offset;
    if (next < -INDEX_MAX || next + length > INDEX_MAX) return `span ${i + 1} exceeds the indexes of 32 bits`;
    for (let left = length; left > 0; left--) indexes.push(next++);
  }
  return { indexes, counts };
}

function accumulate(deltas: readonly number[]): number[] {
  let count = 0;
  return deltas.map((delta) => {
    count += delta;
    return count;
  });
}

function sumCounts({ counts }: Buckets): number {
  let total = 0;
  for (let i = 0; i < counts.length; i++) total += counts[i] as number;
  return total;
}

function findExponentialProblem({ schema, customBounds }: SentHistogram): string | undefined {
  if (schema < SCHEMA_MIN || schema > SENT_SCHEMA_MAX)
    return `the schema ${schema} is neither ${CUSTOM_SCHEMA} nor from ${SCHEMA_MIN} to ${SENT_SCHEMA_MAX}`;
  return customBounds.length > 0 ? `custom bounds need the schema ${CUSTOM_SCHEMA}` : undefined;
}

function findCustomProblem(sent: SentHistogram): string | undefined {
  const { customBounds: bounds, positive, negative } = sent;
  if (sent.zeroCount !== 0 || sent.zeroThreshold !== 0) return 'custom bounds allow no zero bucket';
  if (negative.spans.length > 0) return 'custom bounds allow no negative side';
  const isAscending = bounds.every((bound, i) => bound < (bounds[i + 1] ?? Infinity));
  if (!isAscending) return 'the custom bounds must ascend strictly, and omit +Inf and NaN';
  const first = positive.spans[0]?.offset ?? 0;
  if (first < 0) return `span 1 has the negative offset ${first}`;
  const needed = positive.spans.reduce((total, { offset, length }) => total + offset + length, 0);
  if (needed <= bounds.length + 1) return undefined;
  return `the spans need ${needed} buckets, but the custom bounds define ${bounds.length + 1}`;
}

/** Rounding lets the buckets of a float histogram, or of a count beyond 2^53, differ from the count. */
function findCountProblem(sent: SentHistogram, inBuckets: number): string | undefined {
  const { count, zeroCount, sum } = sent;
  if (count < 0 || zeroCount < 0) return `the count ${count} or the zero count ${zeroCount} is negative`;
  if (sent.isFloat || count > Number.MAX_SAFE_INTEGER) return undefined;
  // An observation of NaN is counted, and is in no bucket.
  const matches = Number.isNaN(sum) ? inBuckets <= count : inBuckets === count;
  return matches ? undefined : `the buckets have ${inBuckets} observations, but the count is ${count}`;
}
