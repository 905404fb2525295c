/**
 * The time by which a broker deletes data: the wall clock, less its unexplained forward jumps.
 *
 * 1. The guarded time is never ahead of the wall clock.
 * 2. A jump is any advance of the wall clock beyond the running time, so downtime is a jump too.
 * 3. Each jump is held for {@link HOLD_MS} of running time, unless it is confirmed or the clock is set back.
 * 4. Restarts and small steps are accepted from one allowance, so that many of them cannot add up unnoticed.
 * 5. A clock that was never set changes nothing, so its correction is no jump.
 *
 * Tested by guarded-clock.spec.ts.
 */
import type { Clock } from './clock.ts';

export const HOLD_MS = 24 * 3_600_000;
/** The sum of the jumps that need no hold. It refills within {@link HOLD_MS} of running time. */
export const ALLOWANCE_MS = 15 * 60_000;
/** The largest jump of a running clock that the allowance covers. */
const STEP_MS_MAX = 10_000;
/** A smaller difference between the wall clock and the running time is left to accumulate. */
const JITTER_MS = 1_000;
/** Further jumps are added to the newest, whose hold starts again. */
const JUMPS_MAX = 32;
/** 2020-01-01. A machine without a clock battery boots with an earlier date. */
const EARLIEST_DATE_MS = 1_577_836_800_000;

interface Jump {
  readonly byMs: number;
  /** The wall time just after the jump. */
  readonly toMs: number;
  /** The running time at which its hold ends. */
  readonly dueMs: number;
}

/** The state that survives a restart. With `wallMs` alone, it describes a clock without a hold. */
export interface SavedClock {
  readonly wallMs: number;
  /** The running time of all earlier processes. */
  readonly runningMs?: number | undefined;
  readonly allowanceMs?: number | undefined;
  /** Oldest first. */
  readonly jumps?: readonly Jump[] | undefined;
  readonly futureFromMs?: number | undefined;
}

export interface ClockHold {
  /** How far the wall clock is ahead of the guarded time. */
  readonly aheadMs: number;
  /** The largest jump, and the running time until its hold ends. */
  readonly jumpMs: number;
  readonly remainingMs: number;
}

/** Returns false for the time of a clock that was never set. */
export function isPlausibleDate(timeMs: number): boolean {
  return timeMs >= EARLIEST_DATE_MS;
}

/** Returns the time for work that deletes nothing and continues during a hold, such as sealing. */
export function wallMsOf(clock: Pick<Clock, 'nowMs'>): number {
  return clock instanceof GuardedClock ? clock.wall.nowMs() : clock.nowMs();
}

export class GuardedClock implements Clock {
  /** The wall time, if it has not jumped since the last reading. */
  #expectedMs: number;
  /** The monotonic time of the last reading. */
  #readAtMs: number;
  #runningMs: number;
  #allowanceMs: number;
  #jumps: Jump[];
  #futureFromMs: number;
  /** False until this process has read a plausible date. The first jump includes the downtime. */
  #hasDate = false;

  constructor(
    readonly wall: Clock,
    saved: SavedClock = { wallMs: wall.nowMs() },
  ) {
    this.#expectedMs = saved.wallMs;
    this.#readAtMs = wall.monotonicMs();
    this.#runningMs = saved.runningMs ?? 0;
    this.#allowanceMs = saved.allowanceMs ?? ALLOWANCE_MS;
    this.#jumps = [...(saved.jumps ?? [])];
    this.#futureFromMs = saved.futureFromMs ?? Infinity;
    this.#readWall();
  }

  /** Returns the guarded time, in Unix milliseconds. */
  nowMs(): number {
    const wallMs = this.#readWall();
    return isPlausibleDate(wallMs) ? wallMs - this.#aheadMs : wallMs;
  }

  monotonicMs(): number {
    return this.wall.monotonicMs();
  }

  after(delayMs: number, fire: () => void): () => void {
    return this.wall.after(delayMs, fire);
  }

  /** Undefined while deletion follows the wall clock. */
  get hold(): ClockHold | undefined {
    this.#readWall();
    const [largest] = this.#jumps.toSorted((a, b) => b.byMs - a.byMs);
    if (largest === undefined) return undefined;
    const remainingMs = Math.ceil(largest.dueMs - this.#runningMs);
    return { aheadMs: this.#aheadMs, jumpMs: largest.byMs, remainingMs };
  }

  /** The earliest future time that the clock showed during a hold before it was corrected, or Infinity. */
  get futureFromMs(): number {
    this.#readWall();
    return this.#futureFromMs;
  }

  /** Accepts the wall clock as correct, which ends the hold. */
  confirm(): void {
    if (isPlausibleDate(this.#readWall())) this.#jumps = [];
  }

  /** Treats the time since `knownMs` as a jump. A broker without a saved state must estimate it. */
  holdFrom(knownMs: number): void {
    if (!isPlausibleDate(knownMs)) return;
    this.#readWall();
    if (!isPlausibleDate(this.#expectedMs)) this.#expectedMs = knownMs;
    const byMs = Math.round(this.#expectedMs - this.#aheadMs - knownMs);
    if (byMs > STEP_MS_MAX) this.#addJump(byMs, this.#expectedMs, ALLOWANCE_MS);
  }

  save(): SavedClock {
    this.#readWall();
    return {
      wallMs: this.#expectedMs,
      runningMs: this.#runningMs,
      allowanceMs: this.#allowanceMs,
      jumps: [...this.#jumps],
      futureFromMs: Number.isFinite(this.#futureFromMs) ? this.#futureFromMs : undefined,
    };
  }

  get #aheadMs(): number {
    return this.#jumps.reduce((sum, { byMs }) => sum + byMs, 0);
  }

  /** Accounts for the time since the last reading, and returns the wall time. */
  #readWall(): number {
    // In this order, a pause between the two readings is a forward jump, which the next reading cancels.
    this.#advanceTo(this.wall.monotonicMs());
    const wallMs = this.wall.nowMs();
    if (!isPlausibleDate(wallMs)) return wallMs;
    if (!isPlausibleDate(this.#expectedMs)) this.#expectedMs = wallMs;
    const stepMs = Math.round(wallMs - this.#expectedMs);
    if (Math.abs(stepMs) >= JITTER_MS) {
      this.#expectedMs = wallMs;
      if (stepMs > 0) this.#addJump(stepMs, wallMs, this.#hasDate ? STEP_MS_MAX : ALLOWANCE_MS);
      else this.#cancelJumps(-stepMs, wallMs);
    }
    this.#hasDate = true;
    if (wallMs >= this.#futureFromMs) this.#futureFromMs = Infinity;
    return wallMs;
  }

  #advanceTo(monotonicMs: number): void {
    const elapsedMs = monotonicMs - this.#readAtMs;
    this.#readAtMs = monotonicMs;
    this.#expectedMs += elapsedMs;
    this.#runningMs += elapsedMs;
    this.#allowanceMs = Math.min(ALLOWANCE_MS, this.#allowanceMs + (elapsedMs * ALLOWANCE_MS) / HOLD_MS);
    while ((this.#jumps[0]?.dueMs ?? Infinity) <= this.#runningMs) this.#jumps.shift();
  }

  #addJump(byMs: number, toMs: number, acceptedMsMax: number): void {
    if (byMs <= Math.min(acceptedMsMax, this.#allowanceMs)) {
      this.#allowanceMs -= byMs;
      return;
    }
    const merged = this.#jumps.length >= JUMPS_MAX ? this.#jumps.pop() : undefined;
    this.#jumps.push({ byMs: byMs + (merged?.byMs ?? 0), toMs, dueMs: this.#runningMs + HOLD_MS });
  }

  /** Cancels the newest jumps first. The remainder of a corrected jump is real downtime. */
  #cancelJumps(backMs: number, wallMs: number): void {
    let leftMs = backMs;
    while (leftMs > 0 && this.#jumps.length > 0) {
      const jump = this.#jumps.pop() as Jump;
      const restMs = Math.max(0, jump.byMs - leftMs);
      leftMs -= jump.byMs;
      if (jump.toMs > wallMs) this.#futureFromMs = Math.min(this.#futureFromMs, jump.toMs);
      if (restMs <= this.#allowanceMs) this.#allowanceMs -= restMs;
      else this.#jumps.push({ ...jump, byMs: restMs });
    }
  }
}
