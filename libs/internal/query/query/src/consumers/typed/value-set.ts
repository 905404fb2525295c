/** Combines the values of several series into one value, which does not depend on their order. */
import { Sum, type Combiner } from '@ringwatch/metrics';
import { ExactSum } from './exact-sum.ts';

/** Larger values are summed apart and scaled down, so that neither sum can overflow. */
const HUGE = 2 ** 900;
const HUGE_SCALE = 2 ** -64;

export class ValueSet {
  count = 0;
  readonly #sum = new ExactSum();
  #huge: ExactSum | undefined;
  /** The sum of the values that are infinite or NaN. */
  #nonFinite = 0;
  #least = Infinity;
  #greatest = -Infinity;

  add(value: number): void {
    this.count++;
    if (Math.abs(value) < HUGE) this.#sum.add(value);
    else if (Number.isFinite(value)) (this.#huge ??= new ExactSum()).add(value * HUGE_SCALE);
    else this.#nonFinite += value;
    this.#least = Math.min(this.#least, value);
    this.#greatest = Math.max(this.#greatest, value);
  }

  combine(combiner: Combiner): number {
    const all = new Sum();
    // A term that overflows when it is scaled back makes `Sum` continue at the same scale.
    for (const term of this.#huge?.terms() ?? []) all.add(term, HUGE_SCALE);
    for (const term of this.#sum.terms()) all.add(term);
    if (this.#nonFinite !== 0) all.add(this.#nonFinite);
    if (combiner === 'avg') return all.mean(this.count);
    return { sum: all.value, min: this.#least, max: this.#greatest }[combiner];
  }
}
