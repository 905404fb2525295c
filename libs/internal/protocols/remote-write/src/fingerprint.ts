/**
 * Identifies the label bytes of a series without keeping them.
 *
 * The fingerprint is a universal hash. Each of its three lanes sums the input's 16-bit words, each multiplied
 * by a secret 27-bit factor. The lanes use the same factors, shifted by one word (the Toeplitz construction),
 * and the sums are exact in a float64. Two different inputs therefore collide with a probability of at most
 * 2^-81, even if a sender chooses them.
 */
import { randomFillSync } from 'node:crypto';

export const LANES = 3;
/** 16 + 27 + 10 bits fit the 53 bits of a float64. */
const WORDS_MAX = 1 << 10;

export class Fingerprint {
  /** The result of the last successful {@link compute}. */
  readonly lanes = new Float64Array(LANES);
  readonly #factors = Float64Array.from(randomFillSync(new Uint32Array(WORDS_MAX + 2)), (n) => n >>> 5);

  /**
   * @param ranges up to `end`, pairs of a start and an end offset in `view`.
   * @returns false if the input is longer than about 2 KiB.
   */
  compute(view: DataView, ranges: Int32Array, end: number): boolean {
    const factors = this.#factors;
    let a = 0;
    let b = 0;
    let c = 0;
    let first = factors[0] as number;
    let second = factors[1] as number;
    let next = 2;
    for (let range = 0; range < end; range += 2) {
      let at = ranges[range] as number;
      const to = ranges[range + 1] as number;
      if (next + ((to - at) >> 1) > WORDS_MAX - 2) return false;
      // A range begins with its length plus 1, and its first byte if the length is odd.
      let low = to - at + 1;
      let high = (to - at) & 1 ? view.getUint8(at++) : 0;
      for (;;) {
        const third = factors[next] as number;
        const fourth = factors[next + 1] as number;
        a += low * first + high * second;
        b += low * second + high * third;
        c += low * third + high * fourth;
        first = third;
        second = fourth;
        next += 2;
        if (at >= to) break;
        const words = at + 4 <= to ? view.getInt32(at, true) : view.getUint16(at, true);
        low = words & 0xffff;
        high = words >>> 16;
        at += 4;
      }
    }
    const { lanes } = this;
    lanes[0] = a;
    lanes[1] = b;
    lanes[2] = c;
    return true;
  }
}
