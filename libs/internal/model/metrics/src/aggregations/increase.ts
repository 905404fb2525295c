import { increaseBetween } from '../counter.ts';
import { increaseOf } from '../summary/counter-stats.ts';
import type { Aggregation } from './aggregation.ts';

/**
 * The increase of a counter since the last value of the previous step, corrected for counter resets. The very
 * first value has no baseline and contributes zero.
 */
export class Increase implements Aggregation {
  #last = Number.NaN;
  #counted = Number.NaN;

  add(value: number): void {
    const counted = Number.isNaN(this.#last) ? 0 : increaseBetween(this.#last, value);
    this.#counted = (Number.isNaN(this.#counted) ? 0 : this.#counted) + counted;
    this.#last = value;
  }

  join(stats: Float64Array, at: number): void {
    this.add(stats[at + 1] as number);
    this.#counted += increaseOf(stats, at);
    this.#last = stats[at + 4] as number;
  }

  take(): number {
    const counted = this.#counted;
    this.#counted = Number.NaN;
    return counted;
  }
}
