/** Combines the values of several series into one value. */
import { combineSeries, type Combiner } from '@ringwatch/metrics';
import { Sum } from '@ringwatch/metrics/internal';

export class ValueSet {
  count = 0;
  readonly #sum = new Sum();
  #least = Infinity;
  #greatest = -Infinity;

  add(value: number): void {
    this.count++;
    this.#sum.add(value);
    this.#least = Math.min(this.#least, value);
    this.#greatest = Math.max(this.#greatest, value);
  }

  combine(combiner: Combiner): number {
    const { value: sum, parts: sumParts } = this.#sum;
    const total = { series: this.count, sum, sumParts, least: this.#least, greatest: this.#greatest };
    return combineSeries(total, combiner);
  }
}
