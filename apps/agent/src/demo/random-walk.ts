/** Seeded random walks for synthetic hosts, so that a demo is reproducible. */
import type { Random } from '@ringwatch/kernel';

/** A generator with a 32-bit seed (mulberry32, T. Ettinger). It is not cryptographically secure. */
export function seededRandom(seed: number): Random {
  let state = seed >>> 0;
  return {
    next: () => {
      state = (state + 0x6d2b79f5) >>> 0;
      let z = Math.imul(state ^ (state >>> 15), state | 1);
      z ^= z + Math.imul(z ^ (z >>> 7), z | 61);
      return ((z ^ (z >>> 14)) >>> 0) / 2 ** 32;
    },
  };
}

export interface WalkRange {
  readonly min: number;
  readonly max: number;
  /** The mean to which the value reverts. */
  readonly home: number;
  /** The maximum change per second, apart from occasional jumps. */
  readonly step: number;
}

/** A longer step would forget the previous value, and turn the walk into noise. */
const STEP_MAX_SECONDS = 3;

/** A mean-reverting random walk with occasional jumps, which resembles load. */
export class RandomWalk {
  readonly #random: Random;
  readonly #range: WalkRange;
  #value: number;

  constructor(random: Random, range: WalkRange) {
    this.#random = random;
    this.#range = range;
    this.#value = range.home;
  }

  get value(): number {
    return this.#value;
  }

  /** Advances the walk by `elapsedSeconds` and returns the new value. */
  advance(elapsedSeconds: number): number {
    const seconds = Math.min(STEP_MAX_SECONDS, elapsedSeconds);
    const { min, max, home, step } = this.#range;
    const jump = this.#random.next() < 0.004 * seconds ? 20 : 1;
    const wander = (this.#random.next() - 0.5) * 2 * step * jump * Math.sqrt(seconds);
    const pull = (home - this.#value) * Math.min(1, 0.02 * seconds);
    this.#value = Math.min(max, Math.max(min, this.#value + wander + pull));
    return this.#value;
  }
}
