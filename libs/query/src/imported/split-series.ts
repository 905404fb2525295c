/**
 * Joins a recorded series that is stored under two hosts. Release 0eb16cb assigned every result of a rule by
 * the rule for imported series, so such a series continues under its reporting host after an upgrade.
 */
import { formatLabels, type Labels, type Series } from '@ringwatch/promql';
import { mergeSeries } from '@ringwatch/samples';
import { mayBeReportJob, ownerOfSeries } from '@ringwatch/samples/internal';

/** Beyond this size, further series of a selector pass through without being joined. */
const HELD_BYTES_MAX = 16 * 1024 * 1024;
/** The estimated size of the objects of a series. */
const SERIES_BYTES = 1_000;

export class SplitSeries {
  readonly #held = new Map<string, Series>();
  #bytes = 0;

  /** Holds the series that may continue under another host, and returns the others. */
  hold(stored: readonly Series[]): readonly Series[] {
    const others: Series[] = [];
    for (const series of stored) {
      const isHeld = hasTwoOwners(series.labels) && this.#add(series);
      if (!isHeld) others.push(series);
    }
    return others;
  }

  /** Call it after the last host. */
  release(): Series[] {
    return [...this.#held.values()];
  }

  #add(series: Series): boolean {
    const { labels } = series;
    const key = formatLabels(labels);
    const known = this.#held.get(key);
    if (known === undefined && this.#bytes > HELD_BYTES_MAX) return false;
    const joined = known && { labels, ...mergeSeries([known, series].map((part) => ({ ...part, key }))) };
    this.#held.set(key, joined ?? series);
    this.#bytes += SERIES_BYTES + 2 * series.values.byteLength;
    return true;
  }
}

function hasTwoOwners(labels: Labels): boolean {
  if (!mayBeReportJob(labels['job'])) return false;
  const label = (name: string): string | undefined => labels[name];
  return ownerOfSeries(label, true) !== ownerOfSeries(label, false);
}
