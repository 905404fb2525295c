/** In-memory {@link Storage} for tests, examples and simulations. Nothing survives the process. */
import { assert } from '@ringwatch/kernel';
import { withinBytes } from './entry-size.ts';
import {
  EMPTY_CONF_STATE,
  EMPTY_HARD_STATE,
  NO_DATA,
  type ConfState,
  type Entry,
  type HardState,
  type Snapshot,
} from './message.ts';
import type { Storage } from './storage.ts';

export class MemoryStorage implements Storage {
  #hardState: HardState = EMPTY_HARD_STATE;
  #snapshot: Snapshot = { index: 0, term: 0, confState: EMPTY_CONF_STATE, data: NO_DATA };
  /** Index and term of the entry before the first retained entry. */
  #before = { index: 0, term: 0 };
  #entries: Entry[] = [];

  /**
   * Creates the storage that bootstraps a group. It must be identical on all initial members; a node that
   * joins later starts with empty storage. The log begins after a snapshot at index 1 and term 1, so that new
   * members learn the initial membership from a snapshot, because no log entry contains it.
   */
  static of(confState: ConfState, data = NO_DATA): MemoryStorage {
    const storage = new MemoryStorage();
    storage.applySnapshot({ index: 1, term: 1, confState, data });
    return storage;
  }

  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return { hardState: this.#hardState, confState: this.#snapshot.confState };
  }

  firstIndex(): number {
    return this.#before.index + 1;
  }

  lastIndex(): number {
    return this.#before.index + this.#entries.length;
  }

  term(index: number): number | undefined {
    if (index === this.#before.index) return this.#before.term;
    return this.#entries[index - this.#before.index - 1]?.term;
  }

  entries(from: number, to: number, bytesMax: number): readonly Entry[] | undefined {
    if (from <= this.#before.index) return undefined;
    assert(to <= this.lastIndex() + 1, 'the requested range extends beyond the last index');
    return withinBytes(
      this.#entries.slice(from - this.#before.index - 1, to - this.#before.index - 1),
      bytesMax,
    );
  }

  snapshot(): Snapshot {
    return this.#snapshot;
  }

  setHardState(hardState: HardState): void {
    this.#hardState = hardState;
  }

  /** Writes `entries`, replacing all existing entries from their first index onward. */
  append(entries: readonly Entry[]): void {
    const skipped = entries.length > 0 ? this.firstIndex() - (entries[0] as Entry).index : 0;
    const from = Math.max(skipped, 0);
    if (from >= entries.length) return;
    const at = from - skipped;
    assert(at <= this.#entries.length, 'the append would leave a gap in the log');
    if (at < this.#entries.length) this.#entries.length = at;
    for (let i = from; i < entries.length; i++) this.#entries.push(entries[i] as Entry);
  }

  /**
   * Replaces the whole log with the leader's snapshot. Returns false unless it is newer than the stored one.
   */
  applySnapshot(snapshot: Snapshot): boolean {
    if (snapshot.index <= this.#snapshot.index) return false;
    this.#snapshot = snapshot;
    this.#before = { index: snapshot.index, term: snapshot.term };
    this.#entries = [];
    return true;
  }

  /** Records a locally created snapshot, and keeps the log. */
  saveSnapshot(snapshot: Snapshot): void {
    if (snapshot.index > this.#snapshot.index) this.#snapshot = snapshot;
  }

  /** Discards the entries up to and including `index`. */
  compact(index: number): void {
    const term = this.term(index);
    if (index <= this.#before.index || term === undefined) return;
    this.#entries.splice(0, index - this.#before.index);
    this.#before = { index, term };
  }
}
