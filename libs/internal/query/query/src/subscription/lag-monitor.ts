/**
 * Detects a replica that has a leader but receives no entries. Raft heartbeats cannot show this, because they
 * cap the commit index at the follower's log, so a quiet replica must complete a linearizable read instead.
 *
 * 1. A replica that applies entries is never lagging, so overload does not count as a fault.
 * 2. The feeds' heartbeats start the reads. The feeds of a partition share them; no feed means no read.
 */
import { StallDetector, type Clock } from '@ringwatch/kernel';

/** Feeds poll every second. These delays end just before the first and the second poll. */
const READ_AFTER_ENTRY_MS = 900;
const READ_AFTER_READ_MS = 1_900;
/** An ordinary election is shorter, and is not reported. */
const READ_STALL_MS = 2_500;

export interface MonitoredReplica {
  readonly replica: { readonly state: { readonly appliedIndex: number } };
  /** Resolves to undefined once all committed entries are applied, and to a gap after a timeout. */
  catchUp(): Promise<object | undefined>;
}

export class LagMonitor {
  readonly #lags = new WeakMap<MonitoredReplica, ReplicaLag>();

  constructor(private readonly clock: Clock) {}

  /** Returns whether the replica lags, and starts a read if one is due. */
  poll(hosted: MonitoredReplica | undefined): boolean {
    if (hosted === undefined) return false;
    const lag = this.#lags.getOrInsertComputed(hosted, () => new ReplicaLag(hosted, this.clock));
    return lag.poll();
  }
}

class ReplicaLag {
  readonly #stall: StallDetector;
  #appliedIndex = -1;
  #readAtMs = 0;
  #isReading = false;
  #isLagging = false;

  constructor(
    private readonly hosted: MonitoredReplica,
    private readonly clock: Clock,
  ) {
    this.#stall = new StallDetector(clock, READ_STALL_MS, () => {
      this.#isLagging = true;
    });
  }

  poll(): boolean {
    const { appliedIndex } = this.hosted.replica.state;
    if (appliedIndex !== this.#appliedIndex) this.#recordProgress(READ_AFTER_ENTRY_MS);
    this.#appliedIndex = appliedIndex;
    if (!this.#isReading && this.clock.monotonicMs() >= this.#readAtMs) void this.#read();
    return this.#isLagging;
  }

  async #read(): Promise<void> {
    this.#isReading = true;
    this.#stall.expect();
    const gap = await this.hosted.catchUp();
    this.#isReading = false;
    if (gap === undefined) this.#recordProgress(READ_AFTER_READ_MS);
  }

  #recordProgress(nextReadInMs: number): void {
    this.#stall.stop();
    this.#isLagging = false;
    this.#readAtMs = this.clock.monotonicMs() + nextReadInMs;
  }
}
