const SLAB_BYTES = 128 * 1024;

export interface SlabEncoder {
  encode(value: Buffer): Buffer;
  decode(bytes: Uint8Array, size?: number): Buffer;
}

/**
 * An LMDB encoder for binary values, which copies the values that it reads into shared slabs. The encoding
 * `binary` allocates each value outside the heap, which costs as much as finding it.
 * A value keeps its whole slab alive.
 */
export function slabEncoder(): SlabEncoder {
  let slab = Buffer.alloc(0);
  let used = 0;
  return {
    encode: (value) => value,
    // `bytes` is LMDB's own buffer, which may be longer than the value.
    decode: (bytes, size = bytes.length) => {
      if (used + size > slab.length) {
        slab = Buffer.allocUnsafeSlow(Math.max(size, SLAB_BYTES));
        used = 0;
      }
      const value = slab.subarray(used, used + size);
      value.set(new Uint8Array(bytes.buffer, bytes.byteOffset, size));
      used += size;
      return value;
    },
  };
}
