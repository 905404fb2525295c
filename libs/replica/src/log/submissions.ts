/**
 * Group commit: combines the reports of concurrent requests, so that they share one log entry and its fsync,
 * or one request to the leader.
 *
 * 1. With nothing in flight, reports are sent at the end of the event-loop tick. Otherwise they are batched
 * until the writes in flight finish or the batch reaches {@link ENTRY_BYTES}.
 * 2. Each submission receives the statuses of its own reports, in order.
 * 3. Submissions that are too large together are stored one by one.
 * 4. The queue is bounded. Submissions beyond the limit are refused immediately.
 */
import { Fault } from '@ringwatch/kernel';
import { selectedBytes, type Selection } from '@ringwatch/metrics';

/** A batch is sent as soon as it reaches this size. */
export const ENTRY_BYTES = 256 * 1024;
/** The limit of queued bytes, including those in flight. */
const WAITING_BYTES_MAX = 32 * 1024 * 1024;
const RETRY_AFTER_MS = 1_000;

export interface Outcome {
  /** Log index at which the reports were applied. */
  readonly index: number;
  /** A `ReportStatus` per report. */
  readonly statuses: Uint8Array;
}

interface Submission {
  readonly selection: Selection;
  readonly bytes: number;
  readonly resolve: (outcome: Outcome) => void;
  readonly reject: (error: unknown) => void;
}

export interface SubmissionsOptions {
  /** Resolves when all reports are durable and applied. The statuses follow the order of the selections. */
  readonly store: (selections: readonly Selection[]) => Promise<Outcome>;
  /** Calls `run` at the end of the event-loop tick. */
  readonly defer: (run: () => void) => void;
}

export class Submissions {
  #staged: Submission[] = [];
  #stagedBytes = 0;
  #inFlightBytes = 0;
  #inFlight = 0;
  #isDeferred = false;
  #stopFault: Fault | undefined;

  constructor(private readonly options: SubmissionsOptions) {}

  /** Resolves when the selected reports are durable and applied. @throws {Fault} if they were not stored. */
  submit(selection: Selection): Promise<Outcome> {
    if (this.#stopFault !== undefined) return Promise.reject(this.#stopFault);
    const bytes = selectedBytes(selection);
    if (this.#stagedBytes + this.#inFlightBytes + bytes > WAITING_BYTES_MAX)
      return Promise.reject(queueFull());
    return new Promise((resolve, reject) => {
      this.#staged.push({ selection, bytes, resolve, reject });
      this.#stagedBytes += bytes;
      if (this.#stagedBytes >= ENTRY_BYTES) this.#flush();
      else if (this.#inFlight === 0) this.#flushLater();
    });
  }

  /** Stops accepting submissions. Staged ones are rejected with `why`, and those in flight complete. */
  stop(why: Fault): void {
    this.#stopFault = why;
    for (const { reject } of this.#staged.splice(0)) reject(why);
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
    const staged = this.#staged;
    if (staged.length === 0) return;
    const bytes = this.#stagedBytes;
    this.#staged = [];
    this.#stagedBytes = 0;
    this.#inFlight++;
    this.#inFlightBytes += bytes;
    void this.#store(staged).finally(() => {
      this.#inFlightBytes -= bytes;
      if (--this.#inFlight === 0) this.#flush();
    });
  }

  async #store(staged: readonly Submission[]): Promise<void> {
    try {
      const { index, statuses } = await this.options.store(staged.map(({ selection }) => selection));
      let from = 0;
      for (const { selection, resolve } of staged) {
        resolve({ index, statuses: statuses.subarray(from, (from += selection.records.length)) });
      }
    } catch (error) {
      const isTooLarge = error instanceof Fault && error.reason === 'entry_too_large';
      if (isTooLarge && staged.length > 1) await Promise.all(staged.map((one) => this.#store([one])));
      else for (const { reject } of staged) reject(error);
    }
  }
}

function queueFull(): Fault {
  const options = { reason: 'log_queue_full', retryAfterMs: RETRY_AFTER_MS };
  return new Fault(
    'unavailable',
    `the write queue of this partition is full (limit ${WAITING_BYTES_MAX / 2 ** 20} MiB); retry in 1 s`,
    options,
  );
}
