/**
 * Writes pieces of history that another broker sent.
 *
 * 1. A piece is stored byte for byte, before the store's own chunks. The source's reports take precedence,
 *    because the source applied the log entries that this store missed, and the first write wins.
 * 2. The transaction that writes a window also invalidates its summary, so no crash leaves a stale one.
 * 3. Importing a piece again changes no query result.
 */
import { Fault } from '@ringwatch/kernel';
import { encodeDay, openChunk, unpackReports, type Chunk } from '@ringwatch/metrics';
import { chunkWindowStart } from '@ringwatch/redis-keyspace';
import {
  commonChunks,
  expirySecondsOf,
  PackedWindow,
  packReports,
  type PackedChunk,
} from '../packed-reports.ts';
import { lifeOf } from './chunk-tree.ts';
import type { RetentionState } from './retention-state.ts';
import type { StoreParts } from './store-parts.ts';
import { HistoryPieces, pieceBytes, schemaLookup, type Piece, type PieceBatch } from './history-pieces.ts';
import { afterReports, encodeHost, type KnownHost } from './known-host.ts';

export interface ImportOptions {
  readonly partition: number;
  /** Whether the host's history is still wanted. It is called inside the transaction. */
  readonly accepts: (hostId: string) => boolean;
  /** The size of the store's history that the import must not exceed. */
  readonly bytesMax: number;
  /** Called after each commit, with the timestamps of the reports that it wrote. */
  readonly onWritten: (reports: readonly { readonly timestamp: number }[]) => void;
}

/** The oldest timestamp and the newest chunk that a transaction wrote for a host. */
interface Extent {
  readonly first: number;
  readonly last: number;
  readonly newest: Chunk;
}

/** A chunk may occupy up to this multiple of its size in lmdb's pages. */
export const PAGE_OVERHEAD = 2;

/**
 * Imports a batch whose pieces have passed {@link HistoryPieces.covers}, which validates them.
 * @throws {Fault} `resource_exhausted` / `store_full` at the first piece that does not fit.
 */
export async function importPieces(
  parts: StoreParts,
  batch: PieceBatch,
  options: ImportOptions,
): Promise<void> {
  const { tables, retention } = parts;
  await tables.summaries.keepSchemas(batch.schemas.values());
  for (let from = 0; from < batch.pieces.length;) {
    const step = new ImportStep(parts, batch, options);
    const start = from;
    const { until, hosts, notesSaved } = await tables.transactions.runExpress((isOver) =>
      step.run(start, isOver),
    );
    notesSaved();
    for (const [hostId, known] of hosts) tables.inMemory.of(hostId).known = known;
    options.onWritten(step.written);
    if (until === from) throw storeFullFault(retention, options.bytesMax);
    from = until;
  }
}

export function storeFullFault({ historyBytes }: RetentionState, bytesMax: number): Fault {
  const detail =
    `the embedded store has ${historyBytes} bytes, and a move may fill it up to ` +
    `${bytesMax}; enlarge the disk, raise --store-bytes-max (RINGWATCH_STORE_BYTES_MAX) if it is set, ` +
    "lower this broker's weight, or " +
    'shorten the retention and run ringwatch retention apply';
  return new Fault('resource_exhausted', detail, { reason: 'store_full' });
}

/** One transaction of an import. */
class ImportStep {
  readonly written: { readonly timestamp: number }[] = [];
  readonly #extents = new Map<string, Extent>();

  constructor(
    private readonly parts: StoreParts,
    private readonly batch: PieceBatch,
    private readonly options: ImportOptions,
  ) {}

  run(from: number, isOver: () => boolean) {
    const { batch, options } = this;
    const { database, tables, retention } = this.parts;
    let spareBytes = options.bytesMax - retention.historyBytes;
    let until = from;
    do {
      const piece = batch.pieces[until] as Piece;
      if (!options.accepts(piece.hostId)) continue;
      if (piece.isRollups) this.#writeRollups(piece);
      else if ((spareBytes -= PAGE_OVERHEAD * pieceBytes(piece)) < 0) break;
      else for (const [window, chunks] of this.#byWindow(piece)) this.#write(piece.hostId, window, chunks);
    } while (++until < batch.pieces.length && !isOver());
    tables.chunks.noteExpiries();
    return { until, hosts: this.#writeHosts(), notesSaved: database.notes.save() };
  }

  /** Of two rollups of an hour, the one that covers more reports stays, and the source's on a tie. */
  #writeRollups({ hostId, start: day, values }: Piece): void {
    const { summaries } = this.parts.tables;
    const pieces = new HistoryPieces(this.parts.tables);
    const value = values[0] as Buffer;
    const hours = pieces.hoursIn(value);
    const own = pieces.readableHoursIn(summaries.get({ hostId, day }));
    const fuller = [...own].filter(([hour, { reports }]) => reports > (hours.get(hour)?.reports ?? 0));
    const merged = fuller.length === 0 ? value : Buffer.from(encodeDay(new Map([...hours, ...fuller])));
    summaries.putDay(hostId, day, merged);
  }

  /** Groups chunks by this store's windows. Only a chunk that spans several windows is repacked. */
  #byWindow({ hostId, values }: Piece): Map<number, PackedChunk[]> {
    const windowOf = (time: number): number => chunkWindowStart(time, this.parts.tables.windowSeconds);
    const windows = new Map<number, PackedChunk[]>();
    const add = (window: number, chunks: readonly PackedChunk[]): void =>
      void windows.set(window, [...(windows.get(window) ?? []), ...chunks]);
    for (const bytes of values) {
      const chunk = openChunk(bytes);
      const timestamps = chunk.timestamps();
      const [first, last] = [timestamps[0] as number, timestamps.at(-1) as number];
      this.#extend(hostId, { first, last, newest: chunk });
      for (const timestamp of timestamps) this.written.push({ timestamp });
      if (windowOf(first) === windowOf(last)) {
        add(windowOf(first), [{ bytes, expirySeconds: expirySecondsOf(chunk) }]);
        continue;
      }
      const reports = unpackReports(hostId, chunk, schemaLookup(this.batch.schemas)(chunk.schemaHash));
      for (const window of new Set(Array.from(timestamps, windowOf))) {
        const own = reports.filter(({ timestamp }) => windowOf(timestamp) === window);
        add(window, packReports(own, chunk.lifetimeSeconds));
      }
    }
    return windows;
  }

  #write(hostId: string, window: number, copied: readonly PackedChunk[]): void {
    const { chunks, summaries } = this.parts.tables;
    const stored = chunks.stored(hostId, window);
    const all = [...copied, ...this.#ownBeside(hostId, copied, stored)];
    if (stored.length > 0) chunks.remove(hostId, window);
    chunks.add(hostId, window, all);
    if (all.length > 1) chunks.markUnmerged(hostId, window);
    summaries.invalidate(this.options.partition, window, this.parts.tables.windowSeconds);
  }

  /** Packs the stored reports that the copy lacks. The copy keeps its bytes, which are quick to verify. */
  #ownBeside(hostId: string, copied: readonly PackedChunk[], stored: readonly Buffer[]): PackedChunk[] {
    const { schemas, clock } = this.parts.tables;
    const source = copied.map(({ bytes }) => bytes);
    const own = stored.slice(commonChunks(source, stored));
    if (own.length === 0) return [];
    const windowOf = (values: readonly Uint8Array[]): PackedWindow =>
      new PackedWindow(hostId, values, (hash) => schemas.get(hash));
    const rest = windowOf(own).without(windowOf(source), clock.nowMs());
    return rest ?? own.map((bytes) => ({ bytes, expirySeconds: lifeOf(bytes).expiryMs / 1_000 }));
  }

  #extend(hostId: string, extent: Extent): void {
    const known = this.#extents.get(hostId) ?? extent;
    const first = Math.min(known.first, extent.first);
    this.#extents.set(hostId, { ...(extent.last > known.last ? extent : known), first });
  }

  #writeHosts(): Map<string, KnownHost> {
    const { inMemory, schemas } = this.parts.tables;
    const hosts = new Map<string, KnownHost>();
    for (const [hostId, { first, last, newest }] of this.#extents) {
      const host = inMemory.of(hostId);
      // The flusher may still write these reports, and must find them.
      host.newestTried = Math.max(host.newestTried, last);
      const latest = unpackReports(hostId, newest, schemas.get(newest.schemaHash), { start: last });
      const after = afterReports(host.known, latest);
      const known = { ...after, firstSeen: Math.min(after.firstSeen, first) };
      this.parts.tables.hosts.putSync(hostId, encodeHost(known));
      hosts.set(hostId, known);
    }
    return hosts;
  }
}
