import type { Aggregation } from './aggregation.ts';

/** The arithmetic mean of a step's values. It is not weighted by time. */
export class Average implements Aggregation {
  #sum = 0;
  #count = 0;

  add(value: number): void {
    this.#sum += value;
    this.#count++;
  }

  join(stats: Float64Array, at: number): void {
    this.#sum += stats[at + 3] as number;
    this.#count += stats[at] as number;
  }

  take(): number {
    const average = this.#sum / this.#count;
    this.#sum = 0;
    this.#count = 0;
    return average;
  }
}
