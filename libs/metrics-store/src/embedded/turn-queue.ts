/**
 * Grants exclusive turns in the order of their requests. Express requests get every second turn, so that one
 * task does not queue behind the flushers of all partitions, and cannot starve them either.
 */
export class TurnQueue {
  readonly #regular: (() => void)[] = [];
  readonly #express: (() => void)[] = [];
  #isTaken = false;
  #wasExpress = false;

  /** Resolves when the caller's turn begins. The caller must then call {@link release} once. */
  take(isExpress = false): Promise<void> {
    return new Promise((begin) => {
      (isExpress ? this.#express : this.#regular).push(begin);
      if (!this.#isTaken) this.release();
    });
  }

  release(): void {
    const isExpress = this.#express.length > 0 && (!this.#wasExpress || this.#regular.length === 0);
    const begin = (isExpress ? this.#express : this.#regular).shift();
    this.#wasExpress = isExpress;
    this.#isTaken = begin !== undefined;
    begin?.();
  }
}
