/** Accumulates the samples and rollups of one range, in time order, and computes a function of them. */
import { Sum } from '@ringwatch/metrics';
import type { Series } from '@ringwatch/promql';
import { extrapolate, firstAbove, isCounterReset } from '@ringwatch/promql/internal';
import { MANY_FALLS, type Rollup } from '@ringwatch/samples';
import { isForCounters, type RollupUse } from '../../model/rollup-request.ts';

export class RangeTotals {
  count = 0;
  lastMs = Number.NaN;
  /** The samples and rollups that were visited. */
  work = 0;
  /** True if a rollup has more falls than it counts. */
  hasUncountedFalls = false;
  #firstMs = Number.NaN;
  #first = Number.NaN;
  #last = Number.NaN;
  #extreme = Number.NaN;
  #falls = 0;
  /** The increase per second between the last two samples. */
  #lastRate = Number.NaN;
  readonly #sum: Sum | undefined;
  /** The value before each reset. They are added in PromQL's order, so that the result has the same bits. */
  readonly #losses: number[] | undefined;
  /** 1 for a maximum, -1 for a minimum, and otherwise 0. */
  readonly #sign: number;

  /** The range is (endMs - rangeMs, endMs]. */
  constructor(
    private readonly use: RollupUse,
    readonly endMs: number,
    readonly rangeMs: number,
  ) {
    this.#sum = use === 'sum_over_time' || use === 'avg_over_time' ? new Sum() : undefined;
    this.#losses = isForCounters(use) ? [] : undefined;
    this.#sign = use === 'max_over_time' ? 1 : use === 'min_over_time' ? -1 : 0;
  }

  /** Adds the samples `from` to `to - 1`. @param resets the result of `findResets`. */
  addSamples(
    { timestamps, values, counts }: Series,
    resets: readonly number[],
    from: number,
    to: number,
  ): void {
    if (from >= to) return;
    this.#open(timestamps[from] as number, values[from] as number);
    for (let i = firstAbove(resets, from); i < resets.length && (resets[i] as number) < to; i++)
      this.#addFall(values[(resets[i] as number) - 1] as number);
    if (this.use === 'irate' && to - from > 1) {
      const elapsedMs = (timestamps[to - 1] as number) - (timestamps[to - 2] as number);
      this.#lastRate = rateBetween(values[to - 2] as number, values[to - 1] as number, elapsedMs);
    }
    if (this.#sum !== undefined || this.#sign !== 0) {
      for (let i = from; i < to; i++) this.#addValue(values[i] as number, values[i] as number);
      this.work += to - from;
    }
    const count = counts === undefined ? to - from : (counts[to - 1] as number) - (counts[from - 1] ?? 0);
    this.#close(timestamps[to - 1] as number, values[to - 1] as number, count);
  }

  /**
   * Adds the part of a rollup that lies in the range. If the range cuts it, its samples count as evenly
   * spaced, with its mean, its extremes and a constant rate. Its falls count at its end.
   */
  addRollup(rollup: Rollup): void {
    const { firstMs, lastMs, count, first, last, falls } = rollup;
    const loss = this.#losses === undefined ? 0 : rollup.loss;
    const intervals = Math.max(1, count - 1);
    const from = samplesUntil(rollup, this.endMs - this.rangeMs);
    const to = samplesUntil(rollup, this.endMs);
    if (from >= to) return;
    const intervalMs = (lastMs - firstMs) / intervals;
    const hasSlope = this.#losses !== undefined || this.use === 'delta';
    const slope = hasSlope ? (last - first + loss) / intervals : undefined;
    if (from === 0) this.#open(firstMs, first);
    else this.#open(firstMs + from * intervalMs, slope === undefined ? last : first + from * slope);
    this.#addValue(this.#sign > 0 ? rollup.max : rollup.min, rollup.sum * ((to - from) / count));
    if (to - from > 1) this.#lastRate = ((slope ?? 0) / intervalMs) * 1_000;
    this.hasUncountedFalls ||= falls >= MANY_FALLS;
    if (to < count)
      return this.#close(firstMs + (to - 1) * intervalMs, first + (to - 1) * (slope ?? 0), to - from);
    if (loss !== 0) this.#losses?.push(loss);
    this.#falls += falls;
    this.#close(lastMs, last, to - from);
  }

  /** Undefined if the range has too few samples. */
  result(): number | undefined {
    const { use, count } = this;
    if (count === 0) return undefined;
    if (this.#losses !== undefined || use === 'delta') return count < 2 ? undefined : this.#change();
    if (use === 'resets') return this.hasUncountedFalls ? undefined : this.#falls;
    if (this.#sum !== undefined) return use === 'avg_over_time' ? this.#sum.value / count : this.#sum.value;
    if (this.#sign !== 0) return this.#extreme;
    if (use === 'count_over_time') return count;
    if (use === 'present_over_time') return 1;
    return use === 'first_over_time' ? this.#first : this.#last;
  }

  #change(): number {
    const { use, count, lastMs } = this;
    if (use === 'irate') return this.#lastRate;
    const change = (this.#losses ?? []).reduce((sum, loss) => sum + loss, this.#last - this.#first);
    const sampled = { first: this.#first, firstMs: this.#firstMs, lastMs, count, change };
    return extrapolate(sampled, this, use !== 'delta', use === 'rate' ? this.rangeMs / 1_000 : 1);
  }

  #open(timeMs: number, value: number): void {
    if (isCounterReset(this.#last, value)) this.#addFall(this.#last);
    this.#lastRate = rateBetween(this.#last, value, timeMs - this.lastMs);
    if (this.count > 0) return;
    this.#firstMs = timeMs;
    this.#first = value;
  }

  #addFall(loss: number): void {
    this.#losses?.push(loss);
    this.#falls++;
    this.work++;
  }

  #addValue(extreme: number, sum: number): void {
    if (extreme * this.#sign > this.#extreme * this.#sign || Number.isNaN(this.#extreme))
      this.#extreme = extreme;
    this.#sum?.add(sum);
  }

  #close(timeMs: number, value: number, count: number): void {
    this.lastMs = timeMs;
    this.#last = value;
    this.count += count;
    this.work++;
  }
}

function rateBetween(previous: number, value: number, elapsedMs: number): number {
  return (isCounterReset(previous, value) ? value : value - previous) / (elapsedMs / 1_000);
}

/** The number of a rollup's samples up to and including `timeMs`. */
function samplesUntil({ firstMs, lastMs, count }: Rollup, timeMs: number): number {
  if (timeMs < firstMs) return 0;
  if (timeMs >= lastMs) return count;
  return 1 + Math.floor(((timeMs - firstMs) * (count - 1)) / (lastMs - firstMs));
}
