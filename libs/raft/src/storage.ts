/**
 * The core's read-only view of persisted state. A disk-backed log implements it, as does `MemoryStorage`.
 * Reads are synchronous, like the core. The caller performs all writes.
 */
import type { ConfState, Entry, HardState, Snapshot } from './message.ts';

export interface Storage {
  /** Returns the state persisted by the previous run, or empty state on the first start. */
  initialState(): { readonly hardState: HardState; readonly confState: ConfState };
  /** Returns the first readable index. For an empty log this is the snapshot's index plus one. */
  firstIndex(): number;
  /** Returns the last written index, or `firstIndex() - 1` if the log is empty. */
  lastIndex(): number;
  /**
   * Returns the term of the entry at `index`, which may be as low as `firstIndex() - 1`. Returns undefined if
   * the entry is compacted or not yet written.
   */
  term(index: number): number | undefined;
  /**
   * Returns the entries in [from, to), limited to `bytesMax` but at least one, or undefined if `from` is
   * compacted. The range never extends beyond the last written index.
   */
  entries(from: number, to: number, bytesMax: number): readonly Entry[] | undefined;
  /** Returns the latest snapshot, or undefined while a snapshot is being created. */
  snapshot(): Snapshot | undefined;
}
