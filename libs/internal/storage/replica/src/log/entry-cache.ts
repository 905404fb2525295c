/** The cache of recent log entries that all partitions of a process share. */

/** The cached entries of one partition. */
export interface Evictable {
  /** Evicts the oldest entry. @returns its size in bytes, or 0 if there is none. */
  evict(): number;
}

const CACHE_BYTES_MAX = 256 * 1024 * 1024;

/** Caches the newest entries of all partitions in apply order, up to a size limit. */
export class EntryCache {
  /** The owner of each entry, oldest first. Evicted positions are compacted away periodically. */
  #order: Evictable[] = [];
  #next = 0;
  /** The positions whose entries are no longer cached. */
  #unused = 0;
  #bytes = 0;
  /** By owner: its oldest positions in the order, whose entries it has dropped itself. */
  readonly #dropped = new Map<Evictable, number>();

  constructor(readonly bytesMax = CACHE_BYTES_MAX) {}

  get bytes(): number {
    return this.#bytes;
  }

  /** Accounts for a new entry of `owner`, and evicts old ones. The newest entry is never evicted. */
  add(owner: Evictable, bytes: number): void {
    this.#order.push(owner);
    this.#bytes += bytes;
    while (this.#bytes > this.bytesMax && this.#next < this.#order.length - 1) {
      const oldest = this.#order[this.#next] as Evictable;
      this.#next++;
      const wasDropped = this.#takeDropped(oldest);
      if (wasDropped) continue;
      this.#bytes -= oldest.evict();
      this.#unused++;
    }
    if (this.#unused >= this.#order.length / 2) this.#compact();
  }

  /** Evicts the oldest entry of `owner`, which must have one, ahead of its turn. */
  drop(owner: Evictable): void {
    this.#bytes -= owner.evict();
    this.#dropped.set(owner, (this.#dropped.get(owner) ?? 0) + 1);
    this.#unused++;
  }

  #takeDropped(owner: Evictable): boolean {
    const count = this.#dropped.get(owner) ?? 0;
    if (count > 0) this.#dropped.set(owner, count - 1);
    return count > 0;
  }

  #compact(): void {
    this.#order = this.#order.slice(this.#next).filter((owner) => !this.#takeDropped(owner));
    this.#dropped.clear();
    this.#next = 0;
    this.#unused = 0;
  }
}
