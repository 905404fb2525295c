/**
 * Sequential reader, the counterpart of {@link ByteWriter}. Its input comes from the network, so every read
 * is bounds-checked and throws a fault instead of returning garbage.
 */
import { Fault } from '@ringwatch/kernel';

/** Beyond this shift, seven more bits would overflow a 32-bit integer. */
const BITWISE_BITS = 28;
const VARINT_BITS_MAX = 56;

export class ByteReader {
  readonly #bytes: Buffer;
  #at: number;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#at = 0;
  }

  /** Number of unread bytes. */
  get left(): number {
    return this.#bytes.length - this.#at;
  }

  u8(): number {
    const value = this.#bytes[this.#at];
    if (value === undefined) throw malformed('the data is truncated');
    this.#at++;
    return value;
  }

  /** Reads a varint of at most 2^53 - 1. */
  varint(): number {
    const bytes = this.#bytes;
    const first = bytes[this.#at];
    if (first !== undefined && first < 0x80) {
      this.#at++;
      return first;
    }
    let value = 0;
    for (let bits = 0; bits < VARINT_BITS_MAX; bits += 7) {
      const byte = this.u8();
      if (bits < BITWISE_BITS) value |= (byte & 0x7f) << bits;
      else value += (byte & 0x7f) * 2 ** bits;
      if (byte >= 0x80) continue;
      if (value > Number.MAX_SAFE_INTEGER) break;
      return value;
    }
    throw malformed('a varint exceeds 2^53 - 1');
  }

  /** Reads a count of items of at least `bytesMin` bytes. It is bounded by the input, to limit allocation. */
  count(bytesMin: number): number {
    const count = this.varint();
    if (count > this.left / bytesMin)
      throw malformed(`a count of ${count} exceeds the remaining ${this.left} bytes`);
    return count;
  }

  /** Returns the next `length` bytes, sharing memory with the input. */
  data(length: number): Buffer {
    if (length > this.left) throw malformed('the data is truncated');
    const from = this.#at;
    this.#at += length;
    return this.#bytes.subarray(from, this.#at);
  }
}

/** The fault for undecodable input from a peer. */
export function malformed(detail: string): Fault {
  return new Fault('data_loss', `cannot decode a frame from a peer: ${detail}`, {
    reason: 'peer_frame_malformed',
  });
}
