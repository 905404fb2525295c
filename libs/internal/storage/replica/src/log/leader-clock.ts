/**
 * The clock with which a leader stamps entries. Host status and retention depend on it, so it must not follow
 * a faulty system clock.
 *
 * 1. It advances from the log's time by the monotonic clock, and slews towards the wall clock.
 * 2. It follows a wall-clock jump only after most senders have agreed with the jump for {@link AGREEMENT_MS}.
 * 3. Data may be deleted by age only if `isOlder` holds: either senders agree with the time, or that age has
 * elapsed on the monotonic clock.
 * 4. A host whose timestamps do not advance with the monotonic clock is replaying old reports, and is
 * ignored. A host that was seen only once might be such a host, so it counts only for {@link UNSURE_MS}.
 * 5. A wall clock that differs by more than any skew, and is not beyond the highest time so far, needs only
 * a {@link CorrectionVote}. A partition without reports therefore returns from the future too.
 *
 * Tested by leader-clock.spec.ts.
 */
import { isFromFuture, SKEW_MS_MAX, type Clock } from '@ringwatch/kernel';
import { CorrectionVote } from './correction-vote.ts';

/** An offset from the wall clock up to this size is slewed away. A larger one is a jump. */
export const CLOCK_JUMP_MS = 5_000;
/** How long senders must agree with a jump before it is followed. */
export const AGREEMENT_MS = 10_000;
/** The maximum slew rate, as a fraction of the elapsed time. */
const SLEW = 0.1;
/** An upper bound on the interval between a host's reports. */
const UNSURE_MS = 60_000;
/** The number of most recent senders whose clocks are tracked. */
const SENDERS_MAX = 64;

interface Sender {
  /** The offset of the sender's clock from the monotonic clock, in milliseconds. */
  readonly aheadMs: number;
  /** The monotonic time until which the sample counts (invariant 4). */
  readonly countsUntilMs: number;
}

export class LeaderClock {
  #timeMs: number;
  #atMs: number;
  /** The monotonic time since which most senders have agreed with a wall clock that differs from ours. */
  #agreedSinceMs: number | undefined;
  readonly #senders = new Map<string, Sender>();
  readonly #sinceMs: number;
  /** The time of the last log entry before this leader's term, or 0 for an empty log. */
  readonly #logMs: number;
  /** The time that this clock would have if it had never gone back. */
  #highestMs = -Infinity;
  #vote: CorrectionVote | undefined;

  /** @param logMs the time of the last log entry. Senders must confirm a wall clock that is behind it. */
  constructor(
    private readonly clock: Clock,
    logMs: number,
  ) {
    this.#logMs = logMs;
    this.#timeMs = Math.max(logMs, clock.nowMs());
    this.#atMs = this.#sinceMs = clock.monotonicMs();
  }

  /** Returns the time in Unix milliseconds. It goes back only on a confirmed jump. */
  nowMs(): number {
    const atMs = this.clock.monotonicMs();
    const elapsedMs = atMs - this.#atMs;
    const aheadMs = this.clock.nowMs() - (this.#timeMs + elapsedMs);
    this.#atMs = atMs;
    this.#timeMs += elapsedMs;
    this.#highestMs = Math.max(this.#highestMs + elapsedMs, this.#timeMs);
    const mayBeCorrection =
      Math.abs(aheadMs) > SKEW_MS_MAX && !isFromFuture(this.#timeMs + aheadMs, this.#highestMs);
    this.#vote = mayBeCorrection ? (this.#vote ?? new CorrectionVote(atMs)) : undefined;
    if (Math.abs(aheadMs) <= CLOCK_JUMP_MS) {
      this.#agreedSinceMs = undefined;
      this.#timeMs += Math.sign(aheadMs) * Math.min(Math.abs(aheadMs), elapsedMs * SLEW);
    } else if (this.#isConfirmed(atMs) || this.#vote?.count(atMs)) {
      this.#timeMs += aheadMs;
      this.#vote = undefined;
      this.#agreedSinceMs = undefined;
    }
    return this.#timeMs;
  }

  /**
   * Like {@link nowMs}, but never ahead of the senders' consensus, or of the log's time while there are no
   * senders. Use it for irreversible expiry.
   */
  certainMs(): number {
    const nowMs = this.nowMs();
    const sendersMs = this.#sendersMs();
    const loggedMs = this.#logMs === 0 ? nowMs : this.#logMs + this.#atMs - this.#sinceMs;
    return Math.min(nowMs, Number.isNaN(sendersMs) ? loggedMs : sendersMs + CLOCK_JUMP_MS);
  }

  /** True if it is certain that an event `ageMs` ago by this clock really is that old. */
  isOlder(ageMs: number): boolean {
    const nowMs = this.nowMs();
    return this.#atMs - this.#sinceMs >= ageMs || Math.abs(this.#sendersMs() - nowMs) <= CLOCK_JUMP_MS;
  }

  /** Records the timestamp of a write that has just arrived. Without a host, it counts only as a vote. */
  heard(hostId: string | undefined, timestampMs: number): void {
    this.#vote?.add(Math.abs(timestampMs - this.clock.nowMs()) < Math.abs(timestampMs - this.#timeMs));
    if (hostId === undefined) return;
    const aheadMs = timestampMs - this.clock.monotonicMs();
    const before = this.#senders.get(hostId);
    const isLive = before !== undefined && Math.abs(aheadMs - before.aheadMs) <= CLOCK_JUMP_MS;
    const unsureUntilMs = before === undefined ? this.clock.monotonicMs() + UNSURE_MS : 0;
    this.#senders.delete(hostId);
    this.#senders.set(hostId, { aheadMs, countsUntilMs: isLive ? Infinity : unsureUntilMs });
    for (const oldest of this.#senders.keys()) {
      if (this.#senders.size <= SENDERS_MAX) break;
      this.#senders.delete(oldest);
    }
  }

  #isConfirmed(atMs: number): boolean {
    if (!(Math.abs(this.#sendersMs() - this.clock.nowMs()) <= CLOCK_JUMP_MS)) {
      this.#agreedSinceMs = undefined;
      return false;
    }
    this.#agreedSinceMs ??= atMs;
    return atMs - this.#agreedSinceMs >= AGREEMENT_MS;
  }

  /** Returns the median of the senders' clocks, or NaN if there are no senders. */
  #sendersMs(): number {
    const live = [...this.#senders.values()].filter(({ countsUntilMs }) => countsUntilMs > this.#atMs);
    const ahead = live.map(({ aheadMs }) => aheadMs).sort((a, b) => a - b);
    return (ahead[ahead.length >> 1] ?? Number.NaN) + this.#atMs;
  }
}
