/** Accumulates the samples and rollups of one range, in time order, and computes a function of them. */
import { Sum } from '@ringwatch/metrics/internal';
import type { Series } from '@ringwatch/promql';
import { extrapolate, firstAbove, isCounterReset } from '@ringwatch/promql/internal';
import type { Rollup } from '@ringwatch/samples/internal';
import type { RollupUse } from '../../model/rollup-request.ts';

export class RangeTotals {
  count = 0;
  lastMs = Number.NaN;
  /** The samples and rollups that were visited. */
  work = 0;
  #firstMs = Number.NaN;
  #first = Number.NaN;
  #last = Number.NaN;
  #extreme = Number.NaN;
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
    this.#losses = use === 'rate' || use === 'increase' ? [] : undefined;
    this.#sign = use === 'max_over_time' ? 1 : use === 'min_over_time' ? -1 : 0;
  }

  /** Adds the samples `from` to `to - 1`. @param resets the result of `findResets`. */
  addSamples({ timestamps, values }: Series, resets: readonly number[], from: number, to: number): void {
    if (from >= to) return;
    this.#open(timestamps[from] as number, values[from] as number);
    for (let i = firstAbove(resets, from); i < resets.length && (resets[i] as number) < to; i++)
      this.#addLoss(values[(resets[i] as number) - 1] as number);
    if (this.#sum !== undefined || this.#sign !== 0) {
      for (let i = from; i < to; i++) this.#addValue(values[i] as number, values[i] as number);
      this.work += to - from;
    }
    this.#close(timestamps[to - 1] as number, values[to - 1] as number, to - from);
  }

  /**
   * Adds the part of a rollup that lies in the range. If the range cuts it, its samples count as evenly
   * spaced, with its mean, its extremes and a constant rate.
   */
  addRollup(rollup: Rollup): void {
    const { firstMs, lastMs, count, first, last, loss } = rollup;
    const intervals = Math.max(1, count - 1);
    const from = samplesUntil(rollup, this.endMs - this.rangeMs);
    const to = samplesUntil(rollup, this.endMs);
    if (from >= to) return;
    const intervalMs = (lastMs - firstMs) / intervals;
    const slope = this.#losses === undefined ? undefined : (last - first + loss) / intervals;
    if (from === 0) this.#open(firstMs, first);
    else this.#open(firstMs + from * intervalMs, slope === undefined ? last : first + from * slope);
    this.#addValue(this.#sign > 0 ? rollup.max : rollup.min, rollup.sum * ((to - from) / count));
    if (to < count)
      return this.#close(firstMs + (to - 1) * intervalMs, first + (to - 1) * (slope ?? 0), to - from);
    if (loss !== 0) this.#addLoss(loss);
    this.#close(lastMs, last, to - from);
  }

  /** Undefined if the range has too few samples. */
  result(): number | undefined {
    const { use, count } = this;
    if (count === 0) return undefined;
    if (this.#losses !== undefined) return count < 2 ? undefined : this.#increase(this.#losses);
    if (this.#sum !== undefined) return use === 'avg_over_time' ? this.#sum.value / count : this.#sum.value;
    if (this.#sign !== 0) return this.#extreme;
    if (use === 'count_over_time') return count;
    if (use === 'present_over_time') return 1;
    return use === 'first_over_time' ? this.#first : this.#last;
  }

  #increase(losses: readonly number[]): number {
    const { count, lastMs } = this;
    const change = losses.reduce((sum, loss) => sum + loss, this.#last - this.#first);
    const sampled = { first: this.#first, firstMs: this.#firstMs, lastMs, count, change };
    return extrapolate(sampled, this, true, this.use === 'rate' ? this.rangeMs / 1_000 : 1);
  }

  #open(timeMs: number, value: number): void {
    if (isCounterReset(this.#last, value)) this.#addLoss(this.#last);
    if (this.count > 0) return;
    this.#firstMs = timeMs;
    this.#first = value;
  }

  #addLoss(loss: number): void {
    this.#losses?.push(loss);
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

/** The number of a rollup's samples up to and including `timeMs`. */
function samplesUntil({ firstMs, lastMs, count }: Rollup, timeMs: number): number {
  if (timeMs < firstMs) return 0;
  if (timeMs >= lastMs) return count;
  return 1 + Math.floor(((timeMs - firstMs) * (count - 1)) / (lastMs - firstMs));
}
