/**
 * Decides which extra series a report contains. Each new set of series is a new schema, and brokers accept
 * 100 new schemas per host and hour by default.
 *
 * 1. The set changes at most once per {@link CHANGE_INTERVAL_MS}, for all sources together, and only to add a
 *    series. A series that disappears has no value until the next change removes it, or until a change that
 *    {@link SeriesGate.dropVanished} requests.
 * 2. An urgent change, such as for a new leader of a reading, does not wait for that interval. All changes
 *    share a budget, which allows 86 in an hour and leaves the rest of the quota to the base metrics and to
 *    restarts. A former leader keeps its series for a while, so that a recurring job costs no further change.
 * 3. Extra series get only the capacity that the base metrics leave, in the order of the readings.
 */
import { TokenBucket } from '@ringwatch/kernel';
import { DEFAULT_LIMITS } from '@ringwatch/metrics';
import type { Reading } from './extra-source.ts';
import { LINGER_MS } from './notable.ts';

export const CHANGE_INTERVAL_MS = 60_000;
/** The budget gains a change in less than the interval, so only urgent changes can exhaust it. */
const REFILL_SECONDS = 50;
const BURST_CHANGES = 14;
/** Maximum series that stay only because they have led a reading. */
const FORMER_LEADING_MAX = 128;

export class SeriesGate {
  readonly #budget = new TokenBucket(1 / REFILL_SECONDS, 0, BURST_CHANGES);
  #admitted = new Set<string>();
  /** The time at which each admitted series last led a reading. */
  readonly #ledMs = new Map<string, number>();
  #changedMs = Number.NEGATIVE_INFINITY;
  #omitted = 0;
  #dropsVanished = false;

  /** The number of series that exceed the count or key length limit of a report. */
  get omitted(): number {
    return this.#omitted;
  }

  /** Removes the series that have disappeared as soon as the set may change. */
  dropVanished(): void {
    this.#dropsVanished = true;
  }

  /**
   * Adds the admitted series to `report`, which holds the base metrics.
   * @param isUrgent whether to choose the series as soon as the budget allows.
   * @returns true if it has chosen the series from these readings.
   */
  addTo(report: Map<string, number>, readings: readonly Reading[], nowMs: number, isUrgent = false): boolean {
    const capacity = DEFAULT_LIMITS.metricsPerReportMax - report.size;
    const leading = readings.flatMap((reading) => reading.leading ?? []);
    const hasNewLeader = leading.some((key) => !this.#admitted.has(key) && fitsReport(key));
    const isDue = isUrgent || hasNewLeader || nowMs - this.#changedMs >= CHANGE_INTERVAL_MS;
    const mayChange = isDue && this.#budget.waitMs(nowMs, 1) === 0;
    if (mayChange) this.#admit(readings, capacity, nowMs);
    // New base series change the schema anyway, so evicting extra series for them costs no further schema.
    if (this.#admitted.size > capacity) this.#admitted = new Set([...this.#admitted].slice(0, capacity));
    for (const key of leading) if (this.#admitted.has(key)) this.#ledMs.set(key, nowMs);
    for (const key of this.#admitted) {
      let value: number | undefined;
      for (let i = 0; value === undefined && i < readings.length; i++) value = readings[i]?.values.get(key);
      report.set(key, value ?? Number.NaN);
    }
    return mayChange;
  }

  #admit(readings: readonly Reading[], capacity: number, nowMs: number): void {
    const wanted = readings.flatMap(listWanted);
    const fitting = wanted.filter((key) => this.#admitted.has(key) || fitsReport(key)).slice(0, capacity);
    for (const [key, ledMs] of this.#ledMs)
      if (this.#dropsVanished || nowMs - ledMs > LINGER_MS) this.#ledMs.delete(key);
    this.#omitted = wanted.length - fitting.length;
    const shrinks = this.#dropsVanished && fitting.length < this.#admitted.size;
    this.#dropsVanished = false;
    if (!shrinks && fitting.every((key) => this.#admitted.has(key))) return;
    this.#admitted = new Set(fitting);
    const former = [...this.#ledMs].filter(([key]) => !this.#admitted.has(key)).sort((a, b) => b[1] - a[1]);
    // A full report has no complete source, so former leaders leave it one free place.
    for (const [key] of former.slice(0, FORMER_LEADING_MAX))
      if (this.#admitted.size < capacity - 1) this.#admitted.add(key);
    this.#changedMs = nowMs;
    this.#budget.take(1, nowMs);
  }
}

function listWanted(reading: Reading): readonly string[] {
  const selected = reading.select?.() ?? [...reading.values.keys()];
  return reading.leading === undefined ? selected : [...new Set([...reading.leading, ...selected])];
}

function fitsReport(key: string): boolean {
  return Buffer.byteLength(key) <= DEFAULT_LIMITS.seriesKeyBytesMax;
}
