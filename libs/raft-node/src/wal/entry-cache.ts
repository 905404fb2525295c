/**
 * Caches the recent entries of all groups under one size limit. The oldest flush is evicted first, regardless
 * of its group.
 *
 * 1. A group's window holds a contiguous tail of its log, including the staged (unflushed) entries.
 * 2. Only flushed entries are evicted. Staged entries count toward the limit, so they displace flushed
 *    entries.
 */
import type { Entry } from '@ringwatch/raft';

/** Approximate memory overhead of an entry, in addition to its data. */
export const CACHED_ENTRY_BYTES = 96;
/** Number of new flush records after which the records of already removed entries are swept. */
const SWEEP_NOTES = 1024;

/** One group's cached entries: consecutive indexes up to the last index of its log. */
export class EntryWindow {
  readonly #cache: EntryCache;
  /** The first `#dropped` slots are undefined until the array is trimmed. */
  #entries: (Entry | undefined)[] = [];
  #dropped = 0;
  #first: number;

  /** @param first the index of the first entry that will be pushed. */
  constructor(cache: EntryCache, first: number) {
    this.#cache = cache;
    this.#first = first;
  }

  /** First cached index, or the log's last index plus one if the window is empty. */
  get first(): number {
    return this.#first;
  }

  /** Returns the entry at `index`, which must be cached. */
  at(index: number): Entry {
    return this.#entries[index - this.#first + this.#dropped] as Entry;
  }

  push(entry: Entry): void {
    this.#entries.push(entry);
    this.#cache.bytes += entry.data.length + CACHED_ENTRY_BYTES;
  }

  /** Returns the entries from index `from`, which must be cached or be the next index. */
  from(from: number): Entry[] {
    return this.#entries.slice(from - this.#first + this.#dropped) as Entry[];
  }

  /** Removes the entries after index `last`. The next entry pushed has index `last + 1`. */
  truncate(last: number): void {
    const left = Math.max(last + 1 - this.#first, 0) + this.#dropped;
    while (this.#entries.length > left) this.#uncount(this.#entries.pop() as Entry);
    if (last + 1 < this.#first) this.#restart(last + 1);
  }

  /** Removes the entries up to and including `index`. */
  drop(index: number): void {
    const count = Math.min(index + 1 - this.#first, this.#entries.length - this.#dropped);
    for (let i = 0; i < count; i++) {
      this.#uncount(this.#entries[this.#dropped] as Entry);
      this.#entries[this.#dropped++] = undefined;
      this.#first++;
    }
    if (this.#dropped === this.#entries.length) this.#restart(Math.max(this.#first, index + 1));
    else if (this.#dropped * 2 > this.#entries.length) this.#cutOff();
  }

  /** Removes all entries. The next entry pushed has index `first`. */
  clear(first: number): void {
    this.truncate(this.#first - 1);
    this.#restart(first);
  }

  #restart(first: number): void {
    this.#entries = [];
    this.#dropped = 0;
    this.#first = first;
  }

  #cutOff(): void {
    this.#entries = this.#entries.slice(this.#dropped);
    this.#dropped = 0;
  }

  #uncount(entry: Entry): void {
    this.#cache.bytes -= entry.data.length + CACHED_ENTRY_BYTES;
  }
}

/** The cache's view of a group. */
export interface Cached {
  /** First cached index. */
  readonly cachedFrom: number;
  /** Evicts the flushed entries up to `index`. */
  evict(index: number): void;
}

export class EntryCache {
  readonly #limitBytes: number;
  /** One record per flush and group, oldest first, with the last index that the flush wrote. */
  #notes: { group: Cached; last: number }[] = [];
  #head = 0;
  #sweepAt = SWEEP_NOTES;
  /** Total size of all windows, which update this field themselves. */
  bytes = 0;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  /** Number of flush records. */
  get notes(): number {
    return this.#notes.length - this.#head;
  }

  /** Records a flush of a group's entries up to `last`, and evicts the oldest entries above the limit. */
  flushed(group: Cached, last: number): void {
    this.#notes.push({ group, last });
    while (this.bytes > this.#limitBytes && this.#head < this.#notes.length) {
      const note = this.#notes[this.#head++] as { group: Cached; last: number };
      note.group.evict(note.last);
    }
    if (this.#notes.length >= this.#sweepAt) this.#sweep();
  }

  #sweep(): void {
    this.#notes = this.#notes.filter(({ group, last }, i) => i >= this.#head && group.cachedFrom <= last);
    this.#head = 0;
    this.#sweepAt = this.#notes.length * 2 + SWEEP_NOTES;
  }
}
