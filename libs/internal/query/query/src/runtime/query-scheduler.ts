/**
 * Decides which query runs next in the query thread.
 *
 * A query starts at once. When its work passes {@link SMALL_WORK_MAX}, it counts as large and continues only
 * while it holds one of a few slots. So large queries bound each other's memory and never block small
 * queries.
 */
import type { Pacer } from './pacer.ts';

/** Work is counted in samples, or in the equivalent of their cost. This is about 10 ms. */
export const SMALL_WORK_MAX = 1_000_000;

/** One query's place in the scheduler. */
export interface QueryTicket {
  readonly work: number;
  /**
   * Records work, and returns a promise if the query has to wait.
   * @throws the reason of the query's signal, after an abort.
   */
  checkpoint(work: number): Promise<void> | undefined;
  /** Must be called when the query ends. */
  release(): void;
}

export class QueryScheduler {
  #freeSlots: number;
  /** The large queries that wait for a slot, oldest first. */
  readonly #waiting = new Set<() => void>();

  /** @param isUrgent its large queries precede those of other schedulers, but yield to small queries. */
  constructor(
    slots: number,
    private readonly pacer: Pacer,
    private readonly isUrgent = false,
  ) {
    this.#freeSlots = slots;
  }

  admit(signal: AbortSignal): QueryTicket {
    let slot: Promise<void> | undefined;
    let hasSlot = false;
    let wake = (): void => undefined;
    const grant = (): void => {
      hasSlot = true;
      wake();
    };
    const check = (): void => signal.throwIfAborted();
    const ticket = {
      work: 0,
      checkpoint: (work: number): Promise<void> | undefined => {
        check();
        ticket.work += work;
        const rank = this.isUrgent ? Math.min(ticket.work, SMALL_WORK_MAX) : ticket.work;
        if (ticket.work <= SMALL_WORK_MAX || hasSlot) return this.pacer.pause(rank)?.then(check);
        slot ??= new Promise((resolve) => {
          wake = resolve;
          signal.addEventListener('abort', () => resolve(), { once: true });
          this.#waiting.add(grant);
          this.#grantSlots();
        });
        return slot.then(check);
      },
      release: (): void => {
        this.#waiting.delete(grant);
        if (hasSlot) this.#freeSlots++;
        hasSlot = false;
        this.#grantSlots();
      },
    };
    return ticket;
  }

  #grantSlots(): void {
    for (const grant of this.#waiting) {
      if (this.#freeSlots === 0) return;
      this.#waiting.delete(grant);
      this.#freeSlots--;
      grant();
    }
  }
}
