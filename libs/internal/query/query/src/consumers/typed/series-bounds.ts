/**
 * The value of one series over a range, from samples and summaries in any order.
 *
 * A window that the range cuts is an edge. Its summary includes samples outside the range, so it cannot be
 * added, but it bounds what a scan of the edge could add.
 */
import { Sum, type Rollup } from '@ringwatch/metrics';

export type SummarisedFunction = 'avg' | 'min' | 'max' | 'last';

/** The bounds of an average are widened by this fraction of the values, which exceeds its rounding error. */
const MARGIN = 1e-9;

export class SeriesBounds {
  readonly #sum = new Sum();
  #count = 0;
  #least = Infinity;
  #greatest = -Infinity;
  #last = Number.NaN;
  #lastTime = -Infinity;
  #edgeCount = 0;
  #edgeLeast = Infinity;
  #edgeGreatest = -Infinity;
  #edgeTime = -Infinity;

  constructor(private readonly name: SummarisedFunction) {}

  /** The value of the data added so far, without its edges; NaN if there is none. */
  get value(): number {
    if (this.#count === 0) return Number.NaN;
    if (this.name === 'avg') return this.#sum.mean(this.#count);
    if (this.name === 'last') return this.#last;
    return this.name === 'min' ? this.#least : this.#greatest;
  }

  /** Hot path. NaN means absent. */
  addSamples(times: Float64Array, values: Float64Array): void {
    for (let row = 0; row < values.length; row++) {
      const value = values[row] as number;
      if (Number.isNaN(value)) continue;
      this.#count++;
      this.#sum.add(value);
      this.#note(times[row] as number, value, value, value);
    }
  }

  /** Adds the rollup of a window or an hour that starts at `time`. */
  addSummary(time: number, rollup: Rollup): void {
    this.#count += rollup.count;
    if (this.name === 'avg') this.#sum.add(rollup.sum, rollup.sumScale);
    this.#note(time, rollup.min, rollup.max, rollup.last);
  }

  addEdge(time: number, rollup: Rollup): void {
    const hasOverflowed = (rollup.sumScale ?? 1) < 1;
    this.#edgeCount += hasOverflowed ? Number.NaN : rollup.count;
    this.#edgeLeast = Math.min(this.#edgeLeast, rollup.min);
    this.#edgeGreatest = Math.max(this.#edgeGreatest, rollup.max);
    this.#edgeTime = Math.max(this.#edgeTime, time);
  }

  /**
   * The highest (1) or lowest (-1) value that the series can have once its edges are scanned. NaN if that is
   * unknown, or if the series may have no sample in the range.
   */
  bound(side: 1 | -1): number {
    const { name, value } = this;
    if (this.#edgeTime === -Infinity) return value;
    if (name === 'last') return this.#edgeTime < this.#lastTime ? value : Number.NaN;
    const extreme = side === 1 ? Math.max(value, this.#edgeGreatest) : Math.min(value, this.#edgeLeast);
    if (name !== 'avg') return (name === 'max') === (side === 1) ? extreme : value;
    const weight = this.#edgeCount / (this.#count + this.#edgeCount);
    return value + weight * (extreme - value) + side * MARGIN * (Math.abs(value) + Math.abs(extreme));
  }

  #note(time: number, least: number, greatest: number, last: number): void {
    if (least < this.#least) this.#least = least;
    if (greatest > this.#greatest) this.#greatest = greatest;
    if (time < this.#lastTime) return;
    this.#lastTime = time;
    this.#last = last;
  }
}
