import type { Aggregation } from './aggregation.ts';

export class Least implements Aggregation {
  #least = Number.NaN;

  add(value: number): void {
    if (!(this.#least <= value)) this.#least = value;
  }

  join(stats: Float64Array, at: number): void {
    this.add(stats[at + 1] as number);
  }

  take(): number {
    const least = this.#least;
    this.#least = Number.NaN;
    return least;
  }
}
