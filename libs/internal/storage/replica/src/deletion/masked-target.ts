/**
 * Hides deleted series in the responses of a target that has not applied their deletion yet. Each read takes
 * the pending tombstones before it begins, so a step that ends meanwhile reveals nothing.
 *
 * A corrupt value passes unchanged, and its reader reports it. A query that reads history blocks itself
 * receives the pending tombstones with their view.
 */
import { Fault } from '@ringwatch/kernel';
import {
  chunkSchemaHash,
  chunkSchemaHashes,
  justAfter,
  MetricSelection,
  type ChunkRange,
  type Report,
  type Schema,
  type StoredChunks,
} from '@ringwatch/metrics';
import {
  coversSpan,
  Mask,
  maskChunk,
  maskHours,
  maskPage,
  maskRollupPage,
  toInstant,
  touchesSpan,
  widenToHours,
  type SeriesOrigin,
  type SpanMs,
  type Tombstone,
} from '@ringwatch/partition';
import { HOUR_MS, type PageRange, type StoredPage, type StoredPages } from '@ringwatch/samples';
import { HOUR_SECONDS, type StoredRange } from '../ports.ts';
import type { HistoryTarget, SummaryStore, SampleRollupStore } from '../target.ts';

export interface MaskSource {
  /** Returns the tombstones that the target has yet to apply: those of one host, or all. */
  readonly pending: (hostId?: string) => readonly Tombstone[];
  /** Returns a function that lets other work run between the steps of one read. */
  readonly pauses: () => () => Promise<void> | undefined;
}

type Pause = ReturnType<MaskSource['pauses']>;
type ReadPages = (range: PageRange) => Promise<StoredPages>;

const ALL_METRICS = new MetricSelection([]);

export function maskTarget(target: HistoryTarget, source: MaskSource): HistoryTarget {
  const { id, scope, retentionMs, sealedUntil, packed, samples, summaries, sampleRollups } = target;
  return {
    id,
    scope,
    knownGaps: target.knownGaps,
    retentionMs,
    sealedUntil,
    viewBlocks() {
      const view = target.viewBlocks();
      return view && { ...view, pendingTombstones: source.pending };
    },
    identity: (isFresh) => target.identity(isFresh),
    async point(hostId, timestamp) {
      const mask = maskOf(source, hostId, 'reported');
      const report = await target.point(hostId, timestamp);
      return mask && report ? mask.report(report) : report;
    },
    range(hostId, start, end, limit, select) {
      const mask = maskOf(source, hostId, 'reported');
      const read = (from: number): Promise<StoredRange> => target.range(hostId, from, end, limit, select);
      return mask === undefined ? read(start) : readRange(mask, read, { start, end, limit });
    },
    packed: packed && {
      chunks(hostId, range) {
        const mask = maskOf(source, hostId, 'reported');
        if (mask === undefined) return packed.chunks(hostId, range);
        return readChunks(mask, (part) => packed.chunks(hostId, part), range, source.pauses());
      },
    },
    samples: samples && {
      write: (...request) => samples.write(...request),
      pages(hostId, range) {
        const mask = maskOf(source, hostId, 'imported');
        if (mask === undefined) return samples.pages(hostId, range);
        return readPages(
          { mask, rewrite: maskPage, pause: source.pauses() },
          (part) => samples.pages(hostId, part),
          range,
        );
      },
    },
    summaries: summaries && maskSummaries(summaries, source),
    sampleRollups: sampleRollups && maskSampleRollups(sampleRollups, source),
  };
}

function maskOf({ pending }: MaskSource, hostId: string, origin: SeriesOrigin): Mask | undefined {
  return Mask.of(pending(hostId), hostId, origin);
}

/** A short result means that no report follows, so the read continues after wholly deleted reports. */
async function readRange(
  mask: Mask,
  read: (start: number) => Promise<StoredRange>,
  { start, end, limit }: { readonly start: number; readonly end: number; readonly limit: number },
): Promise<StoredRange> {
  const first = await read(start);
  const reports: Report[] = [];
  const unreadable: string[] = [];
  for (let stored = first; ;) {
    for (const report of stored.reports) {
      const masked = mask.report(report);
      if (masked !== undefined) reports.push(masked);
    }
    unreadable.push(...stored.unreadable);
    const last = stored.reports.at(-1);
    if (last === undefined || stored.reports.length < limit || reports.length >= limit) break;
    const next = Math.max(justAfter(last.timestamp), deletedUntil(mask, last.timestamp));
    if (next >= end) break;
    stored = await read(next);
  }
  return { ...first, reports: reports.slice(0, limit), unreadable };
}

/** Returns a time before which all reports from `timestamp` on are deleted whole, in Unix seconds. */
function deletedUntil({ tombstones }: Mask, timestamp: number): number {
  const covering = tombstones.filter(
    (one) => one.selectors === undefined && coversSpan(one, toInstant(timestamp)),
  );
  return Math.max(timestamp, ...covering.map(({ endMs = Infinity }) => endMs / 1_000));
}

/** The cache of a scan must not keep the stored bytes, because the step changes them without a log entry. */
async function readChunks(
  mask: Mask,
  read: (range: ChunkRange) => Promise<StoredChunks>,
  range: ChunkRange,
  pause: Pause,
): Promise<StoredChunks> {
  const stored = await read({ ...range, cache: undefined });
  const span = { firstMs: range.start * 1_000, lastMs: (stored.nextStart ?? range.end) * 1_000 - 1 };
  const used = new Set(chunkSchemaHashes(stored.chunks));
  // A listing gets the schemas of history blocks without their chunks.
  const bare = stored.schemas.filter(({ hash }) => !used.has(hash));
  const listed = bare.map((schema) => mask.schema(schema, span));
  const isSchemasOnly = range.blocks?.isSchemasOnly ?? false;
  if (isSchemasOnly && listed.some((schema) => mask.mayChange(schema, span)))
    return readChunks(mask, read, { ...range, blocks: { ...range.blocks, isSchemasOnly: false } }, pause);
  const known = new Map(stored.schemas.map((schema) => [schema.hash, schema]));
  const schemas = new Map(listed.map((schema) => [schema.hash, schema]));
  const chunks: Uint8Array[] = [];
  for (const bytes of stored.chunks) {
    const schema = known.get(chunkSchemaHash(bytes));
    const masked = schema && unlessCorrupt(() => maskChunk(mask, bytes, schema));
    for (const chunk of masked ?? [{ bytes, schema }]) {
      chunks.push(chunk.bytes);
      if (chunk.schema !== undefined) schemas.set(chunk.schema.hash, chunk.schema);
    }
    await pause();
  }
  return { ...stored, chunks, schemas: [...schemas.values()] };
}

interface PageMasking {
  readonly mask: Mask;
  readonly rewrite: (mask: Mask, page: StoredPage) => readonly StoredPage[] | undefined;
  readonly pause: Pause;
}

async function readPages(masking: PageMasking, read: ReadPages, range: PageRange): Promise<StoredPages> {
  const { mask, rewrite, pause } = masking;
  const { selects = () => true, isSchemasOnly = false } = range;
  const stored = await read(range);
  const pages: StoredPage[] = [];
  for (const page of stored.pages) {
    if (isSchemasOnly) {
      const schema = mask.schema(page.schema, page);
      // Only its samples show which series remain in a page that the range cuts.
      if (mask.mayChange(schema, page)) return readPages(masking, read, { ...range, isSchemasOnly: false });
      pages.push({ ...page, schema });
    } else {
      const masked = mask.mayChange(page.schema, page) ? unlessCorrupt(() => rewrite(mask, page)) : undefined;
      pages.push(...(masked ?? [page]));
    }
    await pause();
  }
  return { ...stored, pages: pages.filter(({ schema }) => schema.keys.length > 0 && selects(schema)) };
}

function maskSampleRollups(rollups: SampleRollupStore, source: MaskSource): SampleRollupStore {
  const hourlyMaskOf = (hostId: string): Mask | undefined =>
    maskOf(source, hostId, 'imported')?.widenToHours();
  const { windowSeconds, postponedMs } = rollups;
  return {
    windowSeconds,
    postponedMs,
    build: (...request) => rollups.build(...request),
    merge: (...request) => rollups.merge(...request),
    firstMs: (...request) => rollups.firstMs(...request),
    unbuiltDays: (...request) => rollups.unbuiltDays(...request),
    pages(hostId, range) {
      const mask = hourlyMaskOf(hostId);
      const read: ReadPages = (part) => rollups.pages(hostId, part);
      if (mask === undefined) return read(range);
      return readPages({ mask, rewrite: maskRollupPage, pause: source.pauses() }, read, range);
    },
    async exactHours(hostId, ...rest) {
      const mask = hourlyMaskOf(hostId);
      const hours = await rollups.exactHours(hostId, ...rest);
      return hours.filter((firstMs) => !(mask?.touches({ firstMs, lastMs: firstMs + HOUR_MS - 1 }) ?? false));
    },
  };
}

/** A window summary has the rows of many hosts, so it counts as missing. Queries then read the reports. */
function maskSummaries(summaries: SummaryStore, source: MaskSource): SummaryStore {
  const { windowSeconds } = summaries;
  const hourlyMaskOf = (hostId: string): Mask | undefined =>
    maskOf(source, hostId, 'reported')?.widenToHours();
  const findTouched = (starts: readonly number[], seconds: number): ReadonlySet<number> => {
    const tombstones = source
      .pending()
      .filter(({ origin }) => origin !== 'imported')
      .map(widenToHours);
    const spanOf = (start: number): SpanMs => ({
      firstMs: start * 1_000,
      lastMs: (start + seconds) * 1_000 - 1,
    });
    return new Set(starts.filter((start) => tombstones.some((one) => touchesSpan(one, spanOf(start)))));
  };
  const addTouched = async (
    starts: readonly number[],
    seconds: number,
    read: () => Promise<number[]>,
  ): Promise<number[]> => {
    const touched = findTouched(starts, seconds);
    const missing = new Set(await read());
    return starts.filter((start) => touched.has(start) || missing.has(start));
  };
  const hours: SummaryStore['hours'] = async (hostId, ...rest) => {
    const mask = hourlyMaskOf(hostId);
    const stored = await summaries.hours(hostId, ...rest);
    return mask === undefined ? stored : stored.flatMap((hour) => mask.summary(hour, hour.start) ?? []);
  };
  return {
    windowSeconds,
    hours,
    invalidate: (windows) => summaries.invalidate(windows),
    make: (made) => summaries.make(made),
    makeHour: (made) => summaries.makeHour(made),
    missing: (windows) => addTouched(windows, windowSeconds, () => summaries.missing(windows)),
    missingHours: (starts) => addTouched(starts, HOUR_SECONDS, () => summaries.missingHours(starts)),
    async read(windows, select) {
      const touched = findTouched(windows, windowSeconds);
      const stored = await summaries.read(windows, select);
      return windows.map((window, i) => (touched.has(window) ? undefined : stored[i]));
    },
    async hourSchemas(hostId, start, end, blocks): Promise<Schema[]> {
      if (hourlyMaskOf(hostId) === undefined) return summaries.hourSchemas(hostId, start, end, blocks);
      const masked = await hours(hostId, start, end, ALL_METRICS, blocks);
      return [...new Map(masked.map(({ schema }) => [schema.hash, schema])).values()];
    },
    async readRollups(hostId, days) {
      const mask = hourlyMaskOf(hostId);
      const stored = new Map(await summaries.readRollups(hostId, days));
      for (const [day, ofDay] of stored)
        if (mask && ofDay) stored.set(day, maskHours(mask, day, ofDay) ?? ofDay);
      return stored;
    },
    mergeRollups: (...request) => summaries.mergeRollups(...request),
  };
}

function unlessCorrupt<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (error instanceof Fault) return undefined;
    throw error;
  }
}
