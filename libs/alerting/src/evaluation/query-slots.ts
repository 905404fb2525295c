/**
 * Limits the rule queries in flight. A query waits only for queries of a similar interval and speed, so a
 * backlog that is harmless at one minute cannot make a rule with 5 s miss its evaluation.
 */
import { Semaphore } from '@ringwatch/kernel';
import type { Rule } from '../rule.ts';

/** Per class of intervals. Concurrent queries share read barriers and wake-ups. */
const QUERIES_MAX = { fast: 8, slow: 2 };
const SLOW_QUERY_MS = 1_000;
/** The longest interval of each class. Longer intervals form the last class. */
const CLASS_BOUNDS_MS = [3_000, 10_000, 30_000];

export class QuerySlots {
  readonly #queues = new Map<string, Semaphore>();
  /** The expressions whose last query was slow. */
  readonly #slow = new Set<string>();

  run<T>({ expression, intervalMs }: Rule, query: () => Promise<T>): Promise<T> {
    const speed = this.#slow.has(expression) ? 'slow' : 'fast';
    const name = `${speed} ${CLASS_BOUNDS_MS.findIndex((boundMs) => intervalMs <= boundMs)}`;
    const queue = this.#queues.get(name) ?? new Semaphore(QUERIES_MAX[speed]);
    this.#queues.set(name, queue);
    return queue.run(query);
  }

  recordDuration(expression: string, durationMs: number): void {
    if (durationMs > SLOW_QUERY_MS) this.#slow.add(expression);
    else this.#slow.delete(expression);
  }

  removeExpression(expression: string): void {
    this.#slow.delete(expression);
  }
}
