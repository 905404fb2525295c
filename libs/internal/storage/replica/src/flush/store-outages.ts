import type { Logger } from '@ringwatch/kernel';

/** Logs the start and the end of a store's outage once, however many flushers write to the store. */
export class StoreOutages {
  /** The failing flushers, by target id. An entry lasts until the recovery is logged. */
  readonly #failing = new Map<string, Set<object>>();

  constructor(private readonly logger: Logger) {}

  recordFailure(target: string, flusher: object, error: string): void {
    if (!this.#failing.has(target)) {
      this.logger.warn({ target, error }, 'cannot write reports to the store; retrying');
      this.#failing.set(target, new Set());
    }
    this.#failing.get(target)?.add(flusher);
  }

  recordSuccess(target: string, flusher: object): void {
    this.release(target, flusher);
    if (this.#failing.get(target)?.size !== 0) return;
    this.#failing.delete(target);
    this.logger.info({ target }, 'the store accepts reports again');
  }

  /** A stopped flusher neither prolongs nor ends an outage. */
  release(target: string, flusher: object): void {
    this.#failing.get(target)?.delete(flusher);
  }
}
