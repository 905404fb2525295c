/**
 * The memory of one partition's cached entries. Its slabs are large enough for the allocator to map, so the
 * operating system gets them back. They are not shared with other partitions, whose entries may stay longer.
 */

const SLAB_BYTES = 512 * 1024;

export class EntryMemory {
  #slab: Buffer = Buffer.alloc(0);

  /** Returns the entry in 8-byte aligned memory that it shares with no other partition. */
  adopt(entry: Buffer): Buffer {
    const { length } = entry;
    if (length === entry.buffer.byteLength) return entry;
    if (length > SLAB_BYTES / 2) return Buffer.from(new Uint8Array(entry).buffer);
    if (length > this.#slab.length) this.#slab = Buffer.allocUnsafeSlow(SLAB_BYTES);
    const memory = this.#slab.subarray(0, length);
    this.#slab = this.#slab.subarray(Math.ceil(length / 8) * 8);
    memory.set(entry);
    return memory;
  }
}
