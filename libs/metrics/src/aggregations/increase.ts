import { counterIncrease, counterLevel } from '../counter.ts';
import { increaseFrom } from '../summary/summary.ts';
import type { Aggregation } from './aggregation.ts';

/**
 * The increase of a counter since the last value of the previous step, corrected for counter resets. The very
 * first value has no baseline and contributes zero.
 */
export class Increase implements Aggregation {
  #level = Number.NaN;
  #counted = Number.NaN;

  add(value: number): void {
    const counted = Number.isNaN(this.#level) ? 0 : counterIncrease(this.#level, value);
    this.#counted = (Number.isNaN(this.#counted) ? 0 : this.#counted) + counted;
    this.#level = Number.isNaN(this.#level) ? value : counterLevel(this.#level, value);
  }

  join(stats: Float64Array, at: number): void {
    const first = stats[at + 1] as number;
    const { counted, level } = increaseFrom(Number.isNaN(this.#level) ? first : this.#level, stats, at);
    this.#counted = (Number.isNaN(this.#counted) ? 0 : this.#counted) + counted;
    this.#level = level;
  }

  take(): number {
    const counted = this.#counted;
    this.#counted = Number.NaN;
    return counted;
  }
}
