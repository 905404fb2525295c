/** The hosted replicas share the log limit. Replicas above an equal share are truncated first. */
import type { RaftThread } from '@ringwatch/raft-node';
import { retainedShare } from './log-share.ts';
import type { ReplicaSet } from './replica-set.ts';

export interface LogSpaceOptions {
  readonly raft: Pick<RaftThread, 'stats'>;
  readonly logBytesMax: number;
  readonly retainedMs: number;
}

export class LogSpace {
  #logBytes = 0;
  #isDiskFull = false;

  constructor(
    private readonly partitions: Pick<ReplicaSet, 'replicas'>,
    private readonly options: LogSpaceOptions,
  ) {}

  /** The target time span of the retained log. */
  get retainedMs(): number {
    return this.options.retainedMs;
  }

  /** The size of the log on disk, sampled once per second. */
  get logBytes(): number {
    return this.#logBytes;
  }

  /** Whether the log's disk is full, sampled once per second. */
  get isDiskFull(): boolean {
    return this.#isDiskFull;
  }

  /** Runs each replica's maintenance with its share of the limit, and samples the log again. */
  maintain(): void {
    const { replicas } = this.partitions;
    const sizes = replicas.map(({ flush }) => flush.retainedBytes);
    const shareBytes = retainedShare(this.#logBytes, this.options.logBytesMax, sizes);
    for (const replica of replicas) void replica.maintain(shareBytes);
    this.options.raft.stats().then(
      ({ wal, isDiskFull }) => {
        this.#logBytes = wal.sizeBytes;
        this.#isDiskFull = isDiskFull;
      },
      () => undefined, // A stalled disk is reported elsewhere.
    );
  }
}
