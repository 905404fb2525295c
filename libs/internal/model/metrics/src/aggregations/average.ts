import { Sum } from '../sum.ts';
import type { Rollup } from '../summary/rollup.ts';
import type { Aggregation } from './aggregation.ts';

/** The arithmetic mean of a step's values. It is not weighted by time. */
export class Average implements Aggregation {
  readonly #sum = new Sum();
  #count = 0;

  add(value: number): void {
    this.#sum.add(value);
    this.#count++;
  }

  addAll(values: Float64Array, from: number, to: number): void {
    this.#sum.addAll(values, from, to);
    this.#count += to - from;
  }

  join(rollup: Rollup): void {
    this.#sum.add(rollup.sum, rollup.sumScale);
    this.#count += rollup.count;
  }

  take(): number {
    const average = this.#sum.mean(this.#count);
    this.#sum.clear();
    this.#count = 0;
    return average;
  }
}
