/** The hosted replicas share the log limit. Replicas above an equal share are truncated first. */
import type { RaftThread } from '@ringwatch/raft-node';
import { retainedShare } from './log-share.ts';
import type { ReplicaSet } from './replica-set.ts';

export interface LogSpaceOptions {
  readonly raft: Pick<RaftThread, 'stats'>;
  readonly logBytesMax: number;
  /** Returns the lower limit that other brokers impose. */
  readonly clusterLogBytes?: () => number;
  readonly retainedMs: number;
  /** Measures the free space of the data disk. */
  readonly freeBytes?: () => Promise<number>;
}

/** Less than this holds neither a snapshot nor a flush. */
const FREE_BYTES_MIN = 1024 * 1024;

export class LogSpace {
  #logBytes = 0;
  #isDiskFull = false;
  #freeBytes = Infinity;
  #isMeasuring = false;

  constructor(
    private readonly partitions: Pick<ReplicaSet, 'replicas'>,
    private readonly options: LogSpaceOptions,
  ) {}

  /** The target time span of the retained log. */
  get retainedMs(): number {
    return this.options.retainedMs;
  }

  /** The limit that truncation and backpressure apply. */
  get bytesMax(): number {
    return this.options.clusterLogBytes?.() ?? this.options.logBytesMax;
  }

  /** The size of the log on disk, sampled once per second. */
  get logBytes(): number {
    return this.#logBytes;
  }

  /** Whether the log's disk is full, sampled once per second. */
  get isDiskFull(): boolean {
    return this.#isDiskFull;
  }

  /** True before {@link isDiskFull}, while the log still has preallocated room. */
  get lacksFreeSpace(): boolean {
    return this.#freeBytes < FREE_BYTES_MIN;
  }

  /** Runs each replica's maintenance with its share of the limit, and samples the log again. */
  maintain(): void {
    const { replicas } = this.partitions;
    const sizes = replicas.map(({ flush }) => flush.retainedBytes);
    const shareBytes = retainedShare(this.#logBytes, this.options.logBytesMax, sizes, this.bytesMax);
    for (const replica of replicas) void replica.maintain(shareBytes);
    void this.#measureFreeSpace();
    this.options.raft.stats({ hasGroups: false }).then(
      ({ wal, isDiskFull }) => {
        this.#logBytes = wal.sizeBytes;
        this.#isDiskFull = isDiskFull;
      },
      () => undefined, // A stalled disk is reported elsewhere.
    );
  }

  /** A stalled disk must not occupy more than one thread of the pool. */
  async #measureFreeSpace(): Promise<void> {
    if (this.#isMeasuring) return;
    this.#isMeasuring = true;
    this.#freeBytes = (await this.options.freeBytes?.().catch(() => undefined)) ?? Infinity;
    this.#isMeasuring = false;
  }
}
