import { Fault } from './fault.ts';

/** A counting semaphore: limits the number of concurrent tasks and starts waiting tasks in FIFO order. */
export class Semaphore {
  #free: number;
  readonly #waiting = new Set<() => void>();

  /** @param count the maximum number of concurrent tasks. */
  constructor(count: number) {
    this.#free = count;
  }

  /** Number of waiting tasks. */
  get waiting(): number {
    return this.#waiting.size;
  }

  /** Runs `work` once a permit is free. @throws {Fault} `cancelled` if `signal` aborts while waiting. */
  async run<T>(work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    if (this.#free > 0) this.#free--;
    else await this.#acquire(signal);
    try {
      return await work();
    } finally {
      const [next] = this.#waiting;
      if (next === undefined) this.#free++;
      else next();
    }
  }

  #acquire(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        this.#waiting.delete(begin);
        signal?.removeEventListener('abort', abort);
      };
      const begin = (): void => {
        leave();
        resolve();
      };
      const abort = (): void => {
        leave();
        reject(new Fault('cancelled', 'the operation was cancelled while it was queued'));
      };
      if (signal?.aborted) return abort();
      this.#waiting.add(begin);
      signal?.addEventListener('abort', abort, { once: true });
    });
  }
}
