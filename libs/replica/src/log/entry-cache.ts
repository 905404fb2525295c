/** The memory that the partitions of a process share for their newest entries. */

/** A partition's entries in memory. */
export interface Evictable {
  /** Lets the oldest go. @returns its bytes; 0 when there is none. */
  evict(): number;
}

const CACHE_BYTES_MAX = 256 * 1024 * 1024;

/** Entries that are made one after the other share an allocation of this size: each has its price. */
const SLAB_BYTES = 256 * 1024;

/** Holds the newest entries of all partitions, in the order in which they were applied, up to a limit. */
export class EntryCache {
  #slab: Buffer = Buffer.alloc(0);
  /** Whose entry came when; a place is reused once it was passed. */
  #order: Evictable[] = [];
  #next = 0;
  #bytes = 0;

  constructor(readonly bytesMax = CACHE_BYTES_MAX) {}

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Memory for an entry that is about to be made; other threads can see it. Its places are aligned to 8
   * bytes.
   */
  allocate(bytes: number): Buffer {
    if (bytes > SLAB_BYTES / 4) return Buffer.from(new SharedArrayBuffer(bytes));
    if (bytes > this.#slab.length) this.#slab = Buffer.from(new SharedArrayBuffer(SLAB_BYTES));
    const memory = this.#slab.subarray(0, bytes);
    this.#slab = this.#slab.subarray(Math.ceil(bytes / 8) * 8);
    return memory;
  }

  /** `owner` has one more entry; the newest one always stays. */
  add(owner: Evictable, bytes: number): void {
    this.#order.push(owner);
    this.#bytes += bytes;
    while (this.#bytes > this.bytesMax && this.#next < this.#order.length - 1) {
      this.#bytes -= (this.#order[this.#next++] as Evictable).evict();
    }
    if (this.#next < this.#order.length / 2) return;
    this.#order = this.#order.slice(this.#next);
    this.#next = 0;
  }
}
