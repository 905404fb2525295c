/**
 * The leader's view of one follower's replication progress.
 *
 * 1. `match < next`. The entries between them are in flight.
 * 2. `sentCommit` never exceeds the commit index that was sent, and is lowered together with `next`.
 * 3. `StateProbe` sends one message and waits for a response or the next heartbeat. `StateReplicate`
 *    pipelines messages within the in-flight window. `StateSnapshot` sends nothing until the snapshot
 *    transfer ends.
 */
import { Inflights, type InflightLimits } from './inflights.ts';

export type ProgressState = 'StateProbe' | 'StateReplicate' | 'StateSnapshot';

export class Progress {
  /** Highest index at which the follower's log is known to match the leader's. */
  match = 0;
  /** Next index to send. */
  next: number;
  state: ProgressState = 'StateProbe';
  /** In `StateSnapshot`, the index of the snapshot that was sent. */
  pendingSnapshot = 0;
  /** Whether the follower has responded since the last quorum check. */
  recentActive = false;
  /** Suspends appends until the next append response or heartbeat response. */
  paused = false;
  isLearner: boolean;
  readonly inflights: Inflights;
  #sentCommit = 0;

  constructor(next: number, isLearner: boolean, limits: InflightLimits) {
    this.next = next;
    this.isLearner = isLearner;
    this.inflights = new Inflights(limits);
  }

  becomeProbe(): void {
    // After a successful snapshot transfer, resume from the snapshot unless `match` is higher.
    const next = Math.max(this.match, this.state === 'StateSnapshot' ? this.pendingSnapshot : 0) + 1;
    this.#enter('StateProbe');
    this.next = next;
    this.#sentCommit = Math.min(this.#sentCommit, next - 1);
  }

  becomeReplicate(): void {
    this.#enter('StateReplicate');
    this.next = this.match + 1;
  }

  becomeSnapshot(index: number): void {
    this.#enter('StateSnapshot');
    this.pendingSnapshot = index;
    this.next = index + 1;
    this.#sentCommit = index;
  }

  /** Records a sent append message that starts at `next` and has `entries` entries with `bytes` of data. */
  sentEntries(entries: number, bytes: number): void {
    if (this.state === 'StateReplicate') {
      if (entries > 0) {
        this.next += entries;
        this.inflights.add(this.next - 1, bytes);
      }
      // Once the window is full, the last message, even an empty one, acts as a probe: wait for a response.
      this.paused = this.inflights.full;
    } else if (entries > 0) {
      this.paused = true;
    }
  }

  /** Returns true if sending `commit` now could advance the follower's commit index. */
  canBumpCommit(commit: number): boolean {
    return commit > this.#sentCommit && this.#sentCommit < this.next - 1;
  }

  sentCommit(commit: number): void {
    this.#sentCommit = commit;
  }

  /** Records that the follower has all entries up to `index`. Returns false if that was already known. */
  acknowledged(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.paused = false;
    return true;
  }

  /**
   * Handles the rejection of an append whose previous index was `rejected`. The logs may match at `hint`.
   * Returns false for a stale rejection: a delayed or duplicate response must not move `next` back.
   */
  rejected(rejected: number, hint: number): boolean {
    if (this.state === 'StateReplicate') {
      if (rejected <= this.match) return false;
      this.next = this.match + 1;
    } else {
      // Probes are sent one at a time, so a rejection of any message but the last probe is stale.
      if (this.next - 1 !== rejected) return false;
      // A learner that was added again has an empty log, but a delayed response of its deleted log may have
      // raised `match`. No probe could then succeed. A learner's `match` counts towards no quorum.
      if (this.isLearner && this.state === 'StateProbe' && rejected === this.match) this.match = 0;
      this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);
      this.paused = false;
    }
    this.#sentCommit = Math.min(this.#sentCommit, this.next - 1);
    return true;
  }

  /** True when no append message may be sent now. */
  get isPaused(): boolean {
    return this.paused || this.state === 'StateSnapshot';
  }

  #enter(state: ProgressState): void {
    this.paused = false;
    this.pendingSnapshot = 0;
    this.state = state;
    this.inflights.reset();
  }
}
