/**
 * Group commit: concurrent writes share one batch, and with it one log entry and its fsync.
 *
 * With nothing in flight, a batch is committed at the end of the event-loop tick. Otherwise it waits until
 * the batches in flight finish, or until it is full.
 */
import type { Fault } from '@ringwatch/kernel';

export interface GroupCommitOptions<Batch> {
  /** The size at which a batch is full. */
  readonly batchSize: number;
  readonly open: () => Batch;
  /** Stores a batch and settles its writes. It must not reject. */
  readonly commit: (batch: Batch) => Promise<void>;
  readonly reject: (batch: Batch, why: Fault) => void;
  /** Calls `run` at the end of the event-loop tick. */
  readonly defer: (run: () => void) => void;
}

export class GroupCommit<Batch extends { readonly size: number }> {
  #staged: Batch | undefined;
  #inFlight = 0;
  #inFlightSize = 0;
  #isDeferred = false;
  #stopFault: Fault | undefined;

  constructor(private readonly options: GroupCommitOptions<Batch>) {}

  /** The size of the staged batch and of those in flight. */
  get waitingSize(): number {
    return this.#inFlightSize + (this.#staged?.size ?? 0);
  }

  /** Once it is defined, nothing may be staged. */
  get stopFault(): Fault | undefined {
    return this.#stopFault;
  }

  /** Returns a batch that is not full. The caller adds to it, and then calls {@link schedule}. */
  stage(): Batch {
    if (this.#isFull()) this.#flush();
    this.#staged ??= this.options.open();
    return this.#staged;
  }

  schedule(): void {
    if (this.#isFull()) this.#flush();
    else if (this.#inFlight === 0) this.#flushLater();
  }

  /** Rejects the staged batch. Batches in flight complete. */
  stop(why: Fault): void {
    this.#stopFault = why;
    if (this.#staged !== undefined) this.options.reject(this.#staged, why);
    this.#staged = undefined;
  }

  #isFull(): boolean {
    return (this.#staged?.size ?? 0) >= this.options.batchSize;
  }

  #flushLater(): void {
    if (this.#isDeferred) return;
    this.#isDeferred = true;
    this.options.defer(() => {
      this.#isDeferred = false;
      this.#flush();
    });
  }

  #flush(): void {
    const batch = this.#staged;
    if (batch === undefined) return;
    this.#staged = undefined;
    this.#inFlight++;
    this.#inFlightSize += batch.size;
    void this.options.commit(batch).finally(() => {
      this.#inFlight--;
      this.#inFlightSize -= batch.size;
      if (this.#inFlight === 0) this.#flush();
    });
  }
}
