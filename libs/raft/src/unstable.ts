/**
 * The tail of the log that is not yet known to be durable: entries, optionally preceded by a snapshot.
 *
 * 1. `entries[i]` has index `offset + i`. If `offset` is within the stored log, these entries overwrite it.
 * 2. Entries before `inProgress` are being written. They stay readable here until they are known to be stable
 *    *and* no write in flight can overwrite them.
 */
import { assert } from '@ringwatch/kernel';
import { NO_ENTRIES, type Entry, type Snapshot } from './message.ts';

export class Unstable {
  /** Index of the first unstable entry. */
  offset: number;
  entries: Entry[] = [];
  snapshot: Snapshot | undefined;
  /** Index of the first entry that has not been passed to storage yet. */
  inProgress: number;
  #snapshotInProgress = false;

  constructor(offset: number) {
    this.offset = offset;
    this.inProgress = offset;
  }

  /** The index after the last unstable entry. */
  get end(): number {
    return this.offset + this.entries.length;
  }

  term(index: number): number | undefined {
    if (index >= this.offset) return this.entries[index - this.offset]?.term;
    return this.snapshot?.index === index ? this.snapshot.term : undefined;
  }

  /** Returns the entries in [from, to), all of which must be unstable. */
  slice(from: number, to: number): readonly Entry[] {
    assert(
      from >= this.offset && from <= to && to <= this.end,
      'the requested range is outside the unstable entries',
    );
    return this.entries.slice(from - this.offset, to - this.offset);
  }

  get hasNextEntries(): boolean {
    return this.end > this.inProgress;
  }

  /** Returns the entries that have not been passed to storage yet. */
  nextEntries(): readonly Entry[] {
    return this.hasNextEntries ? this.entries.slice(this.inProgress - this.offset) : NO_ENTRIES;
  }

  /** Returns the snapshot, unless it has already been passed to storage. */
  nextSnapshot(): Snapshot | undefined {
    return this.#snapshotInProgress ? undefined : this.snapshot;
  }

  /** Marks all entries and the snapshot as being written. */
  acceptInProgress(): void {
    if (this.entries.length > 0) this.inProgress = this.end;
    if (this.snapshot !== undefined) this.#snapshotInProgress = true;
  }

  /**
   * Marks the entries up to `index` as stable. Ignored if the term differs, as they were then overwritten.
   */
  stableTo(index: number, term: number): void {
    if (index < this.offset || this.term(index) !== term) return;
    if (index + 1 === this.end) this.entries = [];
    else this.entries.splice(0, index + 1 - this.offset);
    this.offset = index + 1;
    this.inProgress = Math.max(this.inProgress, this.offset);
  }

  /** Marks the snapshot at `index` as stable. */
  stableSnapshotTo(index: number): void {
    if (this.snapshot?.index !== index) return;
    this.snapshot = undefined;
    this.#snapshotInProgress = false;
  }

  /** Replaces all entries with `snapshot`. */
  restore(snapshot: Snapshot): void {
    this.offset = snapshot.index + 1;
    this.inProgress = this.offset;
    this.entries = [];
    this.snapshot = snapshot;
    this.#snapshotInProgress = false;
  }

  /** Appends `entries`, replacing all existing entries from their first index onward. */
  truncateAndAppend(entries: readonly Entry[]): void {
    const from = (entries[0] as Entry).index;
    if (from <= this.offset) {
      this.offset = from;
      this.inProgress = from;
      this.entries = entries.slice();
      return;
    }
    assert(from <= this.end, 'the append would leave a gap in the log');
    if (from < this.end) {
      this.entries.length = from - this.offset;
      this.inProgress = Math.min(this.inProgress, from);
    }
    for (const entry of entries) this.entries.push(entry);
  }
}
