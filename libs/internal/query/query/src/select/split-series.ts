/**
 * Joins a series that is stored under two hosts. A reported series belongs to its `instance`, while an
 * imported series with the same labels belongs to its `host_name`, or to its `instance` without the port.
 * Stored results of rules over reports may also be under that second host.
 */
import { formatLabels, type Labels } from '@ringwatch/promql';
import { bytesOfSeries, joinSeries, type KeyedSeries } from '../model/rolled-series.ts';

/** Beyond this size, further series of a selector pass through without being joined. */
const HELD_BYTES_MAX = 16 * 1024 * 1024;
/** The estimated size of the objects of a series. */
const SERIES_BYTES = 1_000;

export class SplitSeries {
  readonly #held = new Map<string, KeyedSeries>();
  #bytes = 0;

  constructor(private readonly mayContinue: (labels: Labels) => boolean) {}

  /** Holds the series that may continue under another host, and returns the others. Reports win ties. */
  hold(stored: readonly KeyedSeries[], kind?: 'reported'): readonly KeyedSeries[] {
    if (!stored.some(({ labels }) => this.mayContinue(labels))) return stored;
    const others: KeyedSeries[] = [];
    for (const series of stored) {
      const isHeld = this.mayContinue(series.labels) && this.#add(series, kind === 'reported');
      if (!isHeld) others.push(series);
    }
    return others;
  }

  /** Joins the series that continue a held series, and returns the others. */
  extend(all: readonly KeyedSeries[]): readonly KeyedSeries[] {
    if (this.#held.size === 0) return all;
    const others: KeyedSeries[] = [];
    for (const series of all) {
      if (this.#held.has(formatLabels(series.labels))) this.#add(series, false);
      else others.push(series);
    }
    return others;
  }

  /** Call it after the last host. */
  release(): KeyedSeries[] {
    return [...this.#held.values()];
  }

  #add(series: KeyedSeries, winsTies: boolean): boolean {
    const { labels } = series;
    const key = formatLabels(labels);
    const known = this.#held.get(key);
    if (known === undefined && this.#bytes > HELD_BYTES_MAX) return false;
    const joined = known && (winsTies ? joinSeries(series, known) : joinSeries(known, series));
    this.#held.set(key, joined ?? series);
    this.#bytes += SERIES_BYTES + bytesOfSeries(series);
    return true;
  }
}
