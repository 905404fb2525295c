/**
 * Aggregations reduce the values of a metric to one value per step. Values must arrive in time order, and the
 * caller takes the result of a step when the next step starts.
 */

/** The aggregation state of one metric. */
export interface Aggregation {
  add(value: number): void;
  /**
   * Adds the summary of a time span: the `STATS` numbers at offset `at`. The series must be of a kind (gauge
   * or counter) that supports this aggregation; see `summarisedAs`.
   */
  join(stats: Float64Array, at: number): void;
  /** Returns the result of the step, or NaN if it had no values, and starts the next step. */
  take(): number;
}
