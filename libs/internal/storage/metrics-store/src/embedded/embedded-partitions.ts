/** An embedded store seen as partitions, which a broker measures, copies and drops when replicas move. */
import { statfs } from 'node:fs/promises';
import { alignedDelayMs, Fault, toFault } from '@ringwatch/kernel';
import type { EmbeddedStore } from './embedded-store.ts';
import type { StoreParts } from './store-parts.ts';
import { holdExpiredSamples } from './eviction.ts';
import {
  digestOf,
  HistoryPieces,
  pieceBytes,
  reportSchemasOf,
  type Piece,
  type PieceBatch,
} from './history-pieces.ts';
import { coversPages, importPages } from './page-pieces.ts';
import { PartitionDrops } from './partition-drops.ts';
import { importPieces, storeFullFault, type ImportOptions } from './piece-import.ts';
import { compact, COMPACTION_DUE } from './store-compaction.ts';

export interface EmbeddedPartitionsOptions {
  readonly partitionOf: (hostId: string) => number;
  /** Returns the disk space that copies may use. Default: the free space less a reserve for the log. */
  readonly spareBytes?: (() => Promise<number>) | undefined;
}

/** The disk space that copies leave free: a fraction of the disk, within these bounds. */
const RESERVE = { fraction: 0.05, bytesMin: 32 * 2 ** 20, bytesMax: 512 * 2 ** 20 };
/** A move fills the store up to this fraction of its limit, so that ingest does not evict right after it. */
const MOVE_FILL_MAX = 0.9;
const MAINTAIN_EVERY_MS = 1_000;
/** Compaction waits this long after a drop, because drops come in series. */
const SETTLE_MS = 3_000;
/** Compactions are this many times their duration apart, which bounds the time that flushes are paused. */
const COMPACTION_SPACING = 10;
const RETRY_MS = 30_000;
const SIZES_FRESH_MS = 5_000;

export class EmbeddedPartitions {
  readonly pieces: HistoryPieces;
  readonly #parts: StoreParts;
  readonly #drops: PartitionDrops;
  readonly #partitionOf: (hostId: string) => number;
  readonly #spareBytes: () => Promise<number>;
  #sizes: { readonly atMs: number; readonly bytes: ReadonlyMap<number, number> } | undefined;
  /** The monotonic time before which maintenance does not run. */
  #maintainAtMs = 0;
  #maintaining: Promise<void> = Promise.resolve();
  #cancel = (): void => undefined;
  #isStopped = false;

  /** Create it before any replica opens, and stop it before the store closes. */
  constructor(store: EmbeddedStore, { partitionOf, spareBytes }: EmbeddedPartitionsOptions) {
    const parts = store.parts;
    const { database, tables } = parts;
    this.#parts = parts;
    this.#partitionOf = partitionOf;
    this.#spareBytes = spareBytes ?? (() => spareBytesIn(database.folder));
    holdExpiredSamples(parts);
    this.pieces = new HistoryPieces(tables);
    this.#drops = new PartitionDrops(parts, partitionOf);
    this.#schedule();
  }

  /** Reports before this time (Unix seconds) were evicted for lack of space; -Infinity if none were. */
  get keptSince(): number {
    return this.#parts.retention.keptSince;
  }

  /** Estimates a partition's size from each host's pages, report size and stored time span. */
  bytesOf(partition: number): number {
    const nowMs = this.#parts.database.clock.monotonicMs();
    if (this.#sizes === undefined || nowMs - this.#sizes.atMs > SIZES_FRESH_MS)
      this.#sizes = { atMs: nowMs, bytes: this.#estimateSizes() };
    return (this.#sizes.bytes.get(partition) ?? 0) + (this.#parts.retention.sealed?.bytesOf(partition) ?? 0);
  }

  /**
   * Writes pieces that another broker sent. With `isMove`, it stops before the store would evict anything.
   * @throws {Fault} `resource_exhausted`, with the reason `disk_full` or `store_full`.
   */
  async write(batch: PieceBatch, options: Omit<ImportOptions, 'bytesMax'> & { isMove: boolean }) {
    const parts = this.#parts;
    const { tables, retention } = parts;
    const fence = tables.fences.of(options.partition);
    const bytes = batch.pieces.reduce((sum, piece) => sum + pieceBytes(piece), 0);
    await this.checkRoom(bytes, false);
    const bytesMax = options.isMove ? Math.floor(retention.bytesMax * MOVE_FILL_MAX) : Infinity;
    const only = (isPages: boolean): PieceBatch => {
      return { ...batch, pieces: batch.pieces.filter((piece) => (piece.isPages === true) === isPages) };
    };
    await fence.run(async () => {
      const reports = only(false);
      await importPieces(parts, { ...reports, schemas: reportSchemasOf(reports) }, { ...options, bytesMax });
      await importPages(parts, only(true), { ...options, bytesMax });
    });
  }

  /**
   * @param isLimited whether the bytes are raw history of a move, which must not cause an eviction.
   * @throws {Fault} as {@link write} does.
   */
  async checkRoom(bytes: number, isLimited: boolean): Promise<void> {
    const { database, retention } = this.#parts;
    const shortBytes = Math.ceil(bytes - (await this.#spareBytes()));
    if (shortBytes > 0) {
      const detail = `the disk of ${database.folder} is full; free more than ${shortBytes} bytes`;
      throw new Fault('resource_exhausted', detail, { reason: 'disk_full' });
    }
    const bytesMax = Math.floor(retention.bytesMax * MOVE_FILL_MAX);
    if (isLimited && retention.historyBytes + bytes > bytesMax) throw storeFullFault(retention, bytesMax);
  }

  /** Makes the replica build the summaries of a range again. @returns its windows, in Unix seconds. */
  async invalidateSummaries(partition: number, start: number, end: number): Promise<number[]> {
    const { transactions, summaries, windowSeconds } = this.#parts.tables;
    const windows: number[] = [];
    for (let window = start - (start % windowSeconds); window < end; window += windowSeconds)
      windows.push(window);
    await transactions.run(() => {
      for (const window of windows) summaries.invalidate(partition, window, windowSeconds);
    });
    return windows;
  }

  /** Whether the store has the content of a piece. @throws {Fault} `data_loss` if the piece is corrupt. */
  async covers(piece: Piece, schemas: PieceBatch['schemas']): Promise<boolean> {
    if (piece.isPages !== true) return this.pieces.covers(piece, schemas);
    const isIdentical = digestOf(this.pieces.valuesOf(piece)).equals(digestOf(piece.values));
    return isIdentical || coversPages(this.#parts.tables, piece, schemas);
  }

  /** Resolves when everything that was written is on disk. */
  sync(): Promise<void> {
    this.#sizes = undefined;
    return this.#parts.database.sync();
  }

  /** Deletes a partition, whose replica must be closed. A compaction frees its disk space soon after. */
  async drop(partition: number): Promise<void> {
    await this.#drops.drop(partition);
    this.#sizes = undefined;
    this.#maintainAtMs = Math.max(this.#maintainAtMs, this.#parts.database.clock.monotonicMs() + SETTLE_MS);
  }

  /** Resumes interrupted drops, then compacts the store if a drop has requested that. */
  async maintain(): Promise<void> {
    const { database, tables } = this.#parts;
    for (const partition of this.#drops.unfinished) await tables.fences.finishDrop(partition);
    if (this.#isStopped || this.#drops.isRunning || database.recall(COMPACTION_DUE) === '') return;
    const begunMs = database.clock.monotonicMs();
    const request = database.recall(COMPACTION_DUE);
    await compact(this.#parts, this.#spareBytes);
    // A drop that has finished meanwhile keeps its request.
    if (database.recall(COMPACTION_DUE) === request) database.notes.set(COMPACTION_DUE, '');
    const nowMs = database.clock.monotonicMs();
    this.#maintainAtMs = nowMs + (nowMs - begunMs) * COMPACTION_SPACING;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancel();
    await this.#drops.stop();
    await this.#maintaining;
  }

  #schedule(): void {
    const { clock, logger } = this.#parts.database;
    if (this.#isStopped) return;
    this.#cancel = clock.after(alignedDelayMs(clock, MAINTAIN_EVERY_MS), () => {
      if (clock.monotonicMs() < this.#maintainAtMs) return this.#schedule();
      const begunMs = clock.monotonicMs();
      this.#maintaining = this.maintain()
        .catch((error: unknown) => {
          const nowMs = clock.monotonicMs();
          this.#maintainAtMs = nowMs + Math.max(RETRY_MS, (nowMs - begunMs) * COMPACTION_SPACING);
          logger.warn({ error: toFault(error).message }, 'cannot free the space of dropped partitions yet');
        })
        .then(() => this.#schedule());
    });
  }

  #estimateSizes(): Map<number, number> {
    const { chunks, pages, rollupPages, summaries, inMemory, windowSeconds } = this.#parts.tables;
    const oldest = chunks.oldestWindow ?? 0;
    const weights = new Map<number, number>();
    let total = 0;
    for (const hostId of inMemory.ids()) {
      const known = inMemory.get(hostId)?.known;
      if (known === undefined) continue;
      const spanSeconds = Math.max(0, known.lastSeen - Math.max(known.firstSeen, oldest)) + windowSeconds;
      const partition = this.#partitionOf(hostId);
      weights.set(partition, (weights.get(partition) ?? 0) + spanSeconds * known.latest.length);
      total += spanSeconds * known.latest.length;
    }
    const bytes = chunks.bytes + summaries.fileBytes;
    const sizes = new Map(
      Array.from(weights, ([one, weight]) => [one, Math.round((bytes * weight) / total)]),
    );
    for (const { key: hostId, value } of [...pages.hosts(), ...rollupPages.hosts()]) {
      const partition = this.#partitionOf(hostId);
      sizes.set(partition, (sizes.get(partition) ?? 0) + value.bytes);
    }
    return sizes;
  }
}

/** The free space of the disk, less a reserve for the log. */
export async function spareBytesIn(folder: string): Promise<number> {
  const { bavail, blocks, bsize } = await statfs(folder);
  const { fraction, bytesMin, bytesMax } = RESERVE;
  return bavail * bsize - Math.min(Math.max(blocks * bsize * fraction, bytesMin), bytesMax);
}
