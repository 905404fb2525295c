/**
 * Finds and removes corrupt keys. Values have checksums, but lmdb has none for its keys, and a changed key
 * hides its value without any error. It may also hide its neighbours, and cannot be found again, so a table
 * with such a key is written anew.
 *
 * Tested by libs/internal/storage/sealing/src/window-scrubber.spec.ts.
 */
import { DAY_MS } from '@ringwatch/samples';
import type { Database, Key } from 'lmdb';
import { isIntactKey } from './chunk-tree.ts';
import type { EmbeddedDatabase } from './embedded-database.ts';
import { bytesOf, entriesOf, ROLLUP_TABLES, type PageHost } from './page-tree.ts';
import type { WindowTables } from './window-tables.ts';

/** Holds the intact entries of a table while it is emptied. */
const SALVAGE_TABLE = 'salvage';
const GROUPS_PER_STEP = 256;

export const KEYED_TABLES = ['chunks', 'pages', 'rollup-pages'] as const;
export type KeyedTable = (typeof KEYED_TABLES)[number];

type WindowKey = [window: number, hostId: string, number: number];

/** Consecutive keys that are intact or corrupt together: one chunk, or the pages of one host and window. */
interface KeyGroup {
  readonly keys: readonly WindowKey[];
  readonly isIntact: boolean;
}

export interface KeyFindings {
  /** Unix seconds: the windows between which corrupt keys lie. Undefined if there is none. */
  readonly lost: { readonly start: number; readonly end: number } | undefined;
  /** True if the index of the hosts does not describe the pages. */
  readonly hasCorruptHosts: boolean;
}

export class KeyCheck {
  readonly #windowSeconds: number;

  constructor(
    private readonly database: EmbeddedDatabase,
    private readonly tables: Pick<WindowTables, 'chunks' | 'windowSeconds'>,
    private readonly name: KeyedTable,
  ) {
    this.#windowSeconds = name === 'rollup-pages' ? DAY_MS / 1_000 : tables.windowSeconds;
  }

  /** Reads all keys of one snapshot of the table. */
  run(pause: () => Promise<void>): Promise<KeyFindings> {
    return this.database.withFile(async () => {
      const table = this.#open(this.name);
      const index = this.#openHosts();
      const transaction = this.database.root.useReadTransaction();
      try {
        const hosts = new Map<string, PageHost>();
        const span = new CorruptSpan();
        let steps = 0;
        for (const { keys, isIntact } of this.#group(table.getKeys({ transaction }))) {
          const [window, hostId] = keys[0] as WindowKey;
          span.add(isIntact ? window : undefined);
          if (isIntact) hosts.set(hostId, withWindow(hosts.get(hostId), window, 0));
          steps++;
          if (steps % GROUPS_PER_STEP === 0) await pause();
        }
        const hasCorruptHosts = index !== undefined && !describes(index.getRange({ transaction }), hosts);
        return { lost: span.finish(this.#windowSeconds), hasCorruptHosts };
      } finally {
        transaction.done();
      }
    });
  }

  /** Removes the corrupt keys, and builds the index of the hosts again. It blocks the event loop. */
  repair({ lost }: KeyFindings): Promise<void> {
    return this.database.withFile(async () => {
      const table = this.#open(this.name);
      const salvage = this.#open(SALVAGE_TABLE);
      const index = this.#openHosts();
      await this.database.transactions.run(() => {
        if (lost !== undefined) this.#keepIntact(table, salvage);
        if (index !== undefined) this.#indexHosts(table, index);
      });
    });
  }

  #keepIntact(table: Database<Buffer>, salvage: Database<Buffer>): void {
    // Only a cursor is certain to reach each entry.
    const entries = table.getRange()[Symbol.iterator]();
    for (const { keys, isIntact } of this.#group(table.getKeys())) {
      for (const key of keys) {
        const { value } = entries.next().value as { readonly value: Buffer };
        if (isIntact) salvage.putSync(key, value);
      }
    }
    entries.return?.();
    table.clearSync();
    for (const { key, value } of salvage.getRange()) table.putSync(key, value);
    salvage.clearSync();
  }

  #indexHosts(table: Database<Buffer>, index: Database<Buffer>): void {
    const hosts = new Map<string, PageHost>();
    for (const { keys } of this.#group(table.getKeys())) {
      const directory = keys[0] as WindowKey;
      const [window, hostId] = directory;
      hosts.set(hostId, withWindow(hosts.get(hostId), window, bytesOf(entriesOf(table.get(directory)))));
    }
    index.clearSync();
    for (const [hostId, host] of hosts) index.putSync(hostId, Buffer.from(JSON.stringify(host)));
  }

  *#group(all: Iterable<Key>): Generator<KeyGroup> {
    const { checkedSerial } = this.tables.chunks;
    let keys: WindowKey[] = [];
    for (const key of all as Iterable<WindowKey>) {
      if (this.name === 'chunks') {
        yield { keys: [key], isIntact: this.#isWellFormed(key) && isIntactKey(key, checkedSerial) };
        continue;
      }
      const [first] = keys;
      // A directory starts a group, even if its corrupt key names the previous host.
      if (first !== undefined && (first[0] !== key?.[0] || first[1] !== key?.[1] || key[2] === 0)) {
        yield this.#toPageGroup(keys);
        keys = [];
      }
      keys.push(Array.isArray(key) ? key : [Number.NaN, '', 0]);
    }
    if (keys.length > 0) yield this.#toPageGroup(keys);
  }

  /** A window has its directory, and at least one slice. */
  #toPageGroup(keys: readonly WindowKey[]): KeyGroup {
    const isNumbered = keys.every((key, i) => this.#isWellFormed(key) && key[2] === i);
    return { keys, isIntact: isNumbered && keys.length > 1 };
  }

  #isWellFormed(key: unknown): boolean {
    if (!Array.isArray(key) || key.length !== 3) return false;
    const [window, hostId, number] = key as unknown[];
    const isAligned = typeof window === 'number' && window % this.#windowSeconds === 0;
    return isAligned && typeof hostId === 'string' && typeof number === 'number';
  }

  #open(name: string): Database<Buffer> {
    return this.database.root.openDB({ name, encoding: 'binary' });
  }

  #openHosts(): Database<Buffer> | undefined {
    if (this.name === 'chunks') return undefined;
    return this.#open(`${this.name === 'pages' ? '' : ROLLUP_TABLES}page-hosts`);
  }
}

/** A corrupt key may name any window. Its true window lies between those of its intact neighbours. */
class CorruptSpan {
  #previous = 0;
  #start: number | undefined;
  #last = Infinity;

  /** @param window undefined for a corrupt key. */
  add(window: number | undefined): void {
    if (window === undefined) {
      this.#start ??= this.#previous;
      this.#last = Infinity;
      return;
    }
    this.#previous = window;
    if (this.#start !== undefined) this.#last = Math.min(this.#last, window);
  }

  finish(windowSeconds: number): KeyFindings['lost'] {
    return this.#start === undefined ? undefined : { start: this.#start, end: this.#last + windowSeconds };
  }
}

function withWindow(host: PageHost | undefined, window: number, bytes: number): PageHost {
  return {
    first: host?.first ?? window,
    last: window,
    windows: (host?.windows ?? 0) + 1,
    bytes: (host?.bytes ?? 0) + bytes,
  };
}

function describes(
  records: Iterable<{ readonly key: Key; readonly value: Buffer }>,
  hosts: ReadonlyMap<Key, PageHost>,
): boolean {
  const unseen = new Map(hosts);
  for (const { key, value } of records) {
    const host = unseen.get(key);
    const { first = Number.NaN, last = Number.NaN, windows, bytes } = parseHost(value);
    const isComplete = host !== undefined && first <= host.first && last >= host.last;
    if (!isComplete || windows !== host.windows || typeof bytes !== 'number') return false;
    unseen.delete(key);
  }
  return unseen.size === 0;
}

function parseHost(value: Buffer): Partial<PageHost> {
  try {
    return { ...(JSON.parse(value.toString()) as Partial<PageHost>) };
  } catch {
    return {};
  }
}
