/**
 * Reads pages through their directories. A merge may replace a window between the reads of its directory and
 * of its pages, so each page is compared with its entry, and a read that finds a mismatch is repeated.
 */
import { SchemaTable, type Schema } from '@ringwatch/metrics';
import type { PageRange, StoredPages } from '../sample-store.ts';
import type { PageBackend, ReplicaRead, WindowRef } from './page-backend.ts';
import { decodePageDirectory, decodePageSchema, expiryMsOf, type PageEntry } from './page-directory.ts';
import { checksumOf, type EncodedPage } from './page.ts';

/** A part ends with the window that reaches one of these limits. */
const PART = { windows: 48, bytes: 512 * 1024, entries: 4_096 };
const TRIES = 3;
const NO_BYTES = new Uint8Array(0);

export interface PageStoreOptions {
  readonly backend: PageBackend;
  readonly clock: { nowMs(): number };
  /** Returns a function for one long operation, which calls it between steps to let other work run. */
  readonly pauses?: () => Pause;
}

export type Pause = () => Promise<void> | undefined;

export interface ListedPage extends WindowRef {
  readonly entry: PageEntry;
  readonly schema: Schema;
}

export class PageReader {
  readonly #schemas = new SchemaTable();

  constructor(private readonly options: PageStoreOptions) {}

  async part(hostId: string, range: PageRange): Promise<StoredPages & { pages: readonly EncodedPage[] }> {
    const read = { stalenessMs: 0 };
    let part = await this.#part(hostId, range, read);
    if (part.unreadable.length === 0) return read.stalenessMs > 0 ? { ...part, ...read } : part;
    for (let tries = 1; tries < TRIES && part.unreadable.length > 0; tries++)
      part = await this.#part(hostId, range);
    return part;
  }

  /** Adds the schemas to entries. An entry whose schema is lost is left out and reported in `unreadable`. */
  async list(
    { hostId, window }: WindowRef,
    entries: readonly PageEntry[],
    unreadable: string[],
    pause?: Pause,
  ): Promise<ListedPage[]> {
    const known = new Map(entries.map(({ schemaHash: hash }) => [hash, this.#schemas.get(hash)]));
    const missing = [...known].flatMap(([hash, schema]) => (schema === undefined ? [{ hostId, hash }] : []));
    const stored = missing.length === 0 ? [] : await this.options.backend.schemas(missing);
    for (const [i, { hash }] of missing.entries()) {
      const schema = decodePageSchema(hash, stored[i]);
      known.set(hash, schema && this.#schemas.intern(schema));
      await pause?.();
    }
    return entries.flatMap((entry) => {
      const schema = known.get(entry.schemaHash);
      if (schema !== undefined) return [{ hostId, window, entry, schema }];
      unreadable.push(lossOf({ hostId, window }, `schema ${entry.schemaHash} is missing or corrupt`));
      return [];
    });
  }

  /** Fetches pages. A page that differs from its entry is left out and reported in `unreadable`. */
  async fetch(
    listed: readonly ListedPage[],
    unreadable: string[],
    read?: ReplicaRead,
  ): Promise<EncodedPage[]> {
    const stored = listed.length === 0 ? [] : await this.options.backend.pages(listed, read);
    return listed.flatMap((page, i) => {
      const [bytes, { size, checksum, index }] = [stored[i], page.entry];
      if (bytes?.length === size && checksumOf(bytes) === checksum) return [pageOf(page, bytes)];
      unreadable.push(lossOf(page, `page ${index} is missing or corrupt`));
      return [];
    });
  }

  async #part(hostId: string, range: PageRange, read?: ReplicaRead) {
    const { backend, clock, pauses } = this.options;
    const { start, end, wants, selects, isSchemasOnly = false } = range;
    const windows: WindowRef[] = [];
    for (const window of await backend.windows(hostId, start, end))
      if (
        (wants?.(window, window + backend.windowSeconds) ?? true) &&
        windows.push({ hostId, window }) > PART.windows
      )
        break;
    const directories = await backend.directories(windows.slice(0, PART.windows), read);
    const [nowMs, pause] = [clock.nowMs(), pauses?.()];
    const isWanted = (entry: PageEntry): boolean =>
      entry.lastMs / 1_000 >= start && entry.firstMs / 1_000 < end && expiryMsOf(entry) > nowMs;
    const selected: ListedPage[] = [];
    const unreadable: string[] = [];
    let next = 0;
    for (let bytes = 0, count = 0; next < directories.length && bytes < PART.bytes && count < PART.entries;) {
      const ref = windows[next] as WindowRef;
      const { entries, hasLoss } = decodePageDirectory(directories[next++]);
      if (hasLoss) unreadable.push(lossOf(ref, 'the page directory was corrupt'));
      count += entries.length;
      for (const page of await this.list(ref, entries.filter(isWanted), unreadable, pause)) {
        if (selects?.(page.schema) === false) continue;
        selected.push(page);
        if (!isSchemasOnly) bytes += page.entry.size;
      }
    }
    const pages = isSchemasOnly
      ? selected.map((page) => pageOf(page, NO_BYTES))
      : await this.fetch(selected, unreadable, read);
    return { pages, unreadable, nextStart: windows[next]?.window };
  }
}

function pageOf({ schema, entry }: ListedPage, bytes: Uint8Array): EncodedPage {
  const { firstMs, lastMs, lifetimeSeconds } = entry;
  return { schema, firstMs, lastMs, lifetimeSeconds, bytes };
}

function lossOf({ hostId, window }: WindowRef, why: string): string {
  return `samples of ${hostId} in the window at ${window} cannot be read: ${why}`;
}
