/** The bit stream and the XOR-compressed floats that all of Prometheus' chunks share. Hot path. */
import { Fault } from '@ringwatch/kernel';
import { STALE_HIGH, STALE_LOW } from './samples.ts';

const scratch = new DataView(new ArrayBuffer(8));

export class BitReader {
  readonly #bytes: Uint8Array;
  #position = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** Reads up to 32 bits as an int32. */
  bits(width: number): number {
    const end = this.#position + width;
    if (end > 8 * this.#bytes.length) throw corruptChunk('it is truncated');
    let result = 0;
    while (this.#position < end) {
      const available = 8 - (this.#position & 7);
      const taken = Math.min(available, end - this.#position);
      const byte = this.#bytes[this.#position >> 3] as number;
      result = (result << taken) | ((byte >> (available - taken)) & ((1 << taken) - 1));
      this.#position += taken;
    }
    return result;
  }

  /** Counts the set bits before the next clear bit, and stops at `max`. */
  ones(max: number): number {
    let ones = 0;
    while (ones < max && this.bits(1) === 1) ones++;
    return ones;
  }
}

/** A float of which a chunk has the first value, and then the changes. */
export class XorFloat {
  #high: number;
  #low: number;
  /** The bits in which consecutive values differ, counted from the sign bit. */
  #from = 0;
  #to = 64;

  /** Reads the first value. */
  constructor(private readonly reader: BitReader) {
    this.#high = reader.bits(32);
    this.#low = reader.bits(32);
  }

  get value(): number {
    scratch.setInt32(0, this.#high);
    scratch.setInt32(4, this.#low);
    return scratch.getFloat64(0);
  }

  get isStale(): boolean {
    return this.#high === STALE_HIGH && this.#low === STALE_LOW;
  }

  next(): void {
    const { reader } = this;
    if (reader.bits(1) === 0) return;
    if (reader.bits(1) === 1) {
      this.#from = reader.bits(5);
      this.#to = this.#from + (reader.bits(6) || 64);
      if (this.#to > 64) throw corruptChunk('a value has more than 64 bits');
    }
    const highEnd = Math.min(this.#to, 32);
    this.#high ^= reader.bits(highEnd - this.#from) << (32 - highEnd);
    if (this.#to > 32) this.#low ^= reader.bits(this.#to - 32) << (64 - this.#to);
  }
}

export function corruptChunk(problem: string): Fault {
  return new Fault('data_loss', `cannot decode a chunk: ${problem}`);
}
