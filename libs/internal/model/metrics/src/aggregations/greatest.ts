import type { Aggregation } from './aggregation.ts';

export class Greatest implements Aggregation {
  #greatest = Number.NaN;

  add(value: number): void {
    if (!(this.#greatest >= value)) this.#greatest = value;
  }

  join(stats: Float64Array, at: number): void {
    this.add(stats[at + 2] as number);
  }

  take(): number {
    const greatest = this.#greatest;
    this.#greatest = Number.NaN;
    return greatest;
  }
}
