/** The imported series of one host in a span of time, as verified pages. A series is decoded on demand. */
import type { Schema } from '@ringwatch/metrics';
import { firstAfter, VerifiedPage, type SampleSeries } from '@ringwatch/samples';
import type { Samples, TimeSpan } from '@ringwatch/series-index';
import { unflushedSeries, type ImportedPart } from '../../port/imported-part.ts';
import { JoinedSamples } from './joined-samples.ts';

/** Estimated sizes. */
const BYTES = { series: 250, column: 60, unflushed: 300 };

interface ListedPage {
  /** Its position in the write order. */
  readonly order: number;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly page: VerifiedPage;
}

interface Layout {
  readonly schema: Schema;
  readonly pages: ListedPage[];
  rows: number;
}

interface SeriesParts {
  readonly columns: { readonly layout: Layout; readonly column: number }[];
  readonly unflushed: SampleSeries[];
}

export class HostPages {
  bytes = 0;
  /** The rows of the longest run of pages with one schema. */
  seriesRowsMax = 0;
  /** The shortest retention of any page. */
  #lifetimeMs = Infinity;
  #pageCount = 0;
  readonly #keys: string[] = [];
  readonly #layouts: Layout[] = [];
  readonly #series = new Map<string, SeriesParts>();
  #scratch = new Float64Array(0);

  /** The pages have every sample from `startMs` to `endMs`, both inclusive. */
  constructor(
    readonly startMs: number,
    public endMs: number,
  ) {}

  /** Records that the host has received a sample which the pages may lack. */
  invalidateFrom(timeMs: number): void {
    this.endMs = Math.min(this.endMs, timeMs - 1);
  }

  covers({ startMs, endMs }: TimeSpan, nowMs: number): boolean {
    return startMs >= this.startMs && endMs <= this.endMs && startMs > nowMs - this.#lifetimeMs;
  }

  /** Adds the next part of a scan of all the host's series. @throws {Fault} if a page is corrupt. */
  add(part: ImportedPart): void {
    for (const key of part.keys) {
      this.#keys.push(key);
      this.#series.set(key, { columns: [], unflushed: [] });
      this.bytes += BYTES.series + key.length;
    }
    for (const { hash, series } of part.layouts) {
      const keys = series.map((number) => this.#keys[number] as string);
      const layout = { schema: { hash, keys }, pages: [], rows: 0 };
      this.#layouts.push(layout);
      keys.forEach((key, column) => this.#series.get(key)?.columns.push({ layout, column }));
      this.bytes += keys.length * BYTES.column;
    }
    let at = 0;
    for (const { layout, size, firstMs, lastMs } of part.pages) {
      const target = this.#layouts[layout] as Layout;
      const { schema, pages } = target;
      const page = new VerifiedPage({ schema, bytes: part.bytes.subarray(at, at + size) });
      at += size;
      pages.push({ order: this.#pageCount, firstMs, lastMs, page });
      this.#pageCount++;
      target.rows += page.timestamps.length;
      this.seriesRowsMax = Math.max(this.seriesRowsMax, target.rows);
      this.#lifetimeMs = Math.min(this.#lifetimeMs, page.lifetimeSeconds * 1_000);
      this.bytes += page.bytes;
    }
    for (const [, series] of unflushedSeries(part, this.#keys)) {
      this.#series.get(series.key)?.unflushed.push(series);
      this.bytes += BYTES.unflushed;
    }
    this.bytes += part.cells.byteLength;
  }

  /** Returns the samples of a series in the span, followed by `later`. */
  read(key: string, span: TimeSpan, later: Samples | undefined): Samples | undefined {
    const parts = this.#series.get(key);
    if (parts === undefined) return later;
    const reads: { readonly listed: ListedPage; readonly column: number }[] = [];
    let capacity = parts.unflushed.reduce(
      (sum, { values }) => sum + values.length,
      later?.values.length ?? 0,
    );
    for (const { layout, column } of parts.columns) {
      for (const listed of layout.pages) {
        if (listed.lastMs < span.startMs || listed.firstMs > span.endMs) continue;
        reads.push({ listed, column });
        capacity += listed.page.timestamps.length;
      }
    }
    // The first value of a timestamp wins, so pages are joined in their write order, and before the log.
    if (parts.columns.length > 1) reads.sort((a, b) => a.listed.order - b.listed.order);
    const joined = new JoinedSamples(capacity);
    for (const { listed, column } of reads) {
      const rows = listed.page.timestamps.length;
      if (this.#scratch.length !== rows) this.#scratch = new Float64Array(rows);
      joined.append(within(listed.page.read(column, key, this.#scratch), span));
    }
    for (const series of parts.unflushed) joined.append(within(series, span));
    if (later !== undefined) joined.append(later);
    return joined.finish();
  }
}

function within(samples: Samples, { startMs, endMs }: TimeSpan): Samples {
  const { timestamps, values, stale } = samples;
  if ((timestamps[0] as number) >= startMs && (timestamps[timestamps.length - 1] as number) <= endMs)
    return samples;
  const from = firstAfter(timestamps, startMs - 1);
  const to = firstAfter(timestamps, endMs);
  return {
    timestamps: timestamps.subarray(from, to),
    values: values.subarray(from, to),
    stale: stale?.subarray(from, to),
  };
}
