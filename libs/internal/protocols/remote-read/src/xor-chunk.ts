/** Decodes Prometheus' XOR chunks, which tsdb/docs/format/chunks.md in its repository specifies. Hot path. */
import { Fault } from '@ringwatch/kernel';
import type { SampleSeries } from '@ringwatch/samples';
import { STALE_HIGH, STALE_LOW } from './samples.ts';

/** The code of the encoding in a chunk's message. */
export const XOR_ENCODING = 1;
/** The width of a change of the time step, by the number of set bits before it. */
export const STEP_WIDTHS = [0, 14, 17, 20];
const VARINT_BYTES_MAX = 10;

const scratch = new DataView(new ArrayBuffer(8));

/** @throws {Fault} `data_loss`. */
export function decodeXorChunk(key: string, bytes: Uint8Array): SampleSeries {
  const reader = new ChunkReader(bytes);
  const count = reader.bits(16);
  if (count > 4 * bytes.length) throw corrupt('it is truncated');
  const timestamps = new Float64Array(count);
  const values = new Float64Array(count);
  let stale: Uint8Array | undefined;
  let timeMs = 0;
  let stepMs = 0;
  for (let i = 0; i < count; i++) {
    if (i === 0) timeMs = reader.firstSample();
    else {
      stepMs += i === 1 ? reader.varint() : reader.stepChange();
      timeMs += stepMs;
      reader.nextValue();
    }
    timestamps[i] = timeMs;
    scratch.setInt32(0, reader.high);
    scratch.setInt32(4, reader.low);
    values[i] = scratch.getFloat64(0);
    if (reader.high !== STALE_HIGH || reader.low !== STALE_LOW) continue;
    stale ??= new Uint8Array(count);
    stale[i] = 1;
  }
  return { key, timestamps, values, stale };
}

class ChunkReader {
  /** The two words of the current value. */
  high = 0;
  low = 0;
  readonly #bytes: Uint8Array;
  #position = 0;
  /** The bits in which consecutive values differ, counted from the sign bit. */
  #from = 0;
  #to = 64;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** Reads up to 32 bits as an int32. */
  bits(width: number): number {
    const end = this.#position + width;
    if (end > 8 * this.#bytes.length) throw corrupt('it is truncated');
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

  varint(): number {
    let result = 0;
    for (let i = 0; i < VARINT_BYTES_MAX; i++) {
      const byte = this.bits(8);
      result += (byte & 0x7f) * 128 ** i;
      if (byte < 0x80) return result;
    }
    throw corrupt('a varint is too long');
  }

  /** @returns its timestamp. */
  firstSample(): number {
    const zigzag = this.varint();
    this.high = this.bits(32);
    this.low = this.bits(32);
    return zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2;
  }

  stepChange(): number {
    let ones = 0;
    while (ones < STEP_WIDTHS.length && this.bits(1) === 1) ones++;
    if (ones === 0) return 0;
    const width = STEP_WIDTHS[ones];
    if (width === undefined) return this.bits(32) * 2 ** 32 + (this.bits(32) >>> 0);
    const raw = this.bits(width);
    return raw > 1 << (width - 1) ? raw - (1 << width) : raw;
  }

  nextValue(): void {
    if (this.bits(1) === 0) return;
    if (this.bits(1) === 1) {
      this.#from = this.bits(5);
      this.#to = this.#from + (this.bits(6) || 64);
      if (this.#to > 64) throw corrupt('a value has more than 64 bits');
    }
    const highEnd = Math.min(this.#to, 32);
    this.high ^= this.bits(highEnd - this.#from) << (32 - highEnd);
    if (this.#to > 32) this.low ^= this.bits(this.#to - 32) << (64 - this.#to);
  }
}

function corrupt(problem: string): Fault {
  return new Fault('data_loss', `cannot decode a chunk: ${problem}`);
}
