/**
 * Lets equal queries share one broker call and its result.
 *
 * 1. A caller receives only the result of a call that began less than its maximum age ago. The result thus
 *    has every report that was acknowledged at least that long before the caller's request.
 * 2. A call is cancelled when its last caller has left, and no caller joins it afterwards.
 * 3. Errors and partial results reach the callers that were waiting, and are not kept.
 *
 * Tested against a model in shared-results.spec.ts.
 */
import { Fault, type Clock } from '@ringwatch/kernel';
import { LRUCache } from 'lru-cache';

/** A longer maximum age counts as this. */
export const AGE_MS_MAX = 5_000;
/** The estimated size of an entry's objects. */
const ENTRY_BYTES = 500;

export interface SharedQuery<T> {
  /** Equal keys must mean equal queries with equal scopes. */
  readonly key: string;
  readonly maxAgeMs: number;
  readonly signal: AbortSignal;
  readonly run: (signal: AbortSignal) => Promise<T>;
  /** Returns the result's size, or undefined if it must not be kept. */
  readonly bytesOf: (result: T) => number | undefined;
}

export interface SharedResult<T> {
  readonly result: T;
  /** `shared`: the caller joined a call in flight. */
  readonly outcome: 'hit' | 'shared' | 'miss';
  /** How long before the request the call began. */
  readonly ageMs: number;
}

interface Call {
  readonly startedMs: number;
  readonly result: Promise<unknown>;
  readonly controller: AbortController;
  callers: number;
}

interface Entry {
  readonly startedMs: number;
  readonly result: unknown;
}

export class SharedResults {
  readonly #entries: LRUCache<string, Entry>;
  /** The newest call in flight for each key. */
  readonly #calls = new Map<string, Call>();
  readonly #counts = { hits: 0, misses: 0 };
  #stopSweep: (() => void) | undefined;

  /** @param bytesMax at least 1. */
  constructor(
    bytesMax: number,
    private readonly clock: Clock,
  ) {
    this.#entries = new LRUCache({ maxSize: bytesMax });
  }

  get usage(): { readonly hits: number; readonly misses: number; readonly bytes: number } {
    return { ...this.#counts, bytes: this.#entries.calculatedSize };
  }

  /** @throws {Fault} the query's own, or `cancelled` when the caller's signal aborts. */
  async get<T>(query: SharedQuery<T>): Promise<SharedResult<T>> {
    const { key, signal } = query;
    if (signal.aborted) throw cancelled();
    const nowMs = this.clock.monotonicMs();
    const ifFresh = <E extends { readonly startedMs: number }>(known: E | undefined): E | undefined =>
      known && nowMs - known.startedMs < Math.min(query.maxAgeMs, AGE_MS_MAX) ? known : undefined;
    const [entry, running] = [ifFresh(this.#entries.get(key)), ifFresh(this.#calls.get(key))];
    this.#counts[entry === undefined && running === undefined ? 'misses' : 'hits']++;
    if (entry !== undefined)
      return { result: entry.result as T, outcome: 'hit', ageMs: nowMs - entry.startedMs };
    const call = running ?? this.#start(query, nowMs);
    const result = (await this.#join(key, call, signal)) as T;
    return { result, outcome: running === undefined ? 'miss' : 'shared', ageMs: nowMs - call.startedMs };
  }

  /** No later caller receives the result of a call that has begun by now. */
  clear(): void {
    this.#entries.clear();
    this.#calls.clear();
    this.#stopSweep?.();
    this.#stopSweep = undefined;
  }

  #start<T>({ key, run, bytesOf }: SharedQuery<T>, startedMs: number): Call {
    const controller = new AbortController();
    const running = run(controller.signal);
    const call: Call = { startedMs, controller, result: running, callers: 0 };
    this.#calls.set(key, call);
    const keep = (result: T): void => {
      const bytes = this.#retire(key, call) ? bytesOf(result) : undefined;
      if (bytes === undefined) return;
      this.#entries.set(key, { startedMs, result }, { size: ENTRY_BYTES + 2 * key.length + bytes });
      this.#stopSweep ??= this.clock.after(AGE_MS_MAX, () => this.#sweep());
    };
    running.then(keep, () => this.#retire(key, call));
    return call;
  }

  #join(key: string, call: Call, signal: AbortSignal): Promise<unknown> {
    call.callers++;
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        reject(cancelled());
        if (--call.callers > 0) return;
        this.#retire(key, call);
        call.controller.abort();
      };
      signal.addEventListener('abort', leave);
      void call.result.then(resolve, reject).finally(() => signal.removeEventListener('abort', leave));
    });
  }

  /** @returns false if the call was cancelled, cleared or replaced before. */
  #retire(key: string, call: Call): boolean {
    return this.#calls.get(key) === call && this.#calls.delete(key);
  }

  /** Frees the results that no caller may receive any more. */
  #sweep(): void {
    const oldestMs = this.clock.monotonicMs() - AGE_MS_MAX;
    for (const [key, { startedMs }] of Array.from(this.#entries.entries()))
      if (startedMs <= oldestMs) this.#entries.delete(key);
    this.#stopSweep = this.#entries.size > 0 ? this.clock.after(AGE_MS_MAX, () => this.#sweep()) : undefined;
  }
}

function cancelled(): Fault {
  return new Fault('cancelled', 'the caller cancelled the query');
}
