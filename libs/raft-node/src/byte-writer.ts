/**
 * Sequential writer over a growable, reusable buffer. A connection keeps its writer for its whole lifetime,
 * so that a flush allocates nothing.
 *
 * Varints are unsigned LEB128, up to 2^53 - 1.
 */
import { assert } from '@ringwatch/kernel';

/** Maximum size of a 53-bit varint. */
export const VARINT_BYTES_MAX = 8;
const START_BYTES = 4 * 1024;
const KEPT_BYTES = 512 * 1024;
/** Bitwise operators are exact below this value. */
const BITWISE_LIMIT = 2 ** 31;

export class ByteWriter {
  #bytes = Buffer.allocUnsafeSlow(START_BYTES);
  #at = 0;

  /** Bytes written. */
  get length(): number {
    return this.#at;
  }

  /** The written bytes. They share the writer's memory, and are valid until {@link ByteWriter.reset}. */
  get bytes(): Buffer<ArrayBuffer> {
    return this.#bytes.subarray(0, this.#at);
  }

  /** Returns the written bytes in a buffer that the caller owns and may transfer, and resets the writer. */
  take(): Uint8Array<ArrayBuffer> {
    const written = this.bytes;
    const isLarge = this.#bytes.length > KEPT_BYTES;
    this.reset();
    return isLarge ? written : new Uint8Array(written);
  }

  /** Empties the writer. The buffer is reused unless it has grown beyond KEPT_BYTES. */
  reset(): void {
    if (this.#bytes.length > KEPT_BYTES) this.#bytes = Buffer.allocUnsafeSlow(START_BYTES);
    this.#at = 0;
  }

  /** Discards everything after the first `length` bytes. */
  truncate(length: number): void {
    assert(length <= this.#at, 'cannot truncate a writer beyond its length');
    this.#at = length;
  }

  u8(value: number): void {
    this.reserve(1);
    this.#bytes[this.#at++] = value;
  }

  u32(value: number): void {
    this.reserve(4);
    this.#at = this.#bytes.writeUInt32LE(value, this.#at);
  }

  /** Overwrites a u32 that was written earlier as a placeholder. */
  u32At(at: number, value: number): void {
    assert(at + 4 <= this.#at, 'cannot overwrite bytes that were not written yet');
    this.#bytes.writeUInt32LE(value, at);
  }

  varint(value: number): void {
    assert(value >= 0 && value <= Number.MAX_SAFE_INTEGER, 'a varint must be a non-negative safe integer');
    this.reserve(VARINT_BYTES_MAX);
    const bytes = this.#bytes;
    let at = this.#at;
    let rest = value;
    while (rest >= BITWISE_LIMIT) {
      bytes[at++] = (rest % 128) | 0x80;
      rest = Math.floor(rest / 128);
    }
    while (rest >= 0x80) {
      bytes[at++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    bytes[at++] = rest;
    this.#at = at;
  }

  data(data: Uint8Array): void {
    this.reserve(data.length);
    this.#bytes.set(data, this.#at);
    this.#at += data.length;
  }

  /** Ensures capacity for `bytes` more bytes. */
  reserve(bytes: number): void {
    const needed = this.#at + bytes;
    if (needed <= this.#bytes.length) return;
    const length = Math.max(needed, 2 * this.#bytes.length);
    const grown = Buffer.allocUnsafeSlow(length);
    this.#bytes.copy(grown, 0, 0, this.#at);
    this.#bytes = grown;
  }
}
