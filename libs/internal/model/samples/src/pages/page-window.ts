/** Computes the changes of one stored window. It reads from the backend, but does not write. */
import { Fault } from '@ringwatch/kernel';
import { mergeSeries, type SampleSeries } from '../sample-series.ts';
import type { SchemaUse, WindowChange, WindowRef } from './page-backend.ts';
import {
  decodePageDirectory,
  encodeDirectory,
  expiryMsOf,
  sizeOf,
  withPages,
  type PageDirectory,
  type PageEntry,
} from './page-directory.ts';
import { layOutPages } from './page-layout.ts';
import type { ListedPage, PageReader, Pause } from './page-reader.ts';
import { subtractSeries } from './page-samples.ts';
import { encodePage, readPage, type EncodedPage } from './page.ts';

/** A change whose new schemas are not encoded yet. */
export interface Draft {
  readonly change: WindowChange;
  readonly pages: readonly EncodedPage[];
}

export interface WindowContext {
  readonly reader: PageReader;
  readonly nowMs: number;
  readonly pause: Pause | undefined;
}

/** Series with distinct keys that have one retention. */
export interface RetainedSeries {
  readonly lifetimeSeconds: number;
  readonly series: readonly SampleSeries[];
}

export class PageWindow {
  readonly directory: PageDirectory;
  /** One message per page that an operation could not read. */
  readonly unreadable: string[] = [];

  constructor(
    readonly ref: WindowRef,
    private readonly stored: Uint8Array | undefined,
    private readonly context: WindowContext,
  ) {
    this.directory = decodePageDirectory(stored);
  }

  /** Returns the samples that the window lacks, and counts the others. Only overlapping pages are read. */
  async subtract(
    series: readonly SampleSeries[],
    counts: { duplicates: number; conflicts: number },
  ): Promise<readonly SampleSeries[]> {
    const { reader, pause } = this.context;
    let [firstMs, lastMs] = [Infinity, -Infinity];
    for (const { timestamps } of series) {
      firstMs = Math.min(firstMs, timestamps[0] as number);
      lastMs = Math.max(lastMs, timestamps[timestamps.length - 1] as number);
    }
    const listed = await this.#list((entry) => entry.lastMs >= firstMs && entry.firstMs <= lastMs);
    if (listed.length === 0) return series;
    const fresh = new Map(series.map((one) => [one.key, one]));
    for (const page of await reader.fetch(listed, this.unreadable)) {
      const columns: number[] = [];
      for (const [column, key] of page.schema.keys.entries())
        if ((fresh.get(key)?.timestamps[0] ?? Infinity) <= page.lastMs) columns.push(column);
      for (const stored of columns.length === 0 ? [] : this.#read(page, columns))
        fresh.set(stored.key, subtractSeries(fresh.get(stored.key) as SampleSeries, stored, counts));
      await pause?.();
    }
    return [...fresh.values()].filter(({ timestamps }) => timestamps.length > 0);
  }

  /** Fetches all readable pages, in write order. */
  async pages(): Promise<EncodedPage[]> {
    return this.context.reader.fetch(await this.#list(() => true), this.unreadable);
  }

  /** Decodes all readable samples, in write order. */
  async samples(): Promise<RetainedSeries[]> {
    const { pause } = this.context;
    const parts: RetainedSeries[] = [];
    for (const page of await this.pages()) {
      parts.push({ lifetimeSeconds: page.lifetimeSeconds, series: this.#read(page, undefined) });
      await pause?.();
    }
    return parts;
  }

  async encode({ series, lifetimeSeconds }: RetainedSeries): Promise<EncodedPage[]> {
    const pages: EncodedPage[] = [];
    for (const table of layOutPages(series)) {
      pages.push(encodePage(table, lifetimeSeconds));
      await this.context.pause?.();
    }
    return pages;
  }

  /** Encodes parts as few pages. Each sample keeps its retention, and the first part that has it wins. */
  async encodeMerged(parts: readonly RetainedSeries[]): Promise<EncodedPage[]> {
    const byKey = new Map<string, { readonly parts: SampleSeries[]; readonly lifetimes: number[] }>();
    for (const { series, lifetimeSeconds } of parts) {
      for (const one of series) {
        let known = byKey.get(one.key);
        if (known === undefined) byKey.set(one.key, (known = { parts: [], lifetimes: [] }));
        known.parts.push(one);
        known.lifetimes.push(lifetimeSeconds);
      }
      await this.context.pause?.();
    }
    const lifetimes = [...new Set(parts.map(({ lifetimeSeconds }) => lifetimeSeconds))].sort((a, b) => a - b);
    const merged = lifetimes.map((lifetimeSeconds) => ({ lifetimeSeconds, series: [] as SampleSeries[] }));
    let steps = 0;
    for (const known of byKey.values()) {
      const distinct = merged.length === 1 ? known.parts : withoutRepeats(known.parts);
      for (const { lifetimeSeconds, series } of merged) {
        const own = distinct.filter(
          (one, i) => known.lifetimes[i] === lifetimeSeconds && one.values.length > 0,
        );
        if (own.length > 0) series.push(mergeSeries(own));
      }
      if (++steps % 256 === 0) await this.context.pause?.();
    }
    const pages: EncodedPage[][] = [];
    for (const one of merged) pages.push(await this.encode(one));
    return pages.flat();
  }

  /** @param isFragmented whether `pages` themselves may come from several writes. */
  append(pages: readonly EncodedPage[], isFragmented = false): Draft {
    const { entries, hasLoss } = this.directory;
    return this.#draft(entries, pages, { isFragmented: isFragmented || entries.length > 0, hasLoss });
  }

  /** Without pages, the window expires at once. */
  replace(pages: readonly EncodedPage[], hasLoss: boolean, isFragmented = false): Draft {
    return this.#draft([], pages, { isFragmented, hasLoss });
  }

  #draft(
    kept: readonly PageEntry[],
    pages: readonly EncodedPage[],
    flags: Omit<PageDirectory, 'entries'>,
  ): Draft {
    const entries = withPages(kept, pages);
    const hashesOf = (some: readonly PageEntry[]) => new Set(some.map(({ schemaHash }) => schemaHash));
    const [before, after] = [hashesOf(this.directory.entries), hashesOf(entries)];
    const needed = hashesOf(entries.slice(kept.length));
    const schemas = Array.from(new Set([...before, ...after]), (hash): SchemaUse => {
      return { hash, change: after.has(hash) ? (before.has(hash) ? 0 : 1) : -1, isNeeded: needed.has(hash) };
    });
    const change: WindowChange = {
      hostId: this.ref.hostId,
      window: this.ref.window,
      expected: this.stored,
      directory: encodeDirectory({ entries, ...flags }),
      kept: { count: kept.length, size: sizeOf(kept) },
      pages: pages.map(({ bytes }) => bytes),
      schemas,
      expiryMs: entries.reduce((latest, entry) => Math.max(latest, expiryMsOf(entry)), 0),
      isFragmented: flags.isFragmented,
    };
    return { change, pages };
  }

  #list(isWanted: (entry: PageEntry) => boolean): Promise<ListedPage[]> {
    const { reader, nowMs, pause } = this.context;
    const entries = this.directory.entries.filter((entry) => expiryMsOf(entry) > nowMs && isWanted(entry));
    return reader.list(this.ref, entries, this.unreadable, pause);
  }

  #read(page: EncodedPage, columns: readonly number[] | undefined): SampleSeries[] {
    try {
      return readPage(page, columns, this.context.nowMs);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.unreadable.push(error.detail);
      return [];
    }
  }
}

/** Removes from each part the timestamps of the parts before it. */
function withoutRepeats(parts: readonly SampleSeries[]): SampleSeries[] {
  const counts = { duplicates: 0, conflicts: 0 };
  return parts.map((part, i) =>
    parts.slice(0, i).reduce((rest, earlier) => subtractSeries(rest, earlier, counts), part),
  );
}
