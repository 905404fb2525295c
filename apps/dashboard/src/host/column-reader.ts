/**
 * Reads the columns of a host's window for charts: gauges unchanged, counters as rates, and gaps where the
 * host did not report. Rates are cached until the window changes, so charts can share them.
 */
import { isCounter } from '@ringwatch/metrics';
import type { Column } from '../chart/columns.ts';
import { UNSTATED_INTERVAL_MS } from '../fleet/host-status.ts';
import { ratesOf } from '../format/rate.ts';
import type { HostWindow } from './host-window.ts';

/** A line breaks where more than this many intervals lie between two points. */
const GAP_INTERVALS = 2.5;

export class ColumnReader {
  readonly #made = new Map<string, Column>();
  #version = -1;

  /**
   * @param intervalSeconds the usual time between points. Defaults to the host's stated interval.
   * @param live the window that receives the host's metadata.
   */
  constructor(
    readonly window: HostWindow,
    private readonly intervalSeconds = () => statedInterval(window),
    private readonly live = window,
  ) {}

  get times(): readonly number[] {
    return this.window.times;
  }

  /** Seconds after which a line breaks. */
  get gapSeconds(): number {
    return GAP_INTERVALS * Math.max(this.intervalSeconds(), this.window.stepSeconds);
  }

  /** Returns a series for drawing: rates for a counter, values for a gauge. */
  read(key: string): Column {
    return isCounter(key) ? this.rate(key) : this.window.column(key);
  }

  /** Returns the raw values of `key`, even for a counter. */
  values(key: string): Column {
    return this.window.column(key);
  }

  /** A counter's increase per second. */
  rate(key: string): Column {
    return this.once(`rate of ${key}`, () => {
      const interval = statedInterval(this.live);
      const elapsed = (from: number, to: number): number => this.window.elapsed(from, to, interval);
      return ratesOf(this.times, this.window.column(key), this.gapSeconds, elapsed);
    });
  }

  /** Memoizes `make` under `id` until the window changes. */
  once(id: string, make: () => Column): Column {
    const version = this.window.changed.peek();
    if (version !== this.#version) {
      this.#version = version;
      this.#made.clear();
    }
    const known = this.#made.get(id);
    if (known !== undefined) return known;
    const made = make();
    this.#made.set(id, made);
    return made;
  }
}

/** Returns the host's stated reporting interval, in seconds. */
export function statedInterval({ about }: Pick<HostWindow, 'about'>): number {
  return (about.peek()?.intervalMs || UNSTATED_INTERVAL_MS) / 1000;
}

/** Returns the median interval between points, because a host may have reported less often in the past. */
export function usualInterval(times: readonly number[]): number {
  const intervals = times.slice(1).map((time, i) => time - (times[i] as number));
  return intervals.sort((a, b) => a - b)[intervals.length >> 1] ?? 0;
}

/** Sums columns. A point is absent only if it is absent in all of them. */
export function sumOf(columns: readonly Column[]): Column {
  const [first = []] = columns;
  return first.map((_, i) => {
    let sum: number | null = null;
    for (const column of columns) {
      const value = column[i];
      if (typeof value === 'number') sum = Math.min(Number.MAX_VALUE, (sum ?? 0) + value);
    }
    return sum;
  });
}

/** `part / whole`, from 0 to 1; absent where either is, or where the whole is zero. */
export function shareOf(part: Column, whole: Column): Column {
  return part.map((value, i) => {
    const all = whole[i];
    return value === null || typeof all !== 'number' || all <= 0
      ? null
      : Math.min(1, Math.max(0, value / all));
  });
}
