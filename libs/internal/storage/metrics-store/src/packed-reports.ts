/**
 * Converts a host's reports to and from chunks, for the stores of packed history. Each window of {@link
 * CHUNK_WINDOW_SECONDS} has its own chunks. If several contain a timestamp, the first one wins.
 *
 * 1. Merging the same reports yields the same bytes, however they were split into writes.
 * 2. Merging preserves the lifetime of each report.
 *
 * Tested by packed-reports.spec.ts.
 */
import { toFault } from '@ringwatch/kernel';
import {
  encodeChunk,
  justAfter,
  openChunk,
  rowsMaxOf,
  sameReport,
  unpackReports,
  type Chunk,
  type MetricSelection,
  type Report,
  type Schema,
  type UnpackOptions,
} from '@ringwatch/metrics';
import { chunkWindowStart } from '@ringwatch/redis-keyspace';
import { leftMsOf, retentionMsOf, type WriteOptions, type WriteOutcome } from './metrics-store.ts';

/** Clocks that differ by less than this are treated as equal. */
const SAME_TIME_MS = 30_000;
const LIFETIME_SECONDS_MAX = 2 ** 32 - 1;
/** With this many rows, a chunk is nearly as compact per report as a larger one. */
const ROWS_ENOUGH = 50;

/**
 * Returns the lifetime of a host's reports in seconds, from their timestamps. `ownNowMs` is the store's time.
 */
export function lifetimeOf(hostId: string, options: WriteOptions, ownNowMs: number): number {
  const aheadMs = ownNowMs - (options.nowMs ?? ownNowMs);
  const lifetimeMs = retentionMsOf(options, hostId) + (Math.abs(aheadMs) < SAME_TIME_MS ? 0 : aheadMs);
  return Math.min(Math.max(Math.ceil(lifetimeMs / 1_000), 0), LIFETIME_SECONDS_MAX);
}

/** Returns how long the data of a write has waited in the log. */
export function waitedMsOf({ nowMs, acceptedMs }: WriteOptions): number {
  return nowMs === undefined || acceptedMs === undefined ? 0 : Math.max(0, nowMs - acceptedMs);
}

/** The reports of one host and window in a write, which are packed together. `places` are their indices. */
export interface Batch {
  readonly hostId: string;
  readonly window: number;
  readonly places: number[];
  /** The chunks of the whole batch, if a `PackThread` packed it ahead. */
  readonly ahead?: { readonly chunks: readonly PackedChunk[]; readonly lifetimeSeconds: number };
}

/** Limits a batch to a few milliseconds of work. */
const BATCH_REPORTS_MAX = 2_000;

/** Groups reports by host and window, preserving the order of each host's reports. */
export function batchesOf(reports: readonly Report[], windowSeconds: number): Batch[] {
  const batches: Batch[] = [];
  const open = new Map<string, Batch>();
  for (let place = 0; place < reports.length; place++) {
    const { hostId, timestamp } = reports[place] as Report;
    const window = chunkWindowStart(timestamp, windowSeconds);
    let batch = open.get(hostId);
    if (batch?.window !== window || batch.places.length >= BATCH_REPORTS_MAX) {
      batch = { hostId, window, places: [] };
      open.set(hostId, batch);
      batches.push(batch);
    }
    batch.places.push(place);
  }
  return batches;
}

/** The reports of one write, and their outcomes. */
export interface WriteCall {
  readonly reports: readonly Report[];
  readonly options: WriteOptions;
  /** Indexed like `reports`. */
  readonly outcomes: WriteOutcome[];
}

/**
 * Records the outcomes of a batch.
 * @param find returns the stored report with a timestamp.
 * @param graceMs how long after its expiry a report is still admitted.
 * @returns the new reports (`fresh`), and the new and duplicate ones together (`stored`).
 */
export function admitBatch(
  { reports, options, outcomes }: WriteCall,
  { places }: Batch,
  nowMs: number,
  find: (timestamp: number) => Report | undefined,
  graceMs = 0,
): { readonly fresh: Report[]; readonly stored: Report[] } {
  const fresh: Report[] = [];
  let newest = Number.NEGATIVE_INFINITY;
  const stored: Report[] = [];
  for (const place of places) {
    const report = reports[place] as Report;
    if (leftMsOf(report, options, nowMs) + graceMs <= 0) {
      outcomes[place] = 'expired';
      continue;
    }
    const { timestamp } = report;
    const isNewest = timestamp > newest;
    const kept = find(timestamp) ?? (isNewest ? undefined : fresh.find((one) => one.timestamp === timestamp));
    if (kept === undefined) fresh.push(report);
    if (isNewest) newest = timestamp;
    outcomes[place] = kept === undefined ? 'written' : sameReport(kept, report) ? 'duplicate' : { kept };
    if (typeof outcomes[place] === 'string') stored.push(report);
  }
  return { fresh, stored };
}

/** An encoded chunk. */
export interface PackedChunk {
  readonly bytes: Buffer;
  /** When its last report expires, Unix seconds. */
  readonly expirySeconds: number;
}

/** Packs one host's reports, which must have distinct timestamps, into as few chunks as possible. */
export function packReports(reports: readonly Report[], lifetimeSeconds: number): PackedChunk[] {
  return chunkRowsOf(reports).map((rows) =>
    packedChunk(encodeChunk(rows, lifetimeSeconds), rows, lifetimeSeconds),
  );
}

/** Like {@link packReports}, for the reports of a batch that {@link admitBatch} found to be new. */
export function packFresh(
  { places, ahead }: Batch,
  fresh: readonly Report[],
  lifetimeSeconds: number,
): readonly PackedChunk[] {
  const isPacked = ahead?.lifetimeSeconds === lifetimeSeconds && fresh.length === places.length;
  return isPacked ? ahead.chunks : packReports(fresh, lifetimeSeconds);
}

/** Splits reports into the rows of the chunks that {@link packReports} creates. */
export function chunkRowsOf(reports: readonly Report[]): (readonly Report[])[] {
  const parts: (readonly Report[])[] = [];
  for (const alike of isAlikeInOrder(reports) ? [reports] : bySchema(reports)) {
    const rows = rowsMaxOf((alike[0] as Report).schema.keys.length);
    for (let from = 0; from < alike.length; from += rows) parts.push(alike.slice(from, from + rows));
  }
  return parts;
}

export function packedChunk(bytes: Buffer, rows: readonly Report[], lifetimeSeconds: number): PackedChunk {
  return { bytes, expirySeconds: (rows.at(-1) as Report).timestamp + lifetimeSeconds };
}

/** Detects the common case: a single schema and ascending timestamps. */
function isAlikeInOrder(reports: readonly Report[]): boolean {
  for (let i = 1; i < reports.length; i++) {
    const [before, report] = [reports[i - 1] as Report, reports[i] as Report];
    if (report.schema.hash !== before.schema.hash || report.timestamp <= before.timestamp) return false;
  }
  return reports.length > 0;
}

/** Groups reports by schema, and sorts each group by timestamp. */
function bySchema(reports: readonly Report[]): (readonly Report[])[] {
  const lists = new Map<string, Report[]>();
  for (const report of reports) listOf(lists, report.schema.hash).push(report);
  return [...lists.keys()]
    .sort()
    .map((hash) => listOf(lists, hash).sort((a, b) => a.timestamp - b.timestamp));
}

/** Returns the list under `key`, creating it if needed. */
function listOf<K, T>(lists: Map<K, T[]>, key: K): T[] {
  const known = lists.get(key);
  if (known !== undefined) return known;
  const list: T[] = [];
  lists.set(key, list);
  return list;
}

/** As {@link PackedChunk.expirySeconds}. */
export function expirySecondsOf(chunk: Chunk): number {
  return lastOf(chunk) + chunk.lifetimeSeconds;
}

function lastOf(chunk: Chunk): number {
  return chunk.timestamps().at(-1) as number;
}

interface StoredChunk {
  readonly chunk: Chunk;
  readonly schema: Schema;
}

/** Counts the chunks at the start of both lists that are equal byte for byte. */
export function commonChunks(a: readonly Uint8Array[], b: readonly Uint8Array[]): number {
  const differs = a.findIndex((bytes, i) => b[i] === undefined || Buffer.compare(bytes, b[i]) !== 0);
  return differs < 0 ? a.length : differs;
}

/** The stored chunks of one host in one window. */
export class PackedWindow {
  /** One message per unreadable chunk. */
  readonly unreadable: string[] = [];
  readonly #chunks: StoredChunk[] = [];

  /**
   * @param stored the chunks, in the order in which they were written.
   * @param schemaOf returns the schema with a hash, or throws `data_loss` if it is missing.
   */
  constructor(
    private readonly hostId: string,
    stored: readonly Uint8Array[],
    schemaOf: (hash: string) => Schema,
  ) {
    for (const bytes of stored) {
      try {
        const chunk = openChunk(bytes);
        this.#chunks.push({ chunk, schema: schemaOf(chunk.schemaHash) });
      } catch (error) {
        this.unreadable.push(`packed reports of ${hostId} cannot be read: ${toFault(error).detail}`);
      }
    }
  }

  /** The timestamp of the newest report, expired or not, or -Infinity if there is none. */
  get newest(): number {
    return Math.max(Number.NEGATIVE_INFINITY, ...this.#chunks.map(({ chunk }) => lastOf(chunk)));
  }

  /** Returns the report at exactly `timestamp` (Unix seconds), unless it has expired at `nowMs`. */
  find(timestamp: number, nowMs: number): Report | undefined {
    return this.reports(timestamp, justAfter(timestamp), nowMs).find((one) => one.timestamp === timestamp);
  }

  /** Like {@link find}, for repeated lookups. The window is unpacked once, on the first hit. */
  finder(nowMs: number): (timestamp: number) => Report | undefined {
    let living: ReadonlyMap<number, Report> | undefined;
    return (timestamp) => {
      if (living === undefined) {
        if (this.find(timestamp, nowMs) === undefined) return undefined;
        const reports = this.reports(Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY, nowMs);
        living = new Map(reports.map((report) => [report.timestamp, report]));
      }
      return living.get(timestamp);
    };
  }

  /** Returns the unexpired reports with start <= timestamp < end (Unix seconds), oldest first. */
  reports(start: number, end: number, nowMs: number, select?: MetricSelection): Report[] {
    const living = this.#chunks.map((stored) => this.#livingOf(stored, nowMs, { start, end, select }));
    if (living.length === 1) return living[0] as Report[];
    const first = new Map<number, Report>();
    for (const report of living.flat()) if (!first.has(report.timestamp)) first.set(report.timestamp, report);
    return [...first.values()].sort((a, b) => a.timestamp - b.timestamp);
  }

  /** Repacks the reports into fewer chunks. Returns undefined if the gain would be small. */
  merged(nowMs: number): PackedChunk[] | undefined {
    if (this.unreadable.length > 0 || this.#isCompact()) return undefined;
    return this.#repack(new Set(), nowMs);
  }

  /** Repacks the reports whose timestamps `other` lacks. Returns undefined if a chunk is unreadable. */
  without(other: PackedWindow, nowMs: number): PackedChunk[] | undefined {
    if (this.unreadable.length > 0) return undefined;
    const taken = new Set<number>();
    for (const { chunk } of other.#chunks) {
      const expiredUntil = nowMs / 1_000 - chunk.lifetimeSeconds;
      for (const timestamp of chunk.timestamps()) if (timestamp > expiredUntil) taken.add(timestamp);
    }
    return this.#repack(taken, nowMs);
  }

  /** The oldest timestamp of the chunks from the position `from` on, or Infinity if there are none. */
  oldestFrom(from: number): number {
    const firsts = this.#chunks.slice(from).map(({ chunk }) => chunk.timestamps()[0] as number);
    return firsts.reduce((a, b) => Math.min(a, b), Infinity);
  }

  #repack(taken: Set<number>, nowMs: number): PackedChunk[] {
    const byLifetime = new Map<number, Report[]>();
    for (const stored of this.#chunks) {
      for (const report of this.#livingOf(stored, nowMs)) {
        if (taken.has(report.timestamp)) continue;
        taken.add(report.timestamp);
        listOf(byLifetime, stored.chunk.lifetimeSeconds).push(report);
      }
    }
    const lifetimes = [...byLifetime.keys()].sort((a, b) => a - b);
    return lifetimes.flatMap((seconds) => packReports(listOf(byLifetime, seconds), seconds));
  }

  #livingOf({ chunk, schema }: StoredChunk, nowMs: number, options: UnpackOptions = {}): Report[] {
    const { start = Number.NEGATIVE_INFINITY } = options;
    const bornAfter = justAfter(nowMs / 1_000 - chunk.lifetimeSeconds);
    return unpackReports(this.hostId, chunk, schema, { ...options, start: Math.max(start, bornAfter) });
  }

  /** True if every chunk is large enough and no chunks overlap in time. */
  #isCompact(): boolean {
    if (this.#chunks.length < 2) return true;
    const spans = this.#chunks.map(({ chunk }) => {
      const timestamps = chunk.timestamps();
      return [timestamps[0] as number, timestamps.at(-1) as number] as const;
    });
    spans.sort(([a], [b]) => a - b);
    return (
      this.#chunks.every(({ chunk }) => chunk.rows >= ROWS_ENOUGH) &&
      spans.every(([from], i) => i === 0 || from > (spans[i - 1]?.[1] as number))
    );
  }
}
