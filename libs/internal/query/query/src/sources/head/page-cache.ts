/**
 * Keeps the stored pages of the hosts that queries scan again and again, as the panels of a dashboard do.
 *
 * 1. A query loads a host's pages once the host's recent scans have cost about as much as that load. Other
 *    queries of the host wait for it.
 * 2. From the start of the load, the feed ends the pages' span before each sample that the host receives.
 * 3. A read with any gap is not kept, so a scan reports the gap.
 */
import { Fault } from '@ringwatch/kernel';
import type { TimeSpan } from '@ringwatch/series-index';
import { LRUCache } from 'lru-cache';
import { scanRangeOf } from '../../port/scan-batch.ts';
import type { SourceContext } from '../source-context.ts';
import type { HostOrigin } from './host-origin.ts';
import { HostPages } from './host-pages.ts';

/** A selector that has to scan more hosts loads none of them. */
export const CACHED_HOSTS_PER_SELECTOR = 8;
const HOST_BYTES_MAX = 64 * 1024 * 1024;
/** A series is decoded without a pause. */
const SERIES_ROWS_MAX = 500_000;
/** A host is loaded at its third scan within this time, plus one scan for each 1,000 series. */
const DEMAND = { withinMs: 10_000, scans: 3, seriesPerScan: 1_000 };
/** The panels of a dashboard differ in their ranges, and refreshes move the end. */
const MARGIN_MS = 3_600_000;
const UNUSED_MS_MAX = 600_000;
const IN_USE_MS = 60_000;
const RETRY_MS = 300_000;

interface Demand {
  /** In the future after a failed load. */
  sinceMs: number;
  scans: number;
  loading?: Promise<void> | undefined;
}

export class PageCache {
  readonly #entries: LRUCache<HostOrigin, { readonly pages: HostPages; usedMs: number }>;
  readonly #demands = new WeakMap<HostOrigin, Demand>();
  #loadingBytes = 0;

  constructor(
    private readonly bytesMax: number,
    private readonly hasSpareMemory: () => boolean,
  ) {
    this.#entries = new LRUCache({
      maxSize: Math.ceil(bytesMax),
      sizeCalculation: ({ pages }) => 1 + pages.bytes,
      dispose: ({ pages }, origin) => detach(origin, pages),
    });
  }

  get bytes(): number {
    return this.#entries.calculatedSize + this.#loadingBytes;
  }

  /** Undefined unless the cache has all samples of the origin in the span. */
  get(origin: HostOrigin, span: TimeSpan, nowMs: number): HostPages | undefined {
    const entry = this.#entries.get(origin);
    if (entry?.pages.covers(span, nowMs) !== true) return undefined;
    entry.usedMs = nowMs;
    return entry.pages;
  }

  /** Counts a miss. @returns the load of the origin's pages, if one is due or running. */
  request(
    origin: HostOrigin,
    span: TimeSpan,
    context: SourceContext,
    nowMs: number,
  ): Promise<void> | undefined {
    const known = this.#demands.get(origin);
    if (known?.loading !== undefined) return untilSettled(known.loading, context.signal);
    const demand = known && nowMs < known.sinceMs + DEMAND.withinMs ? known : { sinceMs: nowMs, scans: 0 };
    this.#demands.set(origin, demand);
    if (nowMs < demand.sinceMs) return undefined;
    demand.scans++;
    const isDue = demand.scans >= DEMAND.scans + Math.floor(origin.ids.length / DEMAND.seriesPerScan);
    if (!isDue || !this.hasSpareMemory()) return undefined;
    demand.loading = this.#load(origin, span, context, nowMs);
    return demand.loading;
  }

  /** Frees the pages that no query uses, and all pages if the head needs the memory. */
  prune(nowMs: number): void {
    if (this.#entries.size === 0) return;
    if (!this.hasSpareMemory()) return this.#entries.clear();
    for (const [origin, { usedMs }] of Array.from(this.#entries.entries()))
      if (origin.isRemoved || !origin.head.isReady || Math.abs(nowMs - usedMs) > UNUSED_MS_MAX)
        this.#entries.delete(origin);
  }

  async #load(origin: HostOrigin, span: TimeSpan, context: SourceContext, nowMs: number): Promise<void> {
    const known = this.#entries.peek(origin);
    // Panels with different offsets would otherwise replace each other's pages.
    const kept = known !== undefined && nowMs - known.usedMs < IN_USE_MS ? known.pages : span;
    const pages = new HostPages(
      Math.min(kept.startMs, span.startMs - MARGIN_MS),
      Math.max(kept.endMs, span.endMs + MARGIN_MS),
    );
    origin.pages = [...origin.pages, pages];
    let isComplete = false;
    try {
      isComplete = await this.#fill(pages, origin.hostId, context);
    } catch (error) {
      // The query's own scan reports the fault if it is affected.
      if (!(error instanceof Fault)) throw error;
    } finally {
      if (isComplete) this.#entries.set(origin, { pages, usedMs: nowMs });
      else detach(origin, pages);
      const isUseful = isComplete && pages.covers(span, nowMs);
      this.#demands.set(origin, { sinceMs: isUseful ? nowMs : nowMs + RETRY_MS, scans: 0 });
    }
  }

  /** @returns false at a gap or a limit. */
  async #fill(pages: HostPages, hostId: string, context: SourceContext): Promise<boolean> {
    const hostIds = [hostId];
    const scan = {
      ...scanRangeOf(pages),
      hostIds,
      matchers: [],
      sources: 'samples',
      content: 'samples',
      ignoresExpiry: true,
    } as const;
    let countedBytes = 0;
    try {
      for await (const batch of context.probe('scan', scan, hostIds)) {
        if (batch.gaps.length > 0 || batch.stalenessMs > 0 || batch.discardsOpenHost === true) return false;
        for (const { imported } of batch.hosts) {
          if (imported !== undefined) pages.add(imported);
          this.#loadingBytes += pages.bytes - countedBytes;
          countedBytes = pages.bytes;
          if (pages.seriesRowsMax > SERIES_ROWS_MAX) return false;
          if (pages.bytes > HOST_BYTES_MAX || this.#loadingBytes >= this.bytesMax) return false;
          // Counted work could make this query wait for a slot that a waiting query holds.
          await context.checkpoint(0);
        }
      }
      return true;
    } finally {
      this.#loadingBytes -= countedBytes;
    }
  }
}

function detach(origin: HostOrigin, pages: HostPages): void {
  origin.pages = origin.pages.filter((other) => other !== pages);
}

/** Also resolves when the signal aborts. */
function untilSettled(loading: Promise<void>, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      signal.removeEventListener('abort', end);
      resolve();
    };
    signal.addEventListener('abort', end);
    loading.then(end, end);
    if (signal.aborted) end();
  });
}
