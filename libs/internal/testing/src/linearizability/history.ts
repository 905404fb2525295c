/**
 * Records the operations of clients and their results, as input for the linearizability checker. One recorder
 * serves all clients of a process, so the recording order is the real-time order and no clock is needed.
 */
import { assert } from '@ringwatch/kernel';

/** One operation of one client, from call to return. */
export interface Operation<Input, Output> {
  /** The client, which has one operation in flight at a time. Used only in messages. */
  readonly client: number | string;
  readonly input: Input;
  /** The call time, on any monotonic scale. */
  readonly callAt: number;
  /**
   * The result and its return time. Absent while the outcome is unknown: the operation may then take effect
   * at any time after its call, or never. `output` is never `undefined`.
   */
  readonly answer?: { readonly output: Output; readonly returnAt: number };
}

/**
 * Completes an operation from {@link History.call}. Call at most one method; with none, the outcome is
 * unknown.
 */
export interface PendingOperation<Output> {
  /** The client got `output`. */
  answered(output: Output): void;
  /** The operation certainly had no effect and never will. It is dropped from the history. */
  refused(): void;
}

/** Records operations in the order of their calls and returns. */
export class History<Input, Output> {
  readonly #operations = new Map<number, Operation<Input, Output>>();
  #now = 0;

  /**
   * Records a call. Complete it through the returned object, or leave it pending if the outcome is unknown.
   */
  call(client: number | string, input: Input): PendingOperation<Output> {
    const callAt = this.#now++;
    const pending = { client, input, callAt };
    this.#operations.set(callAt, pending);
    const end = (): number => {
      assert(this.#operations.get(callAt) === pending, `the operation called at ${callAt} ended twice`);
      return this.#now++;
    };
    return {
      answered: (output) => {
        const returnAt = end();
        this.#operations.set(callAt, { ...pending, answer: { output, returnAt } });
      },
      refused: () => {
        end();
        this.#operations.delete(callAt);
      },
    };
  }

  /** All operations that were not refused, in call order. Pending operations have an unknown outcome. */
  get operations(): readonly Operation<Input, Output>[] {
    return [...this.#operations.values()];
  }
}
