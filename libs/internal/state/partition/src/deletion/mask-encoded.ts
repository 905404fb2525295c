/**
 * Applies a mask to the encoded values of a store. Each function returns undefined if nothing is deleted.
 * Expired rows are masked too, because rollups are built from them until they are removed.
 */
import {
  encodeChunk,
  openChunk,
  unpackReports,
  type Hours,
  type Report,
  type Schema,
  type Summary,
} from '@ringwatch/metrics';
import {
  describePage,
  encodePage,
  HOUR_MS,
  layOutPages,
  readPage,
  RollupPage,
  RollupPageWriter,
  type EncodedPage,
  type StoredPage,
} from '@ringwatch/samples';
import { toInstant, type Mask } from './mask.ts';

export interface MaskedChunk {
  readonly bytes: Buffer;
  readonly schema: Schema;
  /** When its last report expires, in Unix seconds. */
  readonly expirySeconds: number;
}

/** Returns the chunks that replace a chunk: one per remaining schema. @throws {Fault} if it is corrupt. */
export function maskChunk(mask: Mask, bytes: Uint8Array, schema: Schema): MaskedChunk[] | undefined {
  const chunk = openChunk(bytes);
  const { lifetimeSeconds } = chunk;
  const timestamps = chunk.timestamps();
  const { firstMs } = toInstant(timestamps[0] as number);
  const { lastMs } = toInstant(timestamps.at(-1) as number);
  if (!mask.mayChange(schema, { firstMs, lastMs })) return undefined;
  const reports = unpackReports('', chunk, schema);
  const masked = reports.map((report) => mask.report(report));
  if (masked.every((report, row) => report === reports[row])) return undefined;
  const bySchema = new Map<string, Report[]>();
  for (const report of masked) {
    if (report === undefined) continue;
    bySchema.getOrInsert(report.schema.hash, []).push(report);
  }
  return Array.from(bySchema.values(), (rows) => {
    const last = rows.at(-1) as Report;
    const expirySeconds = last.timestamp + lifetimeSeconds;
    return { bytes: encodeChunk(rows, lifetimeSeconds), schema: last.schema, expirySeconds };
  });
}

/** Returns the pages that replace a page of samples. @throws {Fault} if it is corrupt. */
export function maskPage(mask: Mask, page: StoredPage): EncodedPage[] | undefined {
  if (!mask.mayChange(page.schema, page)) return undefined;
  const all = readPage(page, undefined, 0);
  const masked = all.map((series) => mask.series(series));
  if (masked.every((series, i) => series === all[i])) return undefined;
  const kept = masked.filter((series) => series !== undefined);
  if (kept.length === 0) return [];
  const { lifetimeSeconds } = describePage(page.bytes, () => page.schema);
  return Array.from(layOutPages(kept), (table) => encodePage(table, lifetimeSeconds));
}

/**
 * Returns the page that replaces a page of rollups, or none. The touched hours lose their stamps, so they are
 * built again from the samples that remain. All pages of a day have the same stamps, so all must be masked.
 * @param mask the result of `Mask.widenToHours`.
 * @throws {Fault} if the page is corrupt.
 */
export function maskRollupPage(mask: Mask, { bytes, schema }: StoredPage): EncodedPage[] {
  const page = new RollupPage(bytes);
  const writer = new RollupPageWriter(page.dayMs);
  let isEmpty = true;
  for (const [column, key] of schema.keys.entries()) {
    const isDeleted = mask.deletedTimesOf(key) ?? (() => false);
    const kept = page.rollupsOf(column).filter(({ firstMs }) => !isDeleted(firstMs));
    if (kept.length === 0) continue;
    writer.add(key, kept);
    isEmpty = false;
  }
  const stamps = page.stamps.map((stamp, hour) => {
    const hourMs = page.dayMs + hour * HOUR_MS;
    return mask.touches({ firstMs: hourMs, lastMs: hourMs }) ? 0 : stamp;
  });
  return isEmpty ? [] : [writer.finish(stamps)];
}

/**
 * Masks a day of the hourly rollups of reports.
 * @param mask the result of `Mask.widenToHours`.
 * @param day the start of the day, in Unix seconds.
 */
export function maskHours(mask: Mask, day: number, hours: Hours): Hours | undefined {
  const kept = new Map<number, Summary>();
  for (const [hour, summary] of hours) {
    const masked = mask.summary(summary, day + (hour * HOUR_MS) / 1_000);
    if (masked !== undefined) kept.set(hour, masked);
  }
  return [...hours].every(([hour, summary]) => kept.get(hour) === summary) ? undefined : kept;
}
