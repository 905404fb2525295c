/**
 * Coalesces concurrent reads of the same key. Unlike Go's singleflight, a caller never joins a read that is
 * already in flight. It shares the next read, so the result includes every write that completed before the
 * call.
 */
interface Reads<Result> {
  running: Promise<Result> | undefined;
  /** The next read. It starts when the running read ends, or after the current tick if none is running. */
  next: Promise<Result> | undefined;
}

export class SingleFlight<Result> {
  readonly #reads = new Map<string, Reads<Result>>();

  /** Returns the result of `read`, or of the read of another caller that requested the same `key`. */
  run(key: string, read: () => Promise<Result>): Promise<Result> {
    const reads = this.#reads.get(key) ?? { running: undefined, next: undefined };
    this.#reads.set(key, reads);
    reads.next ??= Promise.resolve(reads.running)
      .catch(() => undefined)
      .then(() => this.#begin(key, reads, read));
    return reads.next;
  }

  #begin(key: string, reads: Reads<Result>, read: () => Promise<Result>): Promise<Result> {
    const running = read();
    reads.running = running;
    reads.next = undefined;
    const end = (): void => {
      if (reads.next === undefined) this.#reads.delete(key);
    };
    running.then(end, end);
    return running;
  }
}
