/** The running sum or mean of histograms, with compensated summation in every bucket. */
import { OVERFLOW_SCALE, roundingError } from '../functions/statistics.ts';
import { align, areAligned, areCompatible, haveMismatchedBounds } from './alignment.ts';
import { divideHistogram, mergeHints, scaleHistogram, spreadCounts, uniteIndexes } from './arithmetic.ts';
import { NO_BUCKETS, type Buckets, type Histogram } from './histogram.ts';

/** The estimated size of a sum without its buckets, and of each bucket. */
const SUM_BYTES = 600;
const BUCKET_BYTES = 16;

export class HistogramSum {
  /** The input has both exponential and custom buckets, so it has no sum. */
  isIncompatible = false;
  /** The input has different custom bounds, of which the sum keeps the shared ones. */
  hasMismatchedBounds = false;
  #hasReset = false;
  #hasNonReset = false;
  #size = 0;
  /** A mean's sums are multiplied by this, so that they stay finite. */
  #scale = 1;
  /** Only its schema, zero threshold and custom bounds count. */
  #layout: Histogram;
  #resetHint: Histogram['resetHint'];
  readonly #count = new Total();
  readonly #sum = new Total();
  #zeroCount = new Total();
  #positive = new BucketTotals();
  #negative = new BucketTotals();

  constructor(
    private readonly operator: 'sum' | 'avg',
    first: Histogram,
  ) {
    this.#layout = { ...first, positive: NO_BUCKETS, negative: NO_BUCKETS };
    this.#resetHint = first.resetHint;
    this.add(first);
  }

  get bytes(): number {
    return SUM_BYTES + BUCKET_BYTES * (this.#positive.size + this.#negative.size);
  }

  /** One input follows a counter reset, and another is known not to. */
  get hasConflictingHints(): boolean {
    return this.#hasReset && this.#hasNonReset;
  }

  /** Hot path. */
  add(histogram: Histogram): void {
    this.isIncompatible ||= !areCompatible(this.#layout, histogram);
    if (this.isIncompatible) return;
    this.#size++;
    this.#hasReset ||= histogram.resetHint === 'reset';
    this.#hasNonReset ||= histogram.resetHint === 'not_reset';
    this.#resetHint = mergeHints(this.#resetHint, histogram.resetHint);
    if (this.operator === 'avg' && this.#scale === 1 && this.#overflowsWith(histogram)) this.#scaleDown();
    const scaled = this.#scale === 1 ? histogram : scaleHistogram(histogram, this.#scale);
    const aligned = areAligned(this.#layout, scaled) ? scaled : this.#alignWith(scaled);
    this.#count.add(aligned.count);
    this.#sum.add(aligned.sum);
    this.#zeroCount.add(aligned.zeroCount);
    this.#positive.add(aligned.positive);
    this.#negative.add(aligned.negative);
  }

  /** Returns undefined if the input is incompatible. */
  finish(): Histogram | undefined {
    if (this.isIncompatible) return undefined;
    const total = this.#read();
    return this.operator === 'sum' ? total : divideHistogram(total, this.#size * this.#scale);
  }

  #read(): Histogram {
    const { schema, zeroThreshold, customBounds } = this.#layout;
    return {
      schema,
      count: this.#count.read(),
      sum: this.#sum.read(),
      zeroThreshold,
      zeroCount: this.#zeroCount.read(),
      positive: this.#positive.read(),
      negative: this.#negative.read(),
      customBounds,
      resetHint: this.#resetHint,
    };
  }

  #overflowsWith({ count, sum }: Histogram): boolean {
    return Math.abs(this.#count.read() + count) === Infinity || Math.abs(this.#sum.read() + sum) === Infinity;
  }

  #scaleDown(): void {
    this.#scale = OVERFLOW_SCALE;
    this.#replaceBuckets(scaleHistogram(this.#read(), OVERFLOW_SCALE));
    this.#count.scale(OVERFLOW_SCALE);
    this.#sum.scale(OVERFLOW_SCALE);
  }

  /** Converts the sum and the histogram to common bounds. @returns the converted histogram. */
  #alignWith(histogram: Histogram): Histogram {
    this.hasMismatchedBounds ||= haveMismatchedBounds(this.#layout, histogram);
    const [total, aligned] = align(this.#read(), histogram);
    if (!areAligned(this.#layout, total)) this.#replaceBuckets(total);
    return aligned;
  }

  #replaceBuckets(total: Histogram): void {
    this.#layout = { ...total, positive: NO_BUCKETS, negative: NO_BUCKETS };
    this.#zeroCount = new Total();
    this.#positive = new BucketTotals();
    this.#negative = new BucketTotals();
    this.#zeroCount.add(total.zeroCount);
    this.#positive.add(total.positive);
    this.#negative.add(total.negative);
  }
}

class Total {
  #sum = 0;
  #error = 0;

  add(value: number): void {
    const total = this.#sum + value;
    this.#error += roundingError(this.#sum, value, total);
    this.#sum = total;
  }

  scale(factor: number): void {
    this.#sum *= factor;
    this.#error *= factor;
  }

  read(): number {
    return this.#sum + this.#error;
  }
}

class BucketTotals {
  #indexes = NO_BUCKETS.indexes;
  #sums: number[] = [];
  #errors: number[] = [];

  get size(): number {
    return this.#sums.length;
  }

  /** Hot path. */
  add({ indexes, counts }: Buckets): void {
    for (let next = 0; next < indexes.length;) {
      next = this.#addKnown(indexes, counts, next);
      if (next < indexes.length) this.#extend(indexes);
    }
  }

  read(): Buckets {
    if (this.size === 0) return NO_BUCKETS;
    return { indexes: this.#indexes, counts: this.#sums.map((sum, i) => sum + (this.#errors[i] as number)) };
  }

  /** Adds the buckets from the position `from`. @returns the position of the first one that has no total. */
  #addKnown(indexes: ArrayLike<number>, counts: ArrayLike<number>, from: number): number {
    const own = this.#indexes;
    const sums = this.#sums;
    const errors = this.#errors;
    for (let i = from, at = 0; i < indexes.length; i++, at++) {
      const index = indexes[i] as number;
      while (at < own.length && (own[at] as number) < index) at++;
      if (at === own.length || own[at] !== index) return i;
      const sum = sums[at] as number;
      const count = counts[i] as number;
      sums[at] = sum + count;
      (errors[at] as number) += roundingError(sum, count, sum + count);
    }
    return indexes.length;
  }

  #extend(added: ArrayLike<number>): void {
    const indexes = this.#indexes;
    this.#indexes = uniteIndexes(added, indexes);
    this.#sums = spreadCounts({ indexes, counts: this.#sums }, this.#indexes);
    this.#errors = spreadCounts({ indexes, counts: this.#errors }, this.#indexes);
  }
}
