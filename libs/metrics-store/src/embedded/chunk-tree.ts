/**
 * The chunks of the embedded store, by window and host: what is written together lies together, and what
 * expires is at the front. All that changes them belongs into a transaction.
 *
 * 1. Of a window's chunks the first that has a timestamp counts, so they are read in the order of their
 *    serials.
 * 2. Work in parts remembers where it was; what it has done already it finds done.
 * 3. A window is read for what has expired when its next chunk does, not each second.
 *
 * Tested by embedded-store.spec.ts and libs/metrics-store/src/metrics-store.spec.ts.
 */
import type { Clock } from '@ringwatch/kernel';
import { openChunk, type Schema } from '@ringwatch/metrics';
import type { ChunkRange, StoredChunks } from '@ringwatch/metrics/internal';
import { chunkWindowStart } from '@ringwatch/redis-keyspace';
import type { Database, RootDatabase } from 'lmdb';
import { expirySecondsOf, PackedWindow, type PackedChunk } from '../packed-reports.ts';

type ChunkKey = [window: number, hostId: string, serial: number];
type HostKey = [window: number, hostId: string];
type ExpiryKey = [expirySeconds: number, window: number];

/** Windows that are over for so long are merged: late reports mostly come before. */
const SETTLED_SECONDS = 60;
/** Under this the last serial is kept: the clock may be set back while nothing runs. */
const SERIAL = 'serial';
/** Keys that are looked at together. */
const PAGE = 1_000;
/** The limits of one page of a read, which holds the event loop for a fraction of a millisecond. */
const PAGE_BYTES = 256 * 1024;
const PAGE_WINDOWS = 48;

/** Of what lmdb says of a tree, the pages. */
interface TreeStats {
  readonly pageSize: number;
  readonly treeBranchPageCount: number;
  readonly treeLeafPageCount: number;
  readonly overflowPages: number;
}

export interface ChunkTreeOptions {
  readonly root: RootDatabase<string, string>;
  readonly clock: Clock;
  readonly schemaOf: (hash: string) => Schema;
  readonly windowSeconds: number;
}

export class ChunkTree {
  readonly #chunks: Database<Buffer, ChunkKey>;
  readonly #unmerged: Database<string, HostKey>;
  readonly #expiries: Database<string, ExpiryKey>;
  /** By window when its next chunk expires, as {@link #expiries} has it. */
  readonly #due: Database<number, number>;
  /** Next expiries by window; what a failed transaction leaves does no harm. */
  readonly #unnoted = new Map<number, number>();
  #serial: number;
  /** The chunk that a sweep goes on with. */
  #sweepFrom: ChunkKey | undefined;
  /** What expires next in its window, of what it has passed. */
  #sweepNext = Infinity;

  constructor(private readonly options: ChunkTreeOptions) {
    const { root } = options;
    this.#serial = Number(root.get(SERIAL) ?? 0);
    this.#chunks = root.openDB({ name: 'chunks', encoding: 'binary' });
    this.#unmerged = root.openDB({ name: 'unmerged', encoding: 'string' });
    this.#expiries = root.openDB({ name: 'window-expiries', encoding: 'string' });
    this.#due = root.openDB({ name: 'window-due', encoding: 'json' });
  }

  /** Starts of the windows that have chunks of a host and reach into start <= time < end, ascending. */
  *windowsOf(hostId: string, start: number, end: number): Generator<number, void, undefined> {
    for (const [window, isItsOwn] of this.#search(hostId, start, end)) if (isItsOwn) yield window;
  }

  /** The windows that are looked into for a host, and whether it has chunks there. */
  *#search(
    hostId: string,
    start: number,
    end: number,
  ): Generator<readonly [window: number, isItsOwn: boolean], void, undefined> {
    const { windowSeconds } = this.options;
    let window = chunkWindowStart(Math.max(start, 0), windowSeconds);
    while (window < end) {
      const [next] = this.#chunks.getKeys({ start: [window, hostId, 0], limit: 1 });
      if (next === undefined) return;
      yield [window, next[0] === window && next[1] === hostId];
      window = next[0] > window ? next[0] : window + windowSeconds;
    }
  }

  /** What is stored of a host in a window. */
  read(hostId: string, window: number): PackedWindow {
    const stored = Array.from(this.#chunks.getRange(spanOf(hostId, window)), ({ value }) => value);
    return new PackedWindow(hostId, stored, this.options.schemaOf);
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
        for (const { value } of this.#chunks.getRange(spanOf(hostId, window))) {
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
      this.#chunks.putSync([window, hostId, this.#nextSerial()], bytes);
      const expiry = Math.ceil(expirySeconds);
      this.#unnoted.set(window, Math.min(this.#unnoted.get(window) ?? Infinity, expiry));
      if (this.#sweepFrom?.[0] === window) this.#sweepNext = Math.min(this.#sweepNext, expiry);
    }
  }

  /** Says when the first of what was added expires, and which serials are taken. */
  noteExpiries(): void {
    for (const [window, expiry] of this.#unnoted) {
      const due = this.#due.get(window) ?? Infinity;
      if (expiry < due) this.#noteDue(window, due, expiry);
    }
    if (this.#unnoted.size > 0) this.options.root.putSync(SERIAL, String(this.#serial));
    this.#unnoted.clear();
  }

  #noteDue(window: number, before: number, due: number): void {
    if (before < Infinity) this.#expiries.removeSync([before, window]);
    if (due < Infinity) this.#expiries.putSync([due, window], '');
    if (due < Infinity) this.#due.putSync(window, due);
    else this.#due.removeSync(window);
  }

  /** It may be worth merging a window once it is over. */
  markUnmerged(hostId: string, window: number): void {
    this.#unmerged.putSync([window, hostId], '');
  }

  remove(hostId: string, window: number): void {
    for (const key of Array.from(this.#chunks.getKeys(spanOf(hostId, window)))) this.#chunks.removeSync(key);
  }

  /**
   * Removes all of a host from the window `from` on, until `isOver`, but one step at least. @returns the
   * window to go on with; undefined when nothing is left.
   */
  forget(hostId: string, from: number, isOver: () => boolean): number | undefined {
    for (const [window, isItsOwn] of this.#search(hostId, from, Infinity)) {
      if (isItsOwn) this.remove(hostId, window);
      if (isOver()) return window + this.options.windowSeconds;
    }
    return undefined;
  }

  /** True when a window may be merged. */
  isOver(window: number): boolean {
    return window < this.#mergeEnd()[0];
  }

  /** True when {@link merge} has something to do. */
  isMergeDue(): boolean {
    return this.#unmerged.getKeysCount({ end: this.#mergeEnd(), limit: 1 }) > 0;
  }

  /** Merges windows that are over, until `isOver`. True when there is more to do. */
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
   * Removes chunks that have expired, until `isOver`. @returns how many reports, and whether there is more.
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
      // An earlier release noted each second.
      if (this.#due.get(window) === due) this.#noteDue(window, due, this.#sweepNext);
      else this.#expiries.removeSync(key);
    }
    return { swept, isMore: this.isSweepDue() };
  }

  /** A part of a sweep was not written: it begins anew. */
  sweepAnew(): void {
    this.#sweepFrom = undefined;
  }

  /** What all chunks take in the database. */
  get bytes(): number {
    const stats = this.#chunks.getStats() as TreeStats;
    return stats.pageSize * (stats.treeBranchPageCount + stats.treeLeafPageCount + stats.overflowPages);
  }

  /**
   * Removes chunks of the oldest window, until `isOver`; one that still goes on stays. @returns when the next
   * one begins, Unix seconds; undefined when nothing was removed.
   */
  dropOldest(isOver: () => boolean): number | undefined {
    const { clock, windowSeconds } = this.options;
    const [first] = this.#chunks.getKeys({ limit: 1 });
    const next = (first?.[0] ?? Infinity) + windowSeconds;
    if (next * 1_000 > clock.nowMs()) return undefined;
    for (const key of Array.from(this.#chunks.getKeys({ end: [next] as unknown as ChunkKey, limit: PAGE }))) {
      this.#chunks.removeSync(key);
      if (isOver()) break;
    }
    return next;
  }

  /** Only what begins before is over. */
  #mergeEnd(): HostKey {
    const { clock, windowSeconds } = this.options;
    return [chunkWindowStart(clock.nowMs() / 1_000 - SETTLED_SECONDS, windowSeconds)] as unknown as HostKey;
  }

  #sweepEnd(): ExpiryKey {
    return [Math.floor(this.options.clock.nowMs() / 1_000) + 1] as unknown as ExpiryKey;
  }

  /** Grows, over restarts too. */
  #nextSerial(): number {
    this.#serial = Math.max(this.#serial + 1, this.options.clock.nowMs() * 1_000);
    return this.#serial;
  }
}

/** All chunks of a host in a window. */
function spanOf(hostId: string, window: number): { readonly start: ChunkKey; readonly end: ChunkKey } {
  return { start: [window, hostId, 0], end: [window, hostId, Number.MAX_VALUE] };
}

/** What cannot be read has expired. */
function lifeOf(bytes: Buffer): { readonly rows: number; readonly expiryMs: number } {
  try {
    const chunk = openChunk(bytes);
    return { rows: chunk.rows, expiryMs: expirySecondsOf(chunk) * 1_000 };
  } catch {
    return { rows: 0, expiryMs: 0 };
  }
}
