/**
 * Expires items that no client renews. Timers are not persisted, so every item gets its full TTL again after
 * a restart.
 */
import { TIMER_MAX_MS, type Clock } from '@ringwatch/kernel';
import type { Expiring } from './consul-state.ts';

export class Expiry {
  /** The cancel function of each timer, by item name. */
  readonly #timers = new Map<string, () => void>();

  constructor(
    private readonly clock: Clock,
    private readonly onExpired: (expired: Expiring) => void,
  ) {}

  /** Sets the complete list of tracked items. Timers of items that are already tracked keep running. */
  follow(expiring: readonly Expiring[]): void {
    const names = new Set(expiring.map(nameOf));
    for (const [name, cancel] of this.#timers) {
      if (names.has(name)) continue;
      cancel();
      this.#timers.delete(name);
    }
    for (const one of expiring) if (!this.#timers.has(nameOf(one))) this.renew(one);
  }

  /** Restarts the item's TTL. */
  renew(expiring: Expiring): void {
    this.#timers.get(nameOf(expiring))?.();
    this.#wait(expiring, expiring.afterMs);
  }

  close(): void {
    this.follow([]);
  }

  /** Waits in steps, because a single timer is limited to about 25 days. */
  #wait(expiring: Expiring, leftMs: number): void {
    const name = nameOf(expiring);
    const stepMs = Math.min(leftMs, TIMER_MAX_MS);
    const cancel = this.clock.after(stepMs, () => {
      if (leftMs > stepMs) return this.#wait(expiring, leftMs - stepMs);
      this.#timers.delete(name);
      this.onExpired(expiring);
    });
    this.#timers.set(name, cancel);
  }
}

/** The name includes the TTL, so that a changed TTL starts a new timer. */
function nameOf({ kind, id, afterMs }: Expiring): string {
  return `${kind} ${id} ${afterMs}`;
}
