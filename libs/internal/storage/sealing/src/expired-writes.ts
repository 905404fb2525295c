/**
 * The rows that had expired when the store received them, as the log's rows have after a long stop. Until a
 * pass has sealed them and rolled them up, the rollups of their hours may be incomplete.
 */
import type { RangeSeconds } from '@ringwatch/history-blocks';

const NO_ROWS: RangeSeconds = { start: Infinity, end: 0 };

export class ExpiredWrites {
  /** By partition. Each write replaces the object, so that a pass recognises a later write. */
  readonly #waiting = new Map<number, RangeSeconds>();

  /** Call it after the write. */
  add(partition: number, { start, end }: RangeSeconds): void {
    const known = this.rangeOf(partition);
    this.#waiting.set(partition, { start: Math.min(start, known.start), end: Math.max(end, known.end) });
  }

  /** The range that contains all waiting rows of the partition. */
  rangeOf(partition: number): RangeSeconds {
    return this.#waiting.get(partition) ?? NO_ROWS;
  }

  /** Call it before sealing, and the returned function after the rollups. */
  watch(): () => void {
    const seen = [...this.#waiting];
    return () => {
      for (const [partition, range] of seen)
        if (this.#waiting.get(partition) === range) this.#waiting.delete(partition);
    };
  }
}
