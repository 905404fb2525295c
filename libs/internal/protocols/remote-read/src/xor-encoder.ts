/** Encodes the chunks that xor-chunk.ts decodes. Hot path. */
import { writeValue, type Samples } from './samples.ts';
import { STEP_WIDTHS } from './xor-chunk.ts';

/** A time takes at most 68 bits, and a value 77. */
const SAMPLE_BYTES_MAX = 19;
const COUNT_BYTES = 2;

const scratch = new DataView(new ArrayBuffer(8));

/** @param samples at most 65,535, with ascending integer timestamps that are not negative. */
export function encodeXorChunk(samples: Samples): Uint8Array {
  const { timestamps } = samples;
  const writer = new ChunkWriter(COUNT_BYTES + SAMPLE_BYTES_MAX * timestamps.length);
  writer.bits(timestamps.length, 8 * COUNT_BYTES);
  let previousStepMs = 0;
  for (let row = 0; row < timestamps.length; row++) {
    const timeMs = timestamps[row] as number;
    writeValue(scratch, 0, samples, row);
    const high = scratch.getInt32(4, true);
    const low = scratch.getInt32(0, true);
    if (row === 0) {
      writer.firstSample(timeMs, high, low);
      continue;
    }
    const stepMs = timeMs - (timestamps[row - 1] as number);
    if (row === 1) writer.varint(stepMs);
    else writer.stepChange(stepMs - previousStepMs);
    previousStepMs = stepMs;
    writer.nextValue(high, low);
  }
  return writer.finish();
}

class ChunkWriter {
  readonly #bytes: Uint8Array;
  #position = 0;
  /** The two words of the previous value. */
  #high = 0;
  #low = 0;
  /** The bits that the previous change wrote, counted from the sign bit. */
  #from = 0;
  #to = 0;

  constructor(bytesMax: number) {
    this.#bytes = new Uint8Array(bytesMax);
  }

  /** Writes the lowest `width` bits of a 32-bit value. */
  bits(value: number, width: number): void {
    for (let remaining = width; remaining > 0;) {
      const available = 8 - (this.#position & 7);
      const count = Math.min(available, remaining);
      remaining -= count;
      const part = (value >>> remaining) & ((1 << count) - 1);
      (this.#bytes[this.#position >> 3] as number) |= part << (available - count);
      this.#position += count;
    }
  }

  varint(value: number): void {
    let rest = value;
    for (; rest >= 128; rest = Math.floor(rest / 128)) this.bits((rest % 128) | 128, 8);
    this.bits(rest, 8);
  }

  firstSample(timeMs: number, high: number, low: number): void {
    const zigzag = 2 * timeMs;
    this.varint(zigzag);
    this.bits(high, 32);
    this.bits(low, 32);
    this.#high = high;
    this.#low = low;
  }

  stepChange(changeMs: number): void {
    if (changeMs === 0) return this.bits(0, 1);
    for (let ones = 1; ones < STEP_WIDTHS.length; ones++) {
      const width = STEP_WIDTHS[ones] as number;
      const bound = 1 << (width - 1);
      if (changeMs <= -bound || changeMs > bound) continue;
      this.bits(0b1110, ones + 1);
      this.bits(changeMs, width);
      return;
    }
    this.bits(0b1111, 4);
    this.bits(Math.floor(changeMs / 2 ** 32), 32);
    this.bits(changeMs >>> 0, 32);
  }

  nextValue(high: number, low: number): void {
    const highChange = high ^ this.#high;
    const lowChange = low ^ this.#low;
    if (highChange === 0 && lowChange === 0) return this.bits(0, 1);
    this.#high = high;
    this.#low = low;
    const from = Math.min(31, Math.clz32(highChange));
    const to = lowChange === 0 ? endOfSetBits(highChange) : 32 + endOfSetBits(lowChange);
    if (from >= this.#from && to <= this.#to) this.bits(0b10, 2);
    else {
      this.bits(0b11, 2);
      this.bits(from, 5);
      this.bits(to - from, 6);
      this.#from = from;
      this.#to = to;
    }
    const highEnd = Math.min(this.#to, 32);
    this.bits(highChange >>> (32 - highEnd), highEnd - this.#from);
    if (this.#to > 32) this.bits(lowChange >>> (64 - this.#to), this.#to - 32);
  }

  finish(): Uint8Array {
    return this.#bytes.slice(0, Math.ceil(this.#position / 8));
  }
}

/** The position after the lowest set bit of a word, counted from its highest bit. */
function endOfSetBits(word: number): number {
  return Math.clz32(word & -word) + 1;
}
