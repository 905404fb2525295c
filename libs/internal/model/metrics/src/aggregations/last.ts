import type { Rollup } from '../summary/rollup.ts';
import type { Aggregation } from './aggregation.ts';

/** The newest value of a step. */
export class Last implements Aggregation {
  #last = Number.NaN;

  add(value: number): void {
    this.#last = value;
  }

  addAll(values: Float64Array, _from: number, to: number): void {
    this.#last = values[to - 1] as number;
  }

  join(rollup: Rollup): void {
    this.#last = rollup.last;
  }

  take(): number {
    const last = this.#last;
    this.#last = Number.NaN;
    return last;
  }
}
