/**
 * The chunks of the embedded store, keyed by window and host. Chunks that are written together are adjacent,
 * and the oldest are at the front. Every mutation must run inside a transaction.
 *
 * 1. If several chunks of a window contain a timestamp, the first one wins, so chunks are read in serial
 * order.
 * 2. Incremental work remembers its position, and repeating a step is harmless.
 * 3. A window is scanned for expired chunks only when its next chunk expires.
 * 4. lmdb has no checksums, so the serial of a chunk also carries a checksum of its window and host.
 *
 * Tested by embedded-store.spec.ts and libs/internal/storage/metrics-store/src/metrics-store.spec.ts.
 */
import { crc32 } from 'node:zlib';
import { wallMsOf, type Clock } from '@ringwatch/kernel';
import { openChunk, type ChunkRange, type Schema, type StoredChunks } from '@ringwatch/metrics';
import { chunkWindowStart } from '@ringwatch/redis-keyspace';
import type { WindowRef } from '@ringwatch/samples';
import type { Database, RootDatabase } from 'lmdb';
import { expirySecondsOf, PackedWindow, type PackedChunk } from '../packed-reports.ts';
import { treeBytes } from './open-database.ts';
import { slabEncoder } from './slab-encoder.ts';

type ChunkKey = [window: number, hostId: string, serial: number];
type HostKey = [window: number, hostId: string];
type ExpiryKey = [expirySeconds: number, window: number];

/** A window is merged this long after it ends, by which time most late reports have arrived. */
const SETTLED_SECONDS = 60;
/** The key of the last serial. It is persisted because the clock may be set back between runs. */
const SERIAL = 'serial';
/** The key of the first serial from which all serials have a checksum. */
const CHECKED_SERIAL = 'checked serial';
/** A prime, so that every changed bit of a serial changes its remainder. */
const SERIAL_MODULUS = 4_093;
/** Keys per scan step. */
const PAGE = 1_000;
/** The limits of one page of a read, which holds the event loop for a fraction of a millisecond. */
const PAGE_BYTES = 256 * 1024;
const PAGE_WINDOWS = 48;

export interface ChunkTreeOptions {
  readonly root: RootDatabase<string, string>;
  readonly clock: Clock;
  readonly schemaOf: (hash: string) => Schema;
  readonly windowSeconds: number;
}

export class ChunkTree {
  #root!: RootDatabase<string, string>;
  #chunks!: Database<Buffer, ChunkKey>;
  /** The same table, for the short-lived values of {@link page}. */
  #scanned!: Database<Buffer, ChunkKey>;
  #unmerged!: Database<string, HostKey>;
  #expiries!: Database<string, ExpiryKey>;
  /** The next chunk expiry of each window: the inverse index of {@link #expiries}. */
  #due!: Database<number, number>;
  /** Next expiries that are not yet persisted, by window. Leftovers of a failed transaction are harmless. */
  readonly #unnoted = new Map<number, number>();
  #serial: number;
  /** The chunk at which the current sweep resumes. */
  #sweepFrom: ChunkKey | undefined;
  /** The earliest expiry among the chunks that the sweep has passed in its current window. */
  #sweepNext = Infinity;

  constructor(private readonly options: ChunkTreeOptions) {
    this.#serial = Number(options.root.get(SERIAL) ?? 0);
    this.switchTo(options.root);
  }

  /** Opens the tables in `root`. */
  switchTo(root: RootDatabase<string, string>): void {
    this.#root = root;
    this.#chunks = root.openDB({ name: 'chunks', encoding: 'binary' });
    // The types of `lmdb` have the option `encoder` only for the root, but every table accepts it.
    const scanned = { name: 'chunks', encoder: slabEncoder() };
    this.#scanned = root.openDB(scanned);
    this.#unmerged = root.openDB({ name: 'unmerged', encoding: 'string' });
    this.#expiries = root.openDB({ name: 'window-expiries', encoding: 'string' });
    this.#due = root.openDB({ name: 'window-due', encoding: 'json' });
  }

  /** Yields the starts of the windows that overlap [start, end) and have chunks of the host, ascending. */
  *windowsOf(hostId: string, start: number, end: number): Generator<number, void, undefined> {
    for (const [window, hasChunks] of this.#search(hostId, start, end)) if (hasChunks) yield window;
  }

  /** Yields each window that the search visits, and whether the host has chunks in it. */
  *#search(
    hostId: string,
    start: number,
    end: number,
  ): Generator<readonly [window: number, hasChunks: boolean], void, undefined> {
    const { windowSeconds } = this.options;
    let window = chunkWindowStart(Math.max(start, 0), windowSeconds);
    while (window < end) {
      const [next] = this.#chunks.getKeys({ start: [window, hostId, 0], limit: 1 });
      if (next === undefined) return;
      yield [window, next[0] === window && next[1] === hostId];
      window = next[0] > window ? next[0] : window + windowSeconds;
    }
  }

  /** Reads the chunks of a host in one window. */
  read(hostId: string, window: number): PackedWindow {
    return new PackedWindow(hostId, this.stored(hostId, window), this.options.schemaOf);
  }

  /** Like {@link read}, without decoding. */
  stored(hostId: string, window: number): Buffer[] {
    return Array.from(this.#chunks.getRange(spanOf(hostId, window)), ({ value }) => value);
  }

  /** One page of a host's chunks as they are stored; see `StoredChunks`. */
  page(hostId: string, { start, end, wants }: ChunkRange): Pick<StoredChunks, 'chunks' | 'nextStart'> {
    const { windowSeconds } = this.options;
    const chunks: Buffer[] = [];
    let window = chunkWindowStart(Math.max(start, 0), windowSeconds);
    for (
      let bytes = 0, windows = 0;
      window < end && bytes < PAGE_BYTES && windows < PAGE_WINDOWS;
      windows++
    ) {
      const before = chunks.length;
      if (wants?.(window, window + windowSeconds) ?? true) {
        for (const { value } of this.#scanned.getRange(spanOf(hostId, window))) {
          chunks.push(value);
          bytes += value.length;
        }
      }
      window += windowSeconds;
      if (chunks.length > before || window >= end) continue;
      // Jump over the windows in which no host has data.
      const [next] = this.#chunks.getKeys({ start: [window] as unknown as ChunkKey, limit: 1 });
      window = next?.[0] ?? end;
    }
    return { chunks, nextStart: window < end ? window : undefined };
  }

  /** Adds chunks to a window. {@link noteExpiries} has to follow in the same transaction. */
  add(hostId: string, window: number, chunks: readonly PackedChunk[]): void {
    for (const { bytes, expirySeconds } of chunks) {
      this.#chunks.putSync([window, hostId, this.#nextSerial(hostId, window)], bytes);
      const expiry = Math.ceil(expirySeconds);
      this.#unnoted.set(window, Math.min(this.#unnoted.get(window) ?? Infinity, expiry));
      if (this.#sweepFrom?.[0] === window) this.#sweepNext = Math.min(this.#sweepNext, expiry);
    }
  }

  /** Persists the earliest expiry of the added chunks, and the last serial. */
  noteExpiries(): void {
    for (const [window, expiry] of this.#unnoted) {
      const due = this.#due.get(window) ?? Infinity;
      if (expiry < due) this.#noteDue(window, due, expiry);
    }
    if (this.#unnoted.size > 0) this.#root.putSync(SERIAL, String(this.#serial));
    this.#unnoted.clear();
  }

  #noteDue(window: number, before: number, due: number): void {
    if (before < Infinity) this.#expiries.removeSync([before, window]);
    if (due < Infinity) this.#expiries.putSync([due, window], '');
    if (due < Infinity) this.#due.putSync(window, due);
    else this.#due.removeSync(window);
  }

  /** The serials from this one on have a checksum. Infinity until {@link requireChecksums}. */
  get checkedSerial(): number {
    return Number(this.#root.get(CHECKED_SERIAL) ?? Infinity);
  }

  /** Call it in a transaction, once every writer of the store adds checksums. */
  requireChecksums(): void {
    if (this.checkedSerial === Infinity) this.#root.putSync(CHECKED_SERIAL, String(this.#serial + 1));
  }

  /** Marks a window as a candidate for merging once it has ended. */
  markUnmerged(hostId: string, window: number): void {
    this.#unmerged.putSync([window, hostId], '');
  }

  remove(hostId: string, window: number): void {
    for (const key of Array.from(this.#chunks.getKeys(spanOf(hostId, window)))) this.#chunks.removeSync(key);
  }

  /**
   * Removes a host's chunks from window `from` onwards, until `isOver`. Always makes at least one step.
   * @returns the window at which to resume, or undefined if nothing is left.
   */
  forget(hostId: string, from: number, isOver: () => boolean): number | undefined {
    for (const [window, hasChunks] of this.#search(hostId, from, Infinity)) {
      if (hasChunks) this.remove(hostId, window);
      if (isOver()) return window + this.options.windowSeconds;
    }
    return undefined;
  }

  /** True if a window ended long enough ago to be merged. */
  isOver(window: number): boolean {
    return window < this.#mergeEnd()[0];
  }

  /** True when {@link merge} has something to do. */
  isMergeDue(): boolean {
    return this.#unmerged.getKeysCount({ end: this.#mergeEnd(), limit: 1 }) > 0;
  }

  /** Merges ended windows until `isOver`. Returns true if work remains. */
  merge(isOver: () => boolean): boolean {
    const nowMs = this.options.clock.nowMs();
    for (const key of Array.from(this.#unmerged.getKeys({ end: this.#mergeEnd(), limit: PAGE }))) {
      if (isOver()) break;
      const [window, hostId] = key;
      const merged = this.read(hostId, window).merged(nowMs);
      if (merged !== undefined) {
        this.remove(hostId, window);
        this.add(hostId, window, merged);
      }
      this.#unmerged.removeSync(key);
    }
    this.noteExpiries();
    return this.isMergeDue();
  }

  /** True when {@link sweep} has something to do. */
  isSweepDue(): boolean {
    return this.#expiries.getKeysCount({ end: this.#sweepEnd(), limit: 1 }) > 0;
  }

  /**
   * Removes expired chunks until `isOver`. @returns the number of reports removed, and whether work remains.
   */
  sweep(isOver: () => boolean): { readonly swept: number; readonly isMore: boolean } {
    const nowMs = this.options.clock.nowMs();
    let swept = 0;
    for (const key of Array.from(this.#expiries.getKeys({ end: this.#sweepEnd(), limit: PAGE }))) {
      const [due, window] = key;
      const from = this.#sweepFrom?.[0] === window ? this.#sweepFrom : [window];
      if (from !== this.#sweepFrom) this.#sweepNext = Infinity;
      const span = { start: from as ChunkKey, end: [window + 1] as unknown as ChunkKey };
      for (const { key: chunkKey, value } of this.#chunks.getRange(span)) {
        if (isOver()) {
          this.#sweepFrom = chunkKey;
          return { swept, isMore: true };
        }
        const { rows, expiryMs } = lifeOf(value);
        if (expiryMs > nowMs) {
          this.#sweepNext = Math.min(this.#sweepNext, Math.ceil(expiryMs / 1_000));
          continue;
        }
        swept += rows;
        this.#chunks.removeSync(chunkKey);
      }
      this.#sweepFrom = undefined;
      // An old store has an expiry entry for every second. Those extra entries are only removed.
      if (this.#due.get(window) === due) this.#noteDue(window, due, this.#sweepNext);
      else this.#expiries.removeSync(key);
    }
    return { swept, isMore: this.isSweepDue() };
  }

  /** Restarts the sweep, after one of its transactions failed. */
  restartSweep(): void {
    this.#sweepFrom = undefined;
  }

  /** The disk space that all chunks use. */
  get bytes(): number {
    return treeBytes(this.#chunks);
  }

  /** Like {@link bytes}, including the indexes. */
  get fileBytes(): number {
    return treeBytes(this.#chunks, this.#unmerged, this.#expiries, this.#due);
  }

  /** Returns the first window and host that follows `after`, whose host id may be empty. */
  nextWindow(after: WindowRef): WindowRef | undefined {
    const start = after.hostId === '' ? [after.window] : [after.window, after.hostId, Number.MAX_VALUE];
    const [key] = this.#chunks.getKeys({ start, limit: 1 });
    return key && { window: key[0], hostId: key[1] };
  }

  get oldestWindow(): number | undefined {
    const [first] = this.#chunks.getKeys({ limit: 1 });
    return first?.[0];
  }

  /** Removes chunks of the windows that start before `end` (Unix seconds), until `isOver`. */
  dropBefore(end: number, isOver: () => boolean): void {
    for (const key of Array.from(this.#chunks.getKeys({ end: [end] as unknown as ChunkKey, limit: PAGE }))) {
      this.#chunks.removeSync(key);
      if (isOver()) break;
    }
  }

  /** The exclusive upper bound of the windows that can be merged. */
  #mergeEnd(): HostKey {
    const { clock, windowSeconds } = this.options;
    return [chunkWindowStart(wallMsOf(clock) / 1_000 - SETTLED_SECONDS, windowSeconds)] as unknown as HostKey;
  }

  #sweepEnd(): ExpiryKey {
    return [Math.floor(this.options.clock.nowMs() / 1_000) + 1] as unknown as ExpiryKey;
  }

  /** Serials increase monotonically, including across restarts. */
  #nextSerial(hostId: string, window: number): number {
    const least = Math.max(this.#serial + 1, Math.ceil(wallMsOf(this.options.clock)) * 1_000);
    const distance = checksumOf(hostId, window) - (least % SERIAL_MODULUS);
    this.#serial = least + ((distance + SERIAL_MODULUS) % SERIAL_MODULUS);
    return this.#serial;
  }
}

function checksumOf(hostId: string, window: number): number {
  return crc32(`${window} ${hostId}`) % SERIAL_MODULUS;
}

/** Whether a well-formed key has the checksum that it must have. */
export function isIntactKey([window, hostId, serial]: ChunkKey, checkedSerial: number): boolean {
  return serial < checkedSerial || serial % SERIAL_MODULUS === checksumOf(hostId, window);
}

/** The key range of a host's chunks in one window. */
function spanOf(hostId: string, window: number): { readonly start: ChunkKey; readonly end: ChunkKey } {
  return { start: [window, hostId, 0], end: [window, hostId, Number.MAX_VALUE] };
}

/** An unreadable chunk counts as expired. */
export function lifeOf(bytes: Buffer): { readonly rows: number; readonly expiryMs: number } {
  try {
    const chunk = openChunk(bytes);
    return { rows: chunk.rows, expiryMs: expirySecondsOf(chunk) * 1_000 };
  } catch {
    return { rows: 0, expiryMs: 0 };
  }
}
