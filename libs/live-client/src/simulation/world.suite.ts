/** Virtual time and seeded randomness for one run of the simulation. */
import { randomBelow, type Clock, type Random } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';

/** Timers are rounded up to this step, and promises settle once per step. `FakeClock` is too slow here. */
const STEP_MS = 20;

export class World implements Clock {
  readonly random: Random;
  /** How often each event of interest occurred, to show that a run exercised it. */
  readonly counts: Record<string, number> = {};
  readonly #timers = new Map<number, Set<() => void>>();
  #step = 0;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
  }

  nowMs(): number {
    return 1_700_000_000_000 + this.monotonicMs();
  }

  monotonicMs(): number {
    return this.#step * STEP_MS;
  }

  after(delayMs: number, fire: () => void): () => void {
    const step = this.#step + Math.max(1, Math.ceil(delayMs / STEP_MS));
    const timers = this.#timers.get(step) ?? new Set();
    const timer = (): void => fire();
    this.#timers.set(step, timers.add(timer));
    return () => void timers.delete(timer);
  }

  async advance(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= STEP_MS) {
      for (const fire of this.#timers.get(++this.#step) ?? []) fire();
      if (this.#timers.delete(this.#step)) await new Promise((resolve) => setImmediate(resolve));
    }
  }

  below(bound: number): number {
    return randomBelow(this.random, bound);
  }

  chance(probability: number): boolean {
    return this.random.next() < probability;
  }

  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)] as T;
  }

  count(event: string, amount = 1): void {
    this.counts[event] = (this.counts[event] ?? 0) + amount;
  }
}
