/**
 * Group commit for samples: concurrent writes share log entries, and a large write is split over several.
 *
 * 1. An entry is full at {@link ENTRY_SAMPLES}. It exceeds them to complete a histogram sample.
 * 2. A write resolves when all its entries are applied. If one fails, the others may still be stored, which
 *    is safe because the sender's retry is idempotent.
 * 3. The queue is bounded. Writes beyond the limit are refused immediately.
 */
import { Fault } from '@ringwatch/kernel';
import type { SampleSlice } from '@ringwatch/partition';
import { findCut, type HostSamples, type MetricMetadata } from '@ringwatch/samples';
import { GroupCommit } from './group-commit.ts';

export interface SampleWrite {
  /** The samples must not be modified until the write has settled. */
  readonly hosts: readonly HostSamples[];
  readonly metadata: readonly MetricMetadata[];
  /** True for results of rules, which do not make their host count as alive. */
  readonly isDerived?: boolean | undefined;
  /** The client to whose share the new series count. */
  readonly sender?: string | undefined;
  /**
   * True if the hosts have only whole samples of a `HistogramWriter`. The leader then admits all
   * cells of a sample or none, and `accepted` counts samples.
   */
  readonly areHistograms?: boolean | undefined;
}

/** Samples of one host that were not stored. An immediate retry would be refused too. */
export interface SampleRefusal {
  readonly hostId: string;
  readonly count: number;
  /** The reason for the first of these samples. */
  readonly fault: Fault;
}

export interface SampleOutcome {
  /** The accepted samples are applied at this log index. */
  readonly index: number;
  /** The number of samples that were logged, including repeats of earlier samples. */
  readonly accepted: number;
  readonly refusals: readonly SampleRefusal[];
}

/** Collects the outcome of one write from its slices. */
export class SampleTally {
  accepted = 0;
  readonly refusals = new Map<string, SampleRefusal>();

  refuse(hostId: string, count: number, fault: Fault): void {
    const known = this.refusals.get(hostId);
    this.refusals.set(hostId, { hostId, count: count + (known?.count ?? 0), fault: known?.fault ?? fault });
  }
}

export interface TalliedSlice extends SampleSlice {
  readonly tally: SampleTally;
  readonly areHistograms?: boolean | undefined;
  readonly sender?: string | undefined;
}

export interface SampleSubmissionsOptions {
  /** Logs the slices and fills their tallies. Resolves with an index at which they are all applied. */
  readonly store: (slices: readonly TalliedSlice[], metadata: readonly MetricMetadata[]) => Promise<number>;
  /** Calls `run` at the end of the event-loop tick. */
  readonly defer: (run: () => void) => void;
}

/** About 300 KiB of log for known series. */
export const ENTRY_SAMPLES = 32_768;
/** The limit of queued samples, including those in flight. A larger write is admitted to an empty queue. */
export const WAITING_SAMPLES_MAX = 2_000_000;
const RETRY_AFTER_MS = 1_000;

/** The content of one entry. Each metric description counts as one sample. */
class Batch {
  readonly slices: TalliedSlice[] = [];
  readonly metadata: MetricMetadata[] = [];
  size = 0;
  resolve: (index: number) => void = () => undefined;
  reject: (error: unknown) => void = () => undefined;
  readonly stored = new Promise<number>((resolve, reject) => {
    this.resolve = resolve;
    this.reject = reject;
  });
}

export class SampleSubmissions {
  readonly #commits: GroupCommit<Batch>;

  constructor({ store, defer }: SampleSubmissionsOptions) {
    this.#commits = new GroupCommit({
      batchSize: ENTRY_SAMPLES,
      open: () => new Batch(),
      commit: (batch) => store(batch.slices, batch.metadata).then(batch.resolve, batch.reject),
      reject: (batch, why) => batch.reject(why),
      defer,
    });
  }

  /** Resolves when the write is durable and applied. @throws {Fault} if a part of it may not be stored. */
  async submit(write: SampleWrite): Promise<SampleOutcome> {
    const { hosts, metadata, isDerived = false, sender, areHistograms } = write;
    const { stopFault, waitingSize: waiting } = this.#commits;
    if (stopFault !== undefined) throw stopFault;
    const size = hosts.reduce((sum, samples) => sum + samples.size, metadata.length);
    if (waiting > 0 && waiting + size > WAITING_SAMPLES_MAX) throw queueFull();
    const tally = new SampleTally();
    const first = this.#commits.stage();
    const stored = new Set([first.stored]);
    for (const family of metadata) first.metadata.push(family);
    first.size += metadata.length;
    for (const samples of hosts) {
      for (let from = 0; from < samples.size;) {
        const batch = this.#commits.stage();
        const to = findCut(samples, Math.min(samples.size, from + ENTRY_SAMPLES - batch.size));
        batch.slices.push({ samples, from, to, isDerived, sender, areHistograms, tally });
        batch.size += to - from;
        stored.add(batch.stored);
        from = to;
      }
    }
    this.#commits.schedule();
    const index = Math.max(...(await Promise.all(stored)));
    return { index, accepted: tally.accepted, refusals: [...tally.refusals.values()] };
  }

  /** Stops accepting writes. Staged ones are rejected with `why`, and those in flight complete. */
  stop(why: Fault): void {
    this.#commits.stop(why);
  }
}

function queueFull(): Fault {
  return new Fault(
    'unavailable',
    `the sample queue of this partition is full (limit ${WAITING_SAMPLES_MAX} samples); retry in 1 s`,
    { reason: 'log_queue_full', retryAfterMs: RETRY_AFTER_MS },
  );
}
