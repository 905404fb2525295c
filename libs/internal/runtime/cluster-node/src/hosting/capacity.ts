/** Estimates the part of each limit that a broker's current load needs in a steady state. */
import type { Clock } from '@ringwatch/kernel';
import type { MemoryForecast } from '@ringwatch/metrics-store';
import { RETAINED_FRACTION } from './log-share.ts';

export const CAPACITY_LIMITS = ['store', 'log', 'head', 'series', 'cpu', 'disk', 'redis'] as const;

export interface CapacityUse {
  readonly limit: (typeof CAPACITY_LIMITS)[number];
  /** Above 1, the load exceeds the limit. */
  readonly used: number;
  /** The time until the memory of Redis is full, if it will be. */
  readonly daysLeft?: number | undefined;
}

export interface CapacitySources {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** The part of the embedded store that the configured retention needs. Undefined if it is unknown. */
  readonly storeNeed: () => number | undefined;
  /** The same for its disk, which also holds the hourly rollups. */
  readonly diskNeed: () => number | undefined;
  readonly redis: () => readonly MemoryForecast[];
  readonly log: {
    readonly bytesMax: () => number;
    readonly retainedMs: number;
    readonly bytesPerMs: () => number;
  };
  readonly head: {
    readonly bytesMax: () => number;
    readonly usage: () => { readonly bytes: number; readonly seconds: number };
  };
  readonly series: () => { readonly usedBytes: number; readonly budgetBytes: number };
  /** The total time for which the main thread has been busy, in milliseconds. */
  readonly busyMs: () => number;
}

/** The head keeps at least this much unless its limit is too small. */
const HEAD_SECONDS = 7_200;
/** The main thread's load is the mean of at least this period, and omits the start. */
const CPU_PERIOD_MS = 60_000;

export class Capacity {
  #period: { readonly startMs: number; readonly busyMs: number };
  #cpu: number | undefined;

  constructor(private readonly sources: CapacitySources) {
    this.#period = { startMs: sources.clock.monotonicMs(), busyMs: sources.busyMs() };
  }

  /** Returns the limits whose use is known, the most used first. */
  read(): CapacityUse[] {
    const { storeNeed, diskNeed, log, series } = this.sources;
    const { usedBytes, budgetBytes } = series();
    const [redis] = this.sources.redis().toSorted((a, b) => b.needed - a.needed);
    const needs = {
      store: storeNeed(),
      log: (log.bytesPerMs() * log.retainedMs) / (log.bytesMax() * RETAINED_FRACTION),
      head: this.#readHead(),
      series: usedBytes / budgetBytes,
      cpu: this.#readCpu(),
      disk: diskNeed(),
      redis: redis?.needed,
    };
    const uses = CAPACITY_LIMITS.map((limit) => ({
      limit,
      used: needs[limit] ?? NaN,
      ...(limit === 'redis' && { daysLeft: redis?.daysLeft }),
    }));
    return uses.filter(({ used }) => Number.isFinite(used)).toSorted((a, b) => b.used - a.used);
  }

  #readHead(): number {
    const { bytesMax, usage } = this.sources.head;
    const { bytes, seconds } = usage();
    return seconds > 0 && seconds < HEAD_SECONDS ? HEAD_SECONDS / seconds : bytes / bytesMax();
  }

  #readCpu(): number | undefined {
    const { clock, busyMs } = this.sources;
    const before = this.#period;
    const now = { startMs: clock.monotonicMs(), busyMs: busyMs() };
    if (now.startMs - before.startMs < CPU_PERIOD_MS) return this.#cpu;
    this.#period = now;
    this.#cpu = (now.busyMs - before.busyMs) / (now.startMs - before.startMs);
    return this.#cpu;
  }
}
