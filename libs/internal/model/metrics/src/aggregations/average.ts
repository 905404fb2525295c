import { Sum } from '../sum.ts';
import { addGaugeSum } from '../summary/gauge-stats.ts';
import type { Aggregation } from './aggregation.ts';

/** The arithmetic mean of a step's values. It is not weighted by time. */
export class Average implements Aggregation {
  readonly #sum = new Sum();
  #count = 0;

  add(value: number): void {
    this.#sum.add(value);
    this.#count++;
  }

  join(stats: Float64Array, at: number): void {
    this.#count += addGaugeSum(this.#sum, stats, at);
  }

  take(): number {
    const average = this.#sum.mean(this.#count);
    this.#sum.clear();
    this.#count = 0;
    return average;
  }
}
