/**
 * A columnar buffer of one host's recent points for charts. Queries and live updates fill it in any order.
 *
 * 1. `times` is strictly increasing. An existing timestamp is not added again, so queries and live updates
 *    may overlap.
 * 2. Every column is as long as `times`, and null means absent.
 * 3. It holds at most POINTS_MAX points and drops the oldest first.
 * 4. If the host's clock went back, points after its newest report are dropped.
 * 5. With a step, each point represents all reports of that step, so live updates do not push out a long
 *    history. A newer report joins the means of its point and replaces its counters. A query result replaces
 *    any point.
 *
 * Hot path: columns are mutated in place and `changed` is incremented.
 */
import { signal } from '@preact/signals';
import type { WireHost } from '@ringwatch/live';
import { isCounter } from '@ringwatch/metrics';
import type { StepSamples } from '../live/rest.ts';
import type { SeenReport, SubscriptionSink } from '../live/subscription.ts';
import type { TimeSpan } from '../route.ts';
import type { QueriedPoint } from './backfill.ts';

/** One hour at one point per second. The fleet's charts keep a paused range for that long. */
export const POINTS_MAX = 3_600;

type Column = (number | null)[];

export class HostWindow implements SubscriptionSink {
  readonly #times: number[] = [];
  /** The reports behind each point, as far as they are known. */
  readonly #samples: (StepSamples | undefined)[] = [];
  readonly #columns = new Map<string, Column>();
  /** Bumped when points were added. */
  readonly changed = signal(0);
  /** Bumped when data before the newest report may be missing: after a snapshot, or skipped reports. */
  readonly snapshots = signal(0);
  /** Bumped when a series key appeared for the first time. */
  readonly keysChanged = signal(0);
  /** The host's metadata, once received. */
  readonly about = signal<WireHost | undefined>(undefined);
  /** When the newest report arrived, in the page's wall time. */
  seenAtMs: number | undefined;
  /** Timestamp of the newest report that was pushed. */
  #pushed: number | undefined;
  /** The number of values behind the means of the step that pushed reports join, by key. */
  #open: { readonly time: number; readonly counts: Map<string, number> } | undefined;

  /** @param stepSeconds the duration that each point covers from its timestamp on, or 0 for raw reports. */
  constructor(readonly stepSeconds = 0) {}

  get times(): readonly number[] {
    return this.#times;
  }

  /** Timestamp of the newest report, which may lie within the last step. */
  get newest(): number | undefined {
    const last = this.#times.at(-1);
    return last === undefined ? undefined : Math.max(last, this.#pushed ?? last);
  }

  /**
   * Returns the seconds between the last reports of two points. Where their timestamps are unknown, it is
   * estimated for a host that reports every `intervalSeconds`.
   */
  elapsed(from: number, to: number, intervalSeconds: number): number {
    const [before, after] = [this.#samples[from], this.#samples[to]];
    const toLast = Math.max(0, this.stepSeconds - intervalSeconds);
    const start = before?.lastTimestamp ?? (this.#times[from] as number) + toLast;
    const seconds = (after?.lastTimestamp ?? (this.#times[to] as number) + toLast) - start;
    if (before?.lastTimestamp !== undefined && after?.lastTimestamp !== undefined) return seconds;
    // A step can have one report more or less than usual. A larger difference means that reports are missing.
    const counted = (after?.reports ?? Number.NaN) * intervalSeconds;
    return Math.abs(counted - seconds) < 1.5 * intervalSeconds ? counted : seconds;
  }

  keys(): readonly string[] {
    return [...this.#columns.keys()];
  }

  column(key: string): readonly (number | null)[] {
    return this.#columns.get(key) ?? [];
  }

  #awaitsSnapshot = false;

  reset(): void {
    this.#awaitsSnapshot = true; // Existing points stay valid.
  }

  refill(): void {
    this.snapshots.value++;
  }

  forget(): void {
    this.#dropAfter(-Infinity);
    this.#columns.clear();
    this.#pushed = undefined;
    this.#open = undefined;
    this.about.value = undefined;
    this.keysChanged.value++;
    this.changed.value++;
  }

  receive(hosts: readonly WireHost[], reports: readonly SeenReport[]): void {
    const about = hosts.at(-1);
    if (about !== undefined) this.about.value = about;
    for (const { timestamp, keys, values, seenAtMs, older } of reports) {
      if (!older && this.about.value?.clockWentBackFrom !== undefined) this.#dropAfter(timestamp);
      if (!older) this.#pushed = timestamp;
      const at = this.add(timestamp, keys, values, false);
      if (at !== undefined) this.#samples[at] = { lastTimestamp: timestamp };
      else if (!older && this.stepSeconds > 0) this.#join(timestamp, keys, values);
      this.seenAtMs = seenAtMs;
    }
    if (this.#awaitsSnapshot && reports.length > 0) {
      this.#awaitsSnapshot = false;
      this.snapshots.value++;
    }
    this.changed.value++;
  }

  /**
   * Adds one report; `keys[i]` names `values[i]`. The caller bumps `changed` through {@link receive} or
   * {@link merge}. Returns the index of the point, or undefined if it was not stored.
   */
  private add(
    timestamp: number,
    keys: readonly string[],
    values: readonly (number | null)[],
    replaces: boolean,
  ): number | undefined {
    const step = this.stepSeconds;
    const time = step > 0 ? Math.floor(timestamp / step) * step : timestamp;
    const at = this.#insertPoint(time) ?? (step > 0 && replaces ? this.#times.lastIndexOf(time) : undefined);
    if (at === undefined) return undefined;
    for (let i = 0; i < keys.length; i++) this.#columnOf(keys[i] as string)[at] = values[i] ?? null;
    const surplus = Math.max(0, this.#times.length - POINTS_MAX);
    if (surplus > 0) this.#drop(surplus);
    return at < surplus ? undefined : at - surplus;
  }

  /** Adds a report to the existing point of its step, unless the point includes it. */
  #join(timestamp: number, keys: readonly string[], values: readonly (number | null)[]): void {
    const time = Math.floor(timestamp / this.stepSeconds) * this.stepSeconds;
    const at = this.#times.lastIndexOf(time);
    const { lastTimestamp = -Infinity, reports = 1 } = this.#samples[at] ?? {};
    if (at < 0 || timestamp <= lastTimestamp) return;
    if (this.#open?.time !== time) {
      const present = [...this.#columns].filter(([, column]) => column[at] !== null);
      this.#open = { time, counts: new Map(present.map(([key]) => [key, reports])) };
    }
    const { counts } = this.#open;
    for (const [i, key] of keys.entries()) {
      const value = values[i] ?? null;
      if (value === null) continue;
      const column = this.#columnOf(key);
      const count = isCounter(key) ? 1 : (counts.get(key) ?? 0) + 1;
      counts.set(key, count);
      const mean = column[at] ?? value;
      column[at] = count === 1 ? value : mean + (value / count - mean / count);
    }
    this.#samples[at] = { lastTimestamp: timestamp };
  }

  /** Adds the reports of a query. */
  merge(reports: readonly QueriedPoint[]): void {
    for (const { timestamp, metrics, samples } of reports) {
      const at = this.add(timestamp, Object.keys(metrics), Object.values(metrics), true);
      if (at !== undefined) this.#samples[at] = samples;
      if (timestamp === this.#open?.time) this.#open = undefined;
    }
    this.changed.value++;
  }

  /** Sets a value of the point at `timestamp`, unless that point already has a value for `key`. */
  put(timestamp: number, key: string, value: number): void {
    const at = this.#insertPoint(timestamp) ?? this.#times.lastIndexOf(timestamp);
    const column = this.#columnOf(key);
    column[at] ??= value;
    if (this.#times.length > POINTS_MAX) this.#drop(this.#times.length - POINTS_MAX);
  }

  /** Drops the points outside a span, but keeps the series. */
  keepWithin({ start, end }: TimeSpan): void {
    this.#dropAfter(end);
    const first = this.#times.findIndex((time) => time >= start);
    this.#drop(first < 0 ? this.#times.length : first);
  }

  /** Drops the points older than `timestamp`. */
  trim(timestamp: number): void {
    const first = this.#times.findIndex((time) => time >= timestamp);
    if (first > 0) this.#drop(first);
  }

  /** Inserts an empty point for `timestamp` and returns its index, or undefined if it already exists. */
  #insertPoint(timestamp: number): number | undefined {
    const times = this.#times;
    let at = times.length;
    while (at > 0 && (times[at - 1] as number) > timestamp) at--;
    if (times[at - 1] === timestamp) return undefined;
    times.splice(at, 0, timestamp);
    this.#samples.splice(at, 0, undefined);
    for (const column of this.#columns.values()) column.splice(at, 0, null);
    return at;
  }

  #columnOf(key: string): Column {
    const known = this.#columns.get(key);
    if (known !== undefined) return known;
    const column: Column = Array.from(this.#times, () => null);
    this.#columns.set(key, column);
    this.keysChanged.value++;
    return column;
  }

  /** Drops the points after `timestamp`. After a clock went back, they would stay ahead of newer reports. */
  #dropAfter(timestamp: number): void {
    let kept = this.#times.length;
    while (kept > 0 && (this.#times[kept - 1] as number) > timestamp) kept--;
    if (kept < this.#times.length) this.#open = undefined;
    this.#times.length = kept;
    this.#samples.length = kept;
    for (const column of this.#columns.values()) column.length = kept;
  }

  #drop(count: number): void {
    this.#times.splice(0, count);
    this.#samples.splice(0, count);
    for (const column of this.#columns.values()) column.splice(0, count);
  }
}
