/**
 * The tables that hold the pages of the embedded store. Every mutation must run inside a transaction.
 *
 *     pages         [window, hostId, 0]                 → the directory
 *                   [window, hostId, n]                 → slice n of the window's concatenated pages
 *     page-schemas  [hostId, hash, "keys" | "uses"]     → a schema, and the number of windows that use it
 *     page-hosts    hostId                              → {@link PageHost}
 *     page-tasks    ["expiry", seconds, window, hostId] → 0
 *                   ["merge", window, hostId]           → the time of the last write, Unix milliseconds
 *
 * lmdb rounds a large value up to whole 4 KiB blocks, which would waste a quarter of the space of typical
 * pages. A slice fills one block exactly.
 *
 * Tested by embedded-pages.spec.ts.
 */
import { chunkWindowStart } from '@ringwatch/redis-keyspace';
import {
  decodePageDirectory,
  expiryMsOf,
  type ChangeOutcome,
  type PageEntry,
  type SchemaRef,
  type WindowChange,
  type WindowRef,
} from '@ringwatch/samples';
import type { Database, Key, RootDatabase } from 'lmdb';
import { treeBytes } from './open-database.ts';

type SliceKey = [window: number, hostId: string, slice: number];
type ExpiryKey = [task: 'expiry', seconds: number, window: number, hostId: string];
type MergeKey = [task: 'merge', window: number, hostId: string];

export interface PageHost {
  /** The host has no pages outside the windows from `first` to `last`. */
  readonly first: number;
  readonly last: number;
  readonly windows: number;
  /** The total size of its pages. */
  readonly bytes: number;
}

export interface MergeTask extends WindowRef {
  readonly writtenMs: number;
}

/** The prefix of a second set of these tables, which holds rollup pages by day. */
export const ROLLUP_TABLES = 'rollup-';
/** A block of lmdb, less its header. It is part of the stored format. */
const SLICE_BYTES = 4_072;
/** Keys per scan step. */
const STEP = 256;

export class PageTree {
  #pages!: Database<Buffer, SliceKey>;
  #schemas!: Database<Buffer>;
  #hosts!: Database<PageHost, string>;
  #tasks!: Database<number>;

  constructor(
    root: RootDatabase<string, string>,
    private readonly windowSeconds: number,
    private readonly prefix: '' | typeof ROLLUP_TABLES = '',
  ) {
    this.switchTo(root);
  }

  /** Opens the tables in `root`. */
  switchTo(root: RootDatabase<string, string>): void {
    this.#pages = root.openDB({ name: `${this.prefix}pages`, encoding: 'binary' });
    this.#schemas = root.openDB({ name: `${this.prefix}page-schemas`, encoding: 'binary' });
    this.#hosts = root.openDB({ name: `${this.prefix}page-hosts`, encoding: 'json' });
    this.#tasks = root.openDB({ name: `${this.prefix}page-tasks`, encoding: 'json' });
  }

  /** The disk space of the pages and their schemas. */
  get bytes(): number {
    return treeBytes(this.#pages, this.#schemas);
  }

  /** Like {@link bytes}, including the indexes. */
  get fileBytes(): number {
    return this.bytes + treeBytes(this.#hosts, this.#tasks);
  }

  /** Returns the first window and host that follows `after`, whose host id may be empty. */
  nextWindow(after: WindowRef): WindowRef | undefined {
    const start = after.hostId === '' ? [after.window] : [after.window, after.hostId, Number.MAX_VALUE];
    const [key] = this.#pages.getKeys({ start, limit: 1 });
    return key && { window: key[0], hostId: key[1] };
  }

  get oldestWindow(): number | undefined {
    const [first] = this.#pages.getKeys({ limit: 1 });
    return first?.[0];
  }

  hosts(): Iterable<{ readonly key: string; readonly value: PageHost }> {
    return this.#hosts.getRange();
  }

  hasHost(hostId: string): boolean {
    return this.#hosts.doesExist(hostId);
  }

  get hostCount(): number {
    return (this.#hosts.getStats() as { entryCount: number }).entryCount;
  }

  hostIds(offset = 0, limit?: number): string[] {
    return Array.from(this.#hosts.getKeys({ offset, ...(limit !== undefined && { limit }) }));
  }

  /** Yields the starts of the windows that overlap [start, end) and have pages of the host, ascending. */
  *windowsOf(hostId: string, start: number, end: number): Generator<number, void, undefined> {
    const { first = Infinity, last = 0 } = this.#hosts.get(hostId) ?? {};
    let window = Math.max(first, chunkWindowStart(Math.max(start, 0), this.windowSeconds));
    while (window < end && window <= last) {
      if (this.#pages.doesExist([window, hostId, 0])) {
        yield window;
        window += this.windowSeconds;
        continue;
      }
      // Jump over the windows in which no host has pages.
      const [next] = this.#pages.getKeys({ start: [window + 1], limit: 1 });
      window = next?.[0] ?? Infinity;
    }
  }

  directory({ hostId, window }: WindowRef): Buffer | undefined {
    return this.#pages.get([window, hostId, 0]);
  }

  page({ hostId, window }: WindowRef, { offset, size }: PageEntry): Buffer | undefined {
    const page = Buffer.allocUnsafe(size);
    for (let done = 0; done < size;) {
      const from = (offset + done) % SLICE_BYTES;
      const until = Math.min(SLICE_BYTES, from + size - done);
      const slice = this.#pages.getBinaryFast([window, hostId, sliceAt(offset + done)]);
      if (slice === undefined || slice.length < until) return undefined;
      slice.copy(page, done, from, until);
      done += until - from;
    }
    return page;
  }

  schema({ hostId, hash }: SchemaRef): Buffer | undefined {
    return this.#schemas.get([hostId, hash, 'keys']);
  }

  hasSchema({ hostId, hash }: SchemaRef): boolean {
    return this.#schemas.doesExist([hostId, hash, 'keys']);
  }

  apply(change: WindowChange, nowMs: number): ChangeOutcome {
    const { hostId, window, expected, kept, schemas } = change;
    const stored = this.directory(change);
    if (expected === undefined ? stored !== undefined : stored?.equals(expected) !== true) return 'outdated';
    if (schemas.some(({ hash, isNeeded, bytes }) => isNeeded && !bytes && !this.hasSchema({ hostId, hash })))
      return 'outdated';
    if (kept.count === 0 && change.pages.length === 0) {
      this.remove(change, false);
      return 'written';
    }
    const entries = entriesOf(stored);
    if (stored !== undefined) this.#removeTasks(change, entries);
    if (stored !== undefined && kept.count === 0) this.#removeSlices(change);
    this.#pages.putSync([window, hostId, 0], Buffer.from(change.directory));
    this.#append(change);
    for (const { hash, change: uses, bytes } of schemas) this.#use({ hostId, hash }, uses, bytes);
    this.#tasks.putSync(['expiry', Math.ceil(change.expiryMs / 1_000), window, hostId], 0);
    if (change.isFragmented) this.#tasks.putSync(['merge', window, hostId], nowMs);
    const host = this.#hosts.get(hostId) ?? { first: window, last: window, windows: 0, bytes: 0 };
    this.#hosts.putSync(hostId, {
      first: Math.min(host.first, window),
      last: Math.max(host.last, window),
      windows: host.windows + (stored === undefined ? 1 : 0),
      bytes: change.pages.reduce(
        (sum, { length }) => sum + length,
        host.bytes + kept.size - bytesOf(entries),
      ),
    });
    return 'written';
  }

  /** Removes a host's pages until `isOver`. Always makes at least one step. Returns true if work remains. */
  forget(hostId: string, isOver: () => boolean): boolean {
    for (const window of this.windowsOf(hostId, 0, Infinity)) {
      this.remove({ hostId, window }, true);
      if (isOver()) return true;
    }
    this.#removeHost(hostId);
    return false;
  }

  /** Removes windows of hosts that start before `end` (Unix seconds), until `isOver`. */
  dropBefore(end: number, isOver: () => boolean): void {
    do {
      const [key] = this.#pages.getKeys({ end: [end], limit: 1 });
      if (key === undefined) return;
      this.remove({ window: key[0], hostId: key[1] }, true);
    } while (!isOver());
  }

  isSweepDue(nowMs: number): boolean {
    return this.#expired(nowMs, 1).length > 0;
  }

  /** Removes windows whose samples have all expired, until `isOver`. */
  sweep(nowMs: number, isOver: () => boolean): void {
    for (const key of this.#expired(nowMs, STEP)) {
      const ref = { window: key[2], hostId: key[3] };
      // The task of a corrupt directory cannot be found and removed when the window is written again.
      if (entriesOf(this.directory(ref)).every((entry) => expiryMsOf(entry) <= nowMs))
        this.remove(ref, false);
      this.#tasks.removeSync(key);
      if (isOver()) return;
    }
  }

  /** Yields the fragmented windows that start before `end` (Unix seconds), oldest first. */
  *mergeTasks(end: number): Generator<MergeTask, void, undefined> {
    for (const { key, value } of this.#tasks.getRange({ start: ['merge'], end: ['merge', end] })) {
      const [, window, hostId] = key as MergeKey;
      yield { hostId, window, writtenMs: value };
    }
  }

  /** Removes a task, unless its window has been written since. */
  endMerge({ hostId, window, writtenMs }: MergeTask): void {
    const key = ['merge', window, hostId];
    if (this.#tasks.get(key) === writtenMs) this.#tasks.removeSync(key);
  }

  #expired(nowMs: number, limit: number): ExpiryKey[] {
    const end = ['expiry', Math.floor(nowMs / 1_000) + 1];
    return Array.from(this.#tasks.getKeys({ start: ['expiry'], end, limit })) as ExpiryKey[];
  }

  /** A lost last slice is padded, so that the new pages lie at the offsets of their entries. */
  #append({ hostId, window, kept, pages }: WindowChange): void {
    const head = Buffer.alloc(kept.size % SLICE_BYTES);
    let slice = sliceAt(kept.size);
    if (head.length > 0) this.#pages.get([window, hostId, slice])?.copy(head);
    const bytes = Buffer.concat([head, ...pages]);
    for (let at = 0; at < bytes.length; at += SLICE_BYTES)
      this.#pages.putSync([window, hostId, slice++], bytes.subarray(at, at + SLICE_BYTES));
  }

  #use(ref: SchemaRef, change: number, bytes?: Uint8Array): void {
    const [keysKey, usesKey] = ['keys', 'uses'].map((field) => [ref.hostId, ref.hash, field]) as [Key, Key];
    if (bytes !== undefined) this.#schemas.putSync(keysKey, Buffer.from(bytes));
    if (change === 0) return;
    const uses = Number(this.#schemas.get(usesKey)?.toString() ?? 0) + change;
    if (uses > 0) this.#schemas.putSync(usesKey, Buffer.from(String(uses)));
    else for (const key of [keysKey, usesKey]) this.#schemas.removeSync(key);
  }

  /** @param isFirst whether the host is known to have no earlier window. */
  remove(ref: WindowRef, isFirst: boolean): void {
    const { hostId, window } = ref;
    const stored = this.directory(ref);
    this.#removeSlices(ref);
    if (stored === undefined) return;
    const entries = entriesOf(stored);
    this.#removeTasks(ref, entries);
    for (const hash of new Set(entries.map(({ schemaHash }) => schemaHash))) this.#use({ hostId, hash }, -1);
    const host = this.#hosts.get(hostId);
    if (host === undefined || host.windows <= 1) return this.#removeHost(hostId);
    const first = isFirst || host.first === window ? window + this.windowSeconds : host.first;
    this.#hosts.putSync(hostId, {
      ...host,
      first,
      windows: host.windows - 1,
      bytes: host.bytes - bytesOf(entries),
    });
  }

  /** Also removes the schemas that only a corrupt directory used. */
  #removeHost(hostId: string): void {
    if (!this.#hosts.removeSync(hostId)) return;
    // Hashes are hexadecimal, so they sort before "g".
    for (const key of Array.from(this.#schemas.getKeys({ start: [hostId, '0'], end: [hostId, 'g'] })))
      this.#schemas.removeSync(key);
  }

  #removeSlices({ hostId, window }: WindowRef): void {
    const span = { start: [window, hostId, 0], end: [window, hostId, Number.MAX_VALUE] };
    for (const key of Array.from(this.#pages.getKeys(span))) this.#pages.removeSync(key);
  }

  #removeTasks({ hostId, window }: WindowRef, entries: readonly PageEntry[]): void {
    const expiryMs = entries.reduce((latest, entry) => Math.max(latest, expiryMsOf(entry)), 0);
    this.#tasks.removeSync(['expiry', Math.ceil(expiryMs / 1_000), window, hostId]);
    this.#tasks.removeSync(['merge', window, hostId]);
  }
}

function sliceAt(offset: number): number {
  return 1 + Math.floor(offset / SLICE_BYTES);
}

export function bytesOf(entries: readonly PageEntry[]): number {
  return entries.reduce((sum, { size }) => sum + size, 0);
}

/** An unreadable directory has no entries. */
export function entriesOf(directory: Buffer | undefined): readonly PageEntry[] {
  try {
    return decodePageDirectory(directory).entries;
  } catch {
    return [];
  }
}
