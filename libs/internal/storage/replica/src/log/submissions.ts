/**
 * Group commit: combines the reports of concurrent requests, so that they share one log entry and its fsync,
 * or one request to the leader.
 *
 * 1. A batch is full at {@link ENTRY_BYTES}.
 * 2. Each submission receives the statuses of its own reports, in order.
 * 3. Submissions that are too large together are stored one by one.
 * 4. The queue is bounded. Submissions beyond the limit are refused immediately.
 */
import { Fault } from '@ringwatch/kernel';
import { selectedBytes, type Selection } from '@ringwatch/metrics';
import { GroupCommit } from './group-commit.ts';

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
  readonly resolve: (outcome: Outcome) => void;
  readonly reject: (error: unknown) => void;
}

export interface SubmissionsOptions {
  /** Resolves when all reports are durable and applied. The statuses follow the order of the selections. */
  readonly store: (selections: readonly Selection[]) => Promise<Outcome>;
  /** Calls `run` at the end of the event-loop tick. */
  readonly defer: (run: () => void) => void;
}

interface Batch {
  readonly submissions: Submission[];
  /** In bytes. */
  size: number;
}

export class Submissions {
  readonly #commits: GroupCommit<Batch>;

  constructor(private readonly options: SubmissionsOptions) {
    this.#commits = new GroupCommit<Batch>({
      batchSize: ENTRY_BYTES,
      open: () => ({ submissions: [], size: 0 }),
      commit: ({ submissions }) => this.#store(submissions),
      reject: ({ submissions }, why) => submissions.forEach(({ reject }) => reject(why)),
      defer: (run) => options.defer(run),
    });
  }

  /** Resolves when the selected reports are durable and applied. @throws {Fault} if they were not stored. */
  submit(selection: Selection): Promise<Outcome> {
    const { stopFault, waitingSize } = this.#commits;
    if (stopFault !== undefined) return Promise.reject(stopFault);
    const bytes = selectedBytes(selection);
    if (waitingSize + bytes > WAITING_BYTES_MAX) return Promise.reject(queueFull());
    return new Promise((resolve, reject) => {
      const batch = this.#commits.stage();
      batch.submissions.push({ selection, resolve, reject });
      batch.size += bytes;
      this.#commits.schedule();
    });
  }

  /** Stops accepting submissions. Staged ones are rejected with `why`, and those in flight complete. */
  stop(why: Fault): void {
    this.#commits.stop(why);
  }

  async #store(staged: readonly Submission[]): Promise<void> {
    try {
      const { index, statuses } = await this.options.store(staged.map(({ selection }) => selection));
      let from = 0;
      for (const { selection, resolve } of staged) {
        const to = from + selection.records.length;
        resolve({ index, statuses: statuses.subarray(from, to) });
        from = to;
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
