/**
 * Aggregations reduce the values of a metric to one value per step. Values must arrive in time order, and the
 * caller takes the result of a step when the next step starts.
 */
import type { Rollup } from '../summary/rollup.ts';

/** The aggregation state of one metric. */
export interface Aggregation {
  add(value: number): void;
  /** A faster form of {@link add} for `values[from]` to `values[to - 1]`, of which none is NaN. */
  addAll?(values: Float64Array, from: number, to: number): void;
  /** Adds a rollup. The series' kind must support this aggregation; see `summarisedAs`. */
  join(rollup: Rollup): void;
  /** Returns the result of the step, or NaN if it had no values, and starts the next step. */
  take(): number;
}
