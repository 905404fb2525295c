/**
 * Measures the stalls of a broker's main thread, and of its Raft thread, which blocks in each sync of the
 * log.
 *
 * A stall of the main thread also delays the Raft thread's signs of life. So a stall counts for the disk only
 * while the main thread is on time.
 */
import { alignedDelayMs, type Clock } from '@ringwatch/kernel';

export const SLOW_RESOURCES = ['main-thread', 'disk'] as const;
export type SlowResource = (typeof SLOW_RESOURCES)[number];

/** The longest stall of each recent second, summarised. */
export interface Delay {
  /** Each of the last three seconds had a stall of at least this length. */
  readonly sustainedMs: number;
  /** Three of the last ten seconds had a stall of at least this length. */
  readonly recentMs: number;
  /** The cause of the longest stall of the last three seconds. */
  readonly resource: SlowResource;
}

interface Stall {
  readonly endMs: number;
  readonly lengthMs: number;
  readonly resource: SlowResource;
}

const TICK_MS = 250;
const LATE_MS = 50;
const RAFT_SILENT_MS = 150;
const SUSTAINED_SECONDS = 3;
const RECENT_SECONDS = 10;

export class DelayMeter {
  #stalls: Stall[] = [];
  #dueMs = Infinity;
  #wasLate = false;
  #cancel: (() => void) | undefined;

  /** @param readRaftSilenceMs returns the time by which the Raft thread is overdue. */
  constructor(
    private readonly clock: Clock,
    private readonly readRaftSilenceMs: () => number,
  ) {}

  /** Idempotent. */
  start(): void {
    if (this.#cancel === undefined) this.#schedule();
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#dueMs = Infinity;
  }

  read(): Delay {
    const nowMs = this.clock.monotonicMs();
    // After a stall, the caller's timer may fire before the meter's.
    const stalls = [...this.#stalls, this.#latenessAt(nowMs)];
    const longest = Array.from({ length: RECENT_SECONDS }, (_, second) =>
      findLongest(stalls, nowMs - 1_000 * (second + 1), nowMs - 1_000 * second),
    );
    const lengthsMs = longest.map((stall) => Math.round(stall?.lengthMs ?? 0));
    return {
      sustainedMs: Math.min(...lengthsMs.slice(0, SUSTAINED_SECONDS)),
      recentMs: lengthsMs.toSorted((a, b) => b - a)[SUSTAINED_SECONDS - 1] as number,
      resource: findLongest(stalls, nowMs - 1_000 * SUSTAINED_SECONDS, nowMs)?.resource ?? 'main-thread',
    };
  }

  #latenessAt(nowMs: number): Stall {
    return { endMs: nowMs, lengthMs: Math.max(0, nowMs - this.#dueMs), resource: 'main-thread' };
  }

  #schedule(): void {
    const delayMs = alignedDelayMs(this.clock, TICK_MS);
    this.#dueMs = this.clock.monotonicMs() + delayMs;
    this.#cancel = this.clock.after(delayMs, () => this.#tick());
  }

  #tick(): void {
    const nowMs = this.clock.monotonicMs();
    const lateness = this.#latenessAt(nowMs);
    const isLate = lateness.lengthMs >= LATE_MS;
    const silenceMs = isLate || this.#wasLate ? 0 : this.readRaftSilenceMs();
    this.#stalls = this.#stalls.filter(({ endMs }) => endMs > nowMs - 1_000 * RECENT_SECONDS);
    if (isLate) this.#stalls.push(lateness);
    if (silenceMs >= RAFT_SILENT_MS)
      this.#stalls.push({ endMs: nowMs, lengthMs: silenceMs, resource: 'disk' });
    this.#wasLate = isLate;
    this.#schedule();
  }
}

/** Returns the longest stall that overlaps the span. */
function findLongest(stalls: readonly Stall[], fromMs: number, toMs: number): Stall | undefined {
  const overlapping = stalls.filter(({ endMs, lengthMs }) => endMs > fromMs && endMs - lengthMs < toMs);
  return overlapping.toSorted((a, b) => b.lengthMs - a.lengthMs)[0];
}
