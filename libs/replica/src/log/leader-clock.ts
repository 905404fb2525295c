/**
 * The time that a leader puts into entries. What hosts and people are told hangs on it, so a wrong clock of
 * this machine must not drag it along.
 *
 * 1. It goes on from the log's time by the monotonic clock, and slews towards the wall clock.
 * 2. A leap of the wall clock counts only when most senders agree with it for {@link AGREEMENT_MS}; until
 *    then the time goes on as it did.
 * 3. What was `isOlder` than an age may be forgotten for good: senders agree with the time, or the monotonic
 *    clock has seen the age pass.
 * 4. A host whose reports do not go on as our monotonic clock does sends old ones: it says nothing of the
 *    time. One that was heard once may be such a host, and counts for {@link UNSURE_MS}.
 *
 * Tested by leader-clock.spec.ts.
 */
import type { Clock } from '@ringwatch/kernel';

/** A difference from the wall clock that is slewed away; a larger one is a leap. */
export const LEAP_MS = 5_000;
/** Senders have to agree with a leap for so long. */
export const AGREEMENT_MS = 10_000;
/** Of each elapsed millisecond at most this part is added or left out. */
const SLEW = 0.1;
/** Hosts report more often than this. */
const UNSURE_MS = 60_000;
/** Senders whose newest clocks are looked at. */
const SENDERS_MAX = 64;

interface Sender {
  /** How far its clock is ahead of the monotonic one, milliseconds. */
  readonly aheadMs: number;
  /** Monotonic; see 4. */
  readonly countsUntilMs: number;
}

export class LeaderClock {
  #timeMs: number;
  #atMs: number;
  /** Since when most senders agree with the wall clock, although it differs from our time; monotonic. */
  #agreedSinceMs: number | undefined;
  readonly #senders = new Map<string, Sender>();
  readonly #sinceMs: number;
  /** Time of the log's last entry before it led; 0 in an empty log. */
  readonly #logMs: number;

  /** @param logMs time of the log's last entry. A clock that is behind it has to be confirmed by senders. */
  constructor(
    private readonly clock: Clock,
    logMs: number,
  ) {
    this.#logMs = logMs;
    this.#timeMs = Math.max(logMs, clock.nowMs());
    this.#atMs = this.#sinceMs = clock.monotonicMs();
  }

  /** Unix milliseconds. Goes back only by a leap that was confirmed. */
  nowMs(): number {
    const atMs = this.clock.monotonicMs();
    const elapsedMs = atMs - this.#atMs;
    const aheadMs = this.clock.nowMs() - (this.#timeMs + elapsedMs);
    this.#atMs = atMs;
    this.#timeMs += elapsedMs;
    if (Math.abs(aheadMs) <= LEAP_MS) {
      this.#agreedSinceMs = undefined;
      this.#timeMs += Math.sign(aheadMs) * Math.min(Math.abs(aheadMs), elapsedMs * SLEW);
    } else if (this.#isConfirmed(atMs)) {
      this.#timeMs += aheadMs;
      this.#agreedSinceMs = undefined;
    }
    return this.#timeMs;
  }

  /**
   * As {@link nowMs}, but never ahead of what senders agree on, or the log had before any is heard: for
   * what is gone for good when its time has come.
   */
  certainMs(): number {
    const nowMs = this.nowMs();
    const sendersMs = this.#sendersMs();
    const loggedMs = this.#logMs === 0 ? nowMs : this.#logMs + this.#atMs - this.#sinceMs;
    return Math.min(nowMs, Number.isNaN(sendersMs) ? loggedMs : sendersMs + LEAP_MS);
  }

  /** True when what happened `ageMs` ago by our time has really had that time. */
  isOlder(ageMs: number): boolean {
    const nowMs = this.nowMs();
    return this.#atMs - this.#sinceMs >= ageMs || Math.abs(this.#sendersMs() - nowMs) <= LEAP_MS;
  }

  /** A host reported at `timestampMs` by its own clock, just now. */
  heard(hostId: string, timestampMs: number): void {
    const aheadMs = timestampMs - this.clock.monotonicMs();
    const before = this.#senders.get(hostId);
    const isLive = before !== undefined && Math.abs(aheadMs - before.aheadMs) <= LEAP_MS;
    const unsureUntilMs = before === undefined ? this.clock.monotonicMs() + UNSURE_MS : 0;
    this.#senders.delete(hostId);
    this.#senders.set(hostId, { aheadMs, countsUntilMs: isLive ? Infinity : unsureUntilMs });
    for (const oldest of this.#senders.keys()) {
      if (this.#senders.size <= SENDERS_MAX) break;
      this.#senders.delete(oldest);
    }
  }

  #isConfirmed(atMs: number): boolean {
    if (!(Math.abs(this.#sendersMs() - this.clock.nowMs()) <= LEAP_MS)) {
      this.#agreedSinceMs = undefined;
      return false;
    }
    this.#agreedSinceMs ??= atMs;
    return atMs - this.#agreedSinceMs >= AGREEMENT_MS;
  }

  /** What time it is by the median of the senders; NaN without any. */
  #sendersMs(): number {
    const live = [...this.#senders.values()].filter(({ countsUntilMs }) => countsUntilMs > this.#atMs);
    const ahead = live.map(({ aheadMs }) => aheadMs).sort((a, b) => a - b);
    return (ahead[ahead.length >> 1] ?? Number.NaN) + this.#atMs;
  }
}
