/**
 * The rows that had expired when the store received them, as the log's rows have after a long stop. Until a
 * pass has sealed them and rolled them up, the rollups of their hours may be incomplete.
 */
export class ExpiredWrites {
  /** By partition. Each write replaces the object, so that a pass recognises a later write. */
  readonly #waiting = new Map<number, { readonly oldest: number }>();

  /** Call it after the write. @param oldest the time of its oldest expired row, in Unix seconds. */
  add(partition: number, oldest: number): void {
    if (oldest < Infinity)
      this.#waiting.set(partition, { oldest: Math.min(oldest, this.oldestOf(partition)) });
  }

  /** Unix seconds; Infinity if no row waits. */
  oldestOf(partition: number): number {
    return this.#waiting.get(partition)?.oldest ?? Infinity;
  }

  /** Call it before sealing, and the returned function after the rollups. */
  watch(): () => void {
    const seen = [...this.#waiting];
    return () => {
      for (const [partition, writes] of seen)
        if (this.#waiting.get(partition) === writes) this.#waiting.delete(partition);
    };
  }
}
