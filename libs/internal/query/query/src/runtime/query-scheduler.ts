/**
 * Decides which query runs next in the query thread.
 *
 * 1. A query starts at once. When its work passes {@link SMALL_WORK_MAX}, it continues only while it holds
 *    one of a few slots. So large queries bound each other's memory and never block small queries.
 * 2. While all slots are taken, one more query at a time runs up to {@link EXPRESS_WORK_MAX}. So a chart
 *    finishes beside the long queries of another viewer.
 * 3. A query that passes that limit waits for a slot, and keeps its memory. At most as many do so as there
 *    are slots; a further one blocks the express slot instead.
 */
import type { Pacer } from './pacer.ts';

/** Work is counted in samples, or in the equivalent of their cost. This is about 10 ms. */
export const SMALL_WORK_MAX = 1_000_000;
export const EXPRESS_WORK_MAX = 50 * SMALL_WORK_MAX;

/** One query's place in the scheduler. */
export interface QueryTicket {
  readonly work: number;
  /**
   * Records work, and returns a promise if the query has to wait.
   * @throws the reason of the query's signal, after an abort.
   */
  checkpoint(work: number): Promise<void> | undefined;
  /** Gives the query a slot at once, even if all slots are taken. */
  promote(): void;
  /** Must be called when the query ends. */
  release(): void;
}

interface Query {
  work: number;
  /** Set while it waits. */
  wait?: { readonly ended: Promise<void>; readonly end: () => void } | undefined;
}

export class QueryScheduler {
  readonly #holders = new Set<Query>();
  #express: Query | undefined;
  /** The queries that have left the express slot, and wait for a slot. */
  readonly #parked = new Set<Query>();
  /** Oldest first. */
  readonly #waiting = new Set<Query>();

  /** @param isUrgent its large queries precede those of other schedulers, but yield to small queries. */
  constructor(
    private readonly slots: number,
    private readonly pacer: Pacer,
    private readonly isUrgent = false,
  ) {}

  admit(signal: AbortSignal): QueryTicket {
    const check = (): void => signal.throwIfAborted();
    const query: Query & QueryTicket = {
      work: 0,
      checkpoint: (work) => {
        check();
        query.work += work;
        if (!this.#mayRun(query)) return this.#wait(query, signal).then(check);
        return this.pacer
          .pause(this.isUrgent ? Math.min(query.work, SMALL_WORK_MAX) : query.work)
          ?.then(check);
      },
      promote: () => {
        this.#leave(query);
        this.#holders.add(query);
        this.#grantSlots();
      },
      release: () => {
        this.#leave(query);
        this.#holders.delete(query);
        this.#grantSlots();
      },
    };
    return query;
  }

  #mayRun(query: Query): boolean {
    if (query.work <= SMALL_WORK_MAX || this.#holders.has(query)) return true;
    return this.#express === query && query.work <= EXPRESS_WORK_MAX;
  }

  #wait(query: Query, signal: AbortSignal): Promise<void> {
    if (query.wait !== undefined) return query.wait.ended;
    let end = (): void => undefined;
    const ended = new Promise<void>((resolve) => (end = resolve));
    signal.addEventListener('abort', end, { once: true });
    query.wait = { ended, end };
    this.#waiting.add(query);
    this.#grantSlots();
    return ended;
  }

  #grantSlots(): void {
    for (const query of this.#waiting) {
      if (this.#holders.size >= this.slots) break;
      this.#leave(query);
      this.#holders.add(query);
    }
    if (this.#express?.wait !== undefined && this.#parked.size < this.slots) {
      this.#parked.add(this.#express);
      this.#express = undefined;
    }
    if (this.#express !== undefined) return;
    for (const query of this.#waiting) {
      if (query.work > EXPRESS_WORK_MAX) continue;
      this.#leave(query);
      this.#express = query;
      return;
    }
  }

  /** Ends the query's wait, and frees its express slot. */
  #leave(query: Query): void {
    query.wait?.end();
    query.wait = undefined;
    this.#waiting.delete(query);
    this.#parked.delete(query);
    if (this.#express === query) this.#express = undefined;
  }
}
