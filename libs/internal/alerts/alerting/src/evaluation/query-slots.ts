/**
 * Limits the rule queries in flight. A query waits only for queries of a similar interval and speed, so a
 * backlog that is harmless at one minute cannot make a rule with 5 s miss its evaluation.
 */
import { Semaphore } from '@ringwatch/kernel';
import type { Rule } from '../rule.ts';

/**
 * Per class of intervals. Concurrent fast queries share read barriers and wake-ups. The first queries of a
 * leader may have to scan, and many scans would delay both replication and the loading of the head.
 */
const QUERIES_MAX = { fast: 8, slow: 4, unknown: 4 };
const SLOW_QUERY_MS = 1_000;
/** The longest interval of each class. Longer intervals form the last class. */
const CLASS_BOUNDS_MS = [3_000, 10_000, 30_000];

export class QuerySlots {
  readonly #queues = new Map<string, Semaphore>();
  /** The speed of each expression's last query. */
  readonly #speeds = new Map<string, 'fast' | 'slow'>();

  run<T>({ expression, intervalMs }: Rule, query: () => Promise<T>): Promise<T> {
    const speed = this.#speeds.get(expression) ?? 'unknown';
    const name = `${speed} ${CLASS_BOUNDS_MS.findIndex((boundMs) => intervalMs <= boundMs)}`;
    const queue = this.#queues.getOrInsertComputed(name, () => new Semaphore(QUERIES_MAX[speed]));
    return queue.run(query);
  }

  recordDuration(expression: string, durationMs: number): void {
    this.#speeds.set(expression, durationMs > SLOW_QUERY_MS ? 'slow' : 'fast');
  }

  removeExpression(expression: string): void {
    this.#speeds.delete(expression);
  }
}
