/**
 * Removes the rows of a fallback (key-selection.ts) whose reports have the preferred keys. A series has a row
 * for each report with its key, even without a value, so blocks need no schemas for this.
 */
import { pickRows, type BlockScan, type BlockSeries, type FoundSeries } from '@ringwatch/history-blocks';
import { firstAbove } from '@ringwatch/promql/internal';
import type { KeySelection } from '../../model/key-selection.ts';

const NO_TIMES = new Float64Array(0);

export class FallbackRows {
  /** By host id: the series that a metric names exactly. */
  readonly #exact = new Map<string, FoundSeries[]>();
  /** The rows of those series for the current host. */
  #decoded: { readonly hostId: string; readonly all: readonly BlockSeries[] } | undefined;

  constructor(
    private readonly keys: KeySelection,
    private readonly scan: BlockScan,
    found: readonly FoundSeries[],
  ) {
    for (const series of found) {
      const { origin, hostId, key } = series.id;
      if (origin !== 'reported' || !keys.isExact(key)) continue;
      this.#exact.getOrInsert(hostId, []).push(series);
    }
  }

  /** Returns the series that have selected rows. */
  async filter(all: readonly BlockSeries[]): Promise<readonly BlockSeries[]> {
    if (this.#exact.size === 0) return all;
    const kept: BlockSeries[] = [];
    for (const series of all) {
      const { origin, hostId, key } = series.id;
      const mayYield = origin === 'reported' && this.#exact.has(hostId);
      const preferred = mayYield ? this.keys.preferredTo(key) : [];
      const selected =
        preferred.length === 0 ? series : withoutTimes(series, await this.#readTimes(hostId, preferred));
      if (selected === series || selected.times.length > 0) kept.push(selected);
    }
    return kept;
  }

  /** A preferred key may follow its fallbacks in the order of the scan, so it is read separately. */
  async #readTimes(hostId: string, keys: readonly string[]): Promise<Float64Array[]> {
    if (this.#decoded?.hostId !== hostId)
      this.#decoded = { hostId, all: await this.scan.readAll(this.#exact.get(hostId) ?? []) };
    const { all } = this.#decoded;
    return keys.map((key) => all.find(({ id }) => id.key === key)?.times ?? NO_TIMES);
  }
}

/** Removes the rows whose time is in every one of `preferred`. */
function withoutTimes(series: BlockSeries, preferred: readonly Float64Array[]): BlockSeries {
  // Series of the same reports share their array of times.
  const differing = preferred.filter((times) => times !== series.times);
  const isSelected = (row: number): boolean => {
    const time = series.times[row] as number;
    return differing.some((times) => times[firstAbove(times, time) - 1] !== time);
  };
  const rows = differing.length === 0 ? [] : [...series.times.keys()].filter(isSelected);
  return { ...pickRows(series, rows), id: series.id };
}
