import type { Operation } from './history.ts';

/**
 * The sequential specification of a system. A history is linearizable if this model could have produced all
 * its outputs (Herlihy and Wing, TOPLAS 1990). All functions are pure.
 */
export interface Model<State, Input, Output> {
  readonly init: State;
  /**
   * Returns the state after `input`, or `undefined` if `state` cannot produce `output`. An `output` of
   * `undefined` means that the outcome is unknown, so any output is allowed.
   */
  step(state: State, input: Input, output: Output | undefined): State | undefined;
  /** Returns a key that is equal exactly for equal states. Messages show it. */
  keyOf(state: State): string | number;
  /**
   * True if linearizing this operation now, where `step` allows it, is as good as at any later time, whatever
   * else remains; a read is an example. Return false when in doubt. All operations called up to `now` are in
   * flight.
   */
  isFree(state: State, input: Input, output: Output, now: number): boolean;
  /** Operations on different parts are independent and are checked separately. Default: one part. */
  partOf?(input: Input): string;
  /**
   * Returns a faster model with the same result for these operations, which are one part of a history. It may
   * merge states that they cannot distinguish, and reject dead ends. Default: the model itself.
   */
  narrowTo?(operations: readonly Operation<Input, Output>[]): Model<unknown, Input, Output>;
}
