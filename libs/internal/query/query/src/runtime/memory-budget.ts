/**
 * Shares one memory budget among the running queries.
 *
 * 1. Queries run freely until they hold {@link CROWDED_PART} of the budget together. From then on, only one
 *    large query per lane continues: its leader. The other large queries wait at their next checkpoint.
 * 2. A leader never waits, and only its own limit refuses it. So every lane makes progress.
 * 3. If the queries still exceed the budget, the largest of the other queries are refused as retryable.
 *    Rules, and parts of other queries, are never refused here.
 *
 * Tested by memory-budget.spec.ts.
 */
import { Fault } from '@ringwatch/kernel';

/** The rest is for the growth of the leaders. */
const CROWDED_PART = 1 / 4;
/** A query below this part of the budget never waits, so charts finish beside large queries. */
const LARGE_PART = 1 / 64;

export interface MemoryUser {
  /** Queries wait only for a leader of their own lane. */
  readonly lane: object;
  readonly signal: AbortSignal;
  /** Called when the query becomes its lane's leader. It must then wait for no other query. */
  readonly onLead: () => void;
  /** Aborts the query. Undefined if the query is never refused. */
  readonly refuse: ((fault: Fault) => void) | undefined;
}

export interface MemoryAccount {
  /** Records memory that the query holds; a negative amount releases it. */
  readonly hold: (bytes: number) => void;
  /** Records the size of one of the query's buffers. The largest size counts until the query ends. */
  readonly reach: (bytes: number) => void;
  /** Returns a promise if the query has to wait. It also resolves when the query's signal aborts. */
  readonly pause: () => Promise<void> | undefined;
  /** Must be called when the query ends. */
  readonly close: () => void;
}

interface Query extends MemoryUser {
  bytes: number;
  bufferBytes: number;
  wait: PromiseWithResolvers<void> | undefined;
}

export class MemoryBudget {
  readonly #queries = new Set<Query>();
  /** Oldest first. */
  readonly #waiting = new Set<Query>();
  /** By lane. */
  readonly #leaders = new Map<object, Query>();
  #usedBytes = 0;

  constructor(private readonly bytesMax: number) {}

  get usedBytes(): number {
    return this.#usedBytes;
  }

  open({ lane, signal, onLead, refuse }: MemoryUser): MemoryAccount {
    const query: Query = { lane, signal, onLead, refuse, bytes: 0, bufferBytes: 0, wait: undefined };
    this.#queries.add(query);
    return {
      hold: (bytes) => this.#charge(query, bytes),
      reach: (bytes) => {
        if (bytes <= query.bufferBytes) return;
        this.#charge(query, bytes - query.bufferBytes);
        query.bufferBytes = bytes;
      },
      pause: () => (this.#claimTurn(query) ? undefined : this.#wait(query)),
      close: () => this.#close(query),
    };
  }

  /** Hot path. */
  #charge(query: Query, bytes: number): void {
    if (!this.#queries.has(query)) return;
    query.bytes += bytes;
    this.#usedBytes += bytes;
    if (bytes <= 0 || this.#usedBytes <= this.bytesMax) return;
    this.#claimTurn(query);
    this.#shed();
  }

  /** Returns whether the query may continue, and makes it the leader if its lane needs one. */
  #claimTurn(query: Query): boolean {
    if (this.#usedBytes <= this.bytesMax * CROWDED_PART) return true;
    if (query.bytes <= this.bytesMax * LARGE_PART || !this.#queries.has(query)) return true;
    if (!this.#leaders.has(query.lane)) {
      this.#leaders.set(query.lane, query);
      query.onLead();
    }
    return this.#leaders.get(query.lane) === query;
  }

  #wait(query: Query): Promise<void> {
    if (query.wait !== undefined) return query.wait.promise;
    query.wait = Promise.withResolvers();
    this.#waiting.add(query);
    const { promise, resolve } = query.wait;
    query.signal.addEventListener('abort', () => resolve(), { once: true });
    return promise;
  }

  /** A few small queries may stay, even if the leaders and the rules fill the budget. */
  #shed(): void {
    const candidates = [...this.#queries].filter(
      (query) => query.refuse !== undefined && this.#leaders.get(query.lane) !== query,
    );
    let candidateBytes = candidates.reduce((sum, { bytes }) => sum + bytes, 0);
    for (const query of candidates.sort((a, b) => b.bytes - a.bytes)) {
      if (this.#usedBytes <= this.bytesMax || candidateBytes <= this.bytesMax * LARGE_PART) return;
      candidateBytes -= query.bytes;
      query.refuse?.(this.#fullFault());
      this.#close(query);
    }
  }

  #close(query: Query): void {
    if (!this.#queries.delete(query)) return;
    this.#usedBytes -= query.bytes;
    this.#waiting.delete(query);
    query.wait?.resolve();
    if (this.#leaders.get(query.lane) === query) this.#leaders.delete(query.lane);
    for (const other of this.#waiting) {
      if (!this.#claimTurn(other)) continue;
      this.#waiting.delete(other);
      other.wait?.resolve();
      other.wait = undefined;
    }
  }

  #fullFault(): Fault {
    const detail =
      `cannot finish the query: the running queries need more than the ${this.bytesMax} bytes of memory ` +
      "that they share. Retry later, or raise the broker's --memory-bytes (RINGWATCH_MEMORY_BYTES)";
    return new Fault('unavailable', detail, { reason: 'query_memory_full', retryAfterMs: 1_000 });
  }
}
