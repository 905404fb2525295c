import type { Aggregation } from './aggregation.ts';

/** The newest value of a step. */
export class Last implements Aggregation {
  #last = Number.NaN;

  add(value: number): void {
    this.#last = value;
  }

  join(stats: Float64Array, at: number): void {
    this.#last = stats[at + 4] as number;
  }

  take(): number {
    const last = this.#last;
    this.#last = Number.NaN;
    return last;
  }
}
