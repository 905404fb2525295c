/**
 * A model of one broker's embedded store, which outlives processes. A record is the index of a log entry.
 * Snapshots carry no records, so a replica that restores one has a gap and copies it from another broker.
 */

/** One broker's history of one partition. */
export class HistoryCopy {
  readonly records = new Set<number>();
  /** The last log index that was stored or skipped. */
  watermark = 0;
  /** Records up to this index may be missing; 0 if there is no gap. */
  gapUntil = 0;
  /** True once the copy has held all history. A later gap, after a snapshot, does not reset it. */
  wasComplete = false;

  store(index: number): void {
    this.records.add(index);
    this.watermark = Math.max(this.watermark, index);
  }

  /** Records that the replica continues after a snapshot at `index`. */
  skipTo(index: number): void {
    if (index > this.watermark) this.watermark = this.gapUntil = index;
  }
}

const PAGE_RECORDS = 10;

/**
 * Copies one page of missing records, or closes the gap if none is missing.
 * @param committed every record of the partition. It stands in for verification against the sources.
 */
export function copyPage(
  copy: HistoryCopy,
  sources: readonly HistoryCopy[],
  committed: ReadonlySet<number>,
): void {
  const missing = [...committed].filter((index) => index <= copy.gapUntil && !copy.records.has(index));
  if (missing.length === 0) copy.gapUntil = 0;
  const available = missing.filter((index) => sources.some(({ records }) => records.has(index)));
  for (const index of available.slice(0, PAGE_RECORDS)) copy.records.add(index);
}
