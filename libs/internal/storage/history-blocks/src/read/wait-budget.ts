/** The time that one query may spend waiting for remote buckets. Concurrent waits count once. */
import { TIMER_MAX_MS, type Clock } from '@ringwatch/kernel';
import { bucketUnavailable } from '../bucket/bucket-fault.ts';

export class WaitBudget {
  /** Each function rejects one wait. */
  readonly #waits = new Set<(reason: unknown) => void>();
  #leftMs: number;
  #stopCounting: (() => void) | undefined;

  constructor(
    private readonly limitMs: number,
    private readonly clock: Clock,
    private readonly signal: AbortSignal,
  ) {
    this.#leftMs = Math.min(limitMs, TIMER_MAX_MS);
  }

  get isSpent(): boolean {
    return this.#leftMs <= 0 || this.signal.aborted;
  }

  /** Starts `fetch` and waits for it. @throws {Fault} `unavailable` at the limit, or the signal's reason. */
  wait(fetch: () => Promise<unknown>): Promise<unknown> {
    if (this.isSpent) return Promise.reject(this.#reason());
    return new Promise((resolve, reject) => {
      const fetched = fetch();
      this.#waits.add(reject);
      this.#stopCounting ??= this.#startCounting();
      void fetched.finally(() => this.#leave(reject)).then(resolve, reject);
    });
  }

  #startCounting(): () => void {
    const startMs = this.clock.monotonicMs();
    const expire = (): void => {
      this.#leftMs = 0;
      const reason = this.#reason();
      for (const reject of this.#waits) {
        reject(reason);
        this.#leave(reject);
      }
    };
    const cancel = this.clock.after(this.#leftMs, expire);
    this.signal.addEventListener('abort', expire);
    return () => {
      cancel();
      this.signal.removeEventListener('abort', expire);
      this.#leftMs -= this.clock.monotonicMs() - startMs;
    };
  }

  #leave(wait: (reason: unknown) => void): void {
    this.#waits.delete(wait);
    if (this.#waits.size > 0) return;
    this.#stopCounting?.();
    this.#stopCounting = undefined;
  }

  #reason(): Error {
    if (this.signal.aborted) return this.signal.reason as Error;
    const remedy =
      "narrow the query, check the bucket's latency, or raise " +
      '--query-timeout-ms (RINGWATCH_QUERY_TIMEOUT_MS)';
    return bucketUnavailable(
      `the query reached its limit of ${this.limitMs} ms of waiting for buckets; ${remedy}`,
    );
  }
}
