/**
 * The memory of one partition's cached entries. Its slabs are large enough for the allocator to map, so the
 * operating system gets them back. They are not shared with other partitions, whose entries may stay longer.
 */

const SLAB_BYTES = 512 * 1024;

export class EntryMemory {
  #slab: Buffer = Buffer.alloc(0);

  /**
   * @param isShared other threads can use the entries. The garbage collector ignores the size of such memory.
   */
  constructor(private readonly isShared: boolean) {}

  /** Allocates a buffer for a new entry. It is 8-byte aligned. */
  allocate(bytes: number): Buffer {
    if (bytes > SLAB_BYTES / 2) return this.#create(bytes);
    if (bytes > this.#slab.length) this.#slab = this.#create(SLAB_BYTES);
    const memory = this.#slab.subarray(0, bytes);
    this.#slab = this.#slab.subarray(Math.ceil(bytes / 8) * 8);
    return memory;
  }

  copy(entry: Buffer): Buffer {
    const memory = this.allocate(entry.length);
    memory.set(entry);
    return memory;
  }

  #create(bytes: number): Buffer {
    return this.isShared ? Buffer.from(new SharedArrayBuffer(bytes)) : Buffer.allocUnsafeSlow(bytes);
  }
}
