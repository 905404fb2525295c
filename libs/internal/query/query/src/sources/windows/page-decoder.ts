/**
 * Decodes the imported series of one host. A series lies in many pages and in the log, so the host's pages
 * are held in their stored form, and decoded for a few series at a time.
 */
import { Fault } from '@ringwatch/kernel';
import { declaredRows } from '@ringwatch/metrics';
import { decodePage, mergeSeries, type SampleSeries, type StoredPage } from '@ringwatch/samples';
import { ChunkTable } from '@ringwatch/top-k';
import type { TimeRange } from '../../model/expiry.ts';
import { labelsOfKey } from '../../model/key-labels.ts';
import type { KeyedSeries } from '../../model/rolled-series.ts';
import { unflushedSeries, type ImportedPart, type PageLayout } from '../../port/imported-part.ts';
import type { ScannedHost } from '../../port/scan-batch.ts';
import type { SourceContext } from '../source-context.ts';

/** A group of series has about this many samples, judging by the previous group. */
const GROUP_SAMPLES = 500_000;
const GROUP_SERIES = { first: 32, max: 1_024 };
/** The work that a page and a series count as, besides their samples. */
const PAGE_WORK = 1_000;
const SERIES_WORK = 200;
const SAMPLE_BYTES = 16;

/** All imported parts of a host. */
interface ImportedHost {
  readonly host: ScannedHost;
  readonly imported: readonly ImportedPart[];
  /** The time at which samples are tested for expiry. */
  readonly nowMs: number;
}

/** The pages that share a layout. `next` is the first position of the layout that is not decoded yet. */
interface PageSet {
  readonly layout: PageLayout;
  readonly pages: (readonly [order: number, page: StoredPage])[];
  readonly schema: StoredPage['schema'];
  next: number;
}

export class PageDecoder {
  readonly #keys: readonly string[];
  /** By the number of the series. */
  readonly #unflushed = new Map<number, SampleSeries[]>();
  readonly #sets: PageSet[] = [];

  constructor(
    private readonly context: SourceContext,
    private readonly source: ImportedHost,
    private readonly scan: TimeRange,
  ) {
    this.#keys = source.imported.flatMap(({ keys }) => keys);
  }

  /**
   * Yields the series that have a sample or a staleness marker in the range. They are ordered by key, because
   * replicas cut their pages differently. A corrupt page becomes a gap of the context.
   * @throws {Fault} when the query passes its limit of samples or memory, or is cancelled.
   */
  async *groups(): AsyncGenerator<KeyedSeries[]> {
    await this.#index();
    const keys = this.#keys;
    const order = Array.from(keys.keys()).sort((a, b) =>
      (keys[a] as string) < (keys[b] as string) ? -1 : 1,
    );
    for (let [from, size] = [0, GROUP_SERIES.first]; from < order.length;) {
      const group = await this.#decode(order.slice(from, from + size));
      from += size;
      const samples = group.reduce((sum, { values }) => sum + values.length, 0);
      this.context.countSamples(samples);
      size = Math.min(GROUP_SERIES.max, 4 * size, Math.ceil((GROUP_SAMPLES * size) / (samples + 1)));
      if (group.length > 0) yield group;
    }
  }

  async #index(): Promise<void> {
    let order = 0;
    for (const part of this.source.imported) {
      for (const layout of part.layouts) {
        const keys = Array.from({ length: layout.width }, () => '');
        layout.columns.forEach((column, i) => (keys[column] = this.#keys[layout.series[i] as number] ?? ''));
        this.#sets.push({ layout, pages: [], schema: { hash: layout.hash, keys }, next: 0 });
      }
      let at = 0;
      for (const { layout, size, firstMs, lastMs } of part.pages) {
        const { pages, schema } = this.#sets[layout] as PageSet;
        pages.push([order++, { schema, firstMs, lastMs, bytes: part.bytes.subarray(at, (at += size)) }]);
      }
      for (const [number, series] of unflushedSeries(part, this.#keys))
        if (this.#unflushed.get(number)?.push(series) === undefined) this.#unflushed.set(number, [series]);
      await this.context.checkpoint(part.layouts.length * PAGE_WORK + part.cells.length);
    }
  }

  /**
   * @param numbers the next series in the order of their keys, which is also the order of a page's columns.
   */
  async #decode(numbers: readonly number[]): Promise<KeyedSeries[]> {
    const parts = new Map(numbers.map((number) => [number, [] as SampleSeries[]]));
    const reads = this.#sets.flatMap((set) => {
      const { columns, series } = set.layout;
      const from = set.next;
      while (set.next < series.length && parts.has(series[set.next] as number)) set.next++;
      if (from === set.next) return [];
      const selected = { columns: columns.slice(from, set.next), series: series.slice(from, set.next) };
      return set.pages.map(([order, page]) => ({ order, page, ...selected }));
    });
    let samples = 0;
    // The first value of a timestamp wins, so pages are merged in their write order, and before the log.
    for (const { page, columns, series } of reads.sort((a, b) => a.order - b.order)) {
      const before = samples;
      let position = 0;
      for (const decoded of this.#read(page, columns)) {
        while (this.#keys[series[position] as number] !== decoded.key) position++;
        parts.get(series[position] as number)?.push(decoded);
        samples += decoded.values.length;
      }
      this.context.checkMemory(samples * SAMPLE_BYTES);
      const pause = this.context.checkpoint(PAGE_WORK + samples - before);
      if (pause !== undefined) await pause;
    }
    const group: KeyedSeries[] = [];
    for (const [number, stored] of parts) {
      const all = [...stored, ...(this.#unflushed.get(number) ?? [])];
      const series = all.length === 0 ? undefined : this.#withinRange(mergeSeries(all));
      if (series !== undefined) group.push(series);
      const pause = this.context.checkpoint(SERIES_WORK + (series?.values.length ?? 0));
      if (pause !== undefined) await pause;
    }
    return group;
  }

  #read(page: StoredPage, columns: readonly number[]): readonly SampleSeries[] {
    try {
      return decodePage(page, columns, this.source.nowMs, decodeWithKernel);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      const why = `a page of samples of ${this.source.host.hostId} cannot be read: ${error.detail}`;
      this.context.addGaps([
        { what: 'history', from: page.firstMs / 1_000, to: page.lastMs / 1_000, why, cause: 'corrupt' },
      ]);
      return [];
    }
  }

  #withinRange({ key, timestamps, values, stale }: SampleSeries): KeyedSeries | undefined {
    let from = 0;
    let to = timestamps.length;
    while (from < to && (timestamps[from] as number) / 1_000 < this.scan.start) from++;
    while (from < to && (timestamps[to - 1] as number) / 1_000 >= this.scan.end) to--;
    if (from === to) return undefined;
    return {
      key,
      labels: labelsOfKey(key),
      timestamps: timestamps.subarray(from, to),
      values: values.subarray(from, to),
      stale: stale?.subarray(from, to),
    };
  }
}

/** A page has its timestamps in milliseconds, so the kernel neither converts nor filters them. */
function decodeWithKernel(bytes: Uint8Array, width: number, sources: readonly number[]): Float64Array {
  const rows = declaredRows(bytes);
  const run = { bytes, sizes: [bytes.length], rows, width, sources, start: 0, end: Infinity, now: -1 };
  const table = new ChunkTable([run], sources.length, 's');
  const [fault] = table.decode().faults;
  if (fault !== undefined) throw fault;
  if (table.rows !== rows) throw new Fault('data_loss', 'a page is corrupt: a timestamp is out of range');
  return table.cells();
}
