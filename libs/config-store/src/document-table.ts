/**
 * A reader's state: the latest version of each document that it has seen from any source. Performs no I/O.
 *
 * 1. Versions never decrease. At equal versions the source of truth wins, because a copy may be corrupt.
 * 2. A document that is missing from a listing stays. Only a tombstone with a later version removes it. A
 * tombstone is dropped once it has expired and the source of truth lacks it. A restored or stale listing also
 * lacks tombstones, which must still fence earlier versions.
 * 3. A listing that lacks too much of a family is held, which means that only its tombstones apply.
 * Tombstones and unreadable documents do not count as missing.
 */
import type { ConfigDocument } from './document.ts';
import { shrinksTooMuch } from './shrink-guard.ts';
import { compareVersions } from './version.ts';

/** How long a tombstone is kept. */
export const TOMBSTONE_KEPT_MS = 24 * 3_600_000;

/** The origin of a document. `authority` is the source of truth: Consul or the embedded store. */
export type Source = 'authority' | 'redis' | 'snapshot';

/** A document and its origin. */
export interface Known {
  readonly document: ConfigDocument;
  /** The source that last confirmed it. */
  readonly source: Source;
  /** True if the source of truth has confirmed this content at this version. */
  readonly isAuthoritative: boolean;
}

/** The effect of merging a listing. */
export interface Merge {
  /** The documents whose content changed, including deleted ones. */
  readonly changed: readonly ConfigDocument[];
  /** True if the listing was held (invariant 3). */
  readonly held: boolean;
}

/** The documents of all families. */
export class DocumentTable {
  readonly #families: ReadonlyMap<string, Map<string, Known>>;
  /** Brokers poll {@link documents}, and it may have thousands of rules. */
  #documents: readonly ConfigDocument[] | undefined;

  constructor(families: readonly string[]) {
    this.#families = new Map(families.map((family) => [family, new Map()]));
  }

  get(family: string, key: string): Known | undefined {
    return this.#of(family).get(key);
  }

  /** Returns the documents of a family, including tombstones, sorted by key. */
  list(family: string): readonly Known[] {
    return [...this.#of(family).values()].sort((a, b) => (a.document.key < b.document.key ? -1 : 1));
  }

  /** Every document, deleted ones included. */
  get documents(): readonly ConfigDocument[] {
    this.#documents ??= [...this.#families.keys()]
      .flatMap((family) => this.list(family))
      .map(({ document }) => document);
    return this.#documents;
  }

  get isEmpty(): boolean {
    return [...this.#families.values()].every(({ size }) => size === 0);
  }

  /** Merges a full listing of a family from `source`. `unreadable` lists its keys that failed to decode. */
  merge(
    family: string,
    listing: readonly ConfigDocument[],
    source: Source,
    unreadable: readonly string[] = [],
    nowMs = Infinity,
  ): Merge {
    const table = this.#of(family);
    const present = new Set([...listing.map(({ key }) => key), ...unreadable]);
    const live = [...table.values()].filter(({ document }) => document.text !== undefined);
    const lost = live.filter(({ document }) => !present.has(document.key)).length;
    if (shrinksTooMuch(live.length, lost)) {
      const tombstones = listing.filter(({ text }) => text === undefined);
      return { changed: this.update(family, tombstones, source), held: true };
    }
    const changed = this.update(family, listing, source);
    if (source === 'authority') this.dropExpired(family, present, nowMs);
    return { changed, held: false };
  }

  /** Merges single documents from `source`. Returns those whose content changed. */
  update(family: string, documents: readonly ConfigDocument[], source: Source): readonly ConfigDocument[] {
    const table = this.#of(family);
    const changed: ConfigDocument[] = [];
    for (const document of documents) {
      const known = table.get(document.key);
      if (known !== undefined && !counts(document, source, known)) continue;
      const isAuthoritative =
        source === 'authority' || (known?.isAuthoritative === true && isSame(document, known));
      // The Redis copy stores neither the time nor the author of a write.
      const isPoorer = known !== undefined && document.atMs === 0 && isSame(document, known);
      table.set(document.key, { document: isPoorer ? known.document : document, source, isAuthoritative });
      this.#documents = undefined;
      if (known?.document.text !== document.text) changed.push(document);
    }
    return changed;
  }

  /** Drops the expired tombstones that the source of truth, or a confirmed copy, lacks. */
  dropExpired(family: string, present: Pick<ReadonlySet<string>, 'has'>, nowMs: number): void {
    const table = this.#of(family);
    for (const [key, { document }] of table) {
      if (!isExpired(document, nowMs) || present.has(key)) continue;
      table.delete(key);
      this.#documents = undefined;
    }
  }

  #of(family: string): Map<string, Known> {
    return this.#families.get(family) ?? new Map<string, Known>();
  }
}

/** True for a tombstone that may be purged. */
export function isExpired({ text, atMs }: ConfigDocument, nowMs: number): boolean {
  return text === undefined && atMs <= nowMs - TOMBSTONE_KEPT_MS;
}

function isSame(document: ConfigDocument, known: Known): boolean {
  const order = compareVersions(document.version, known.document.version);
  return order === 0 && document.text === known.document.text;
}

/** Invariant 1. */
function counts(document: ConfigDocument, source: Source, known: Known): boolean {
  const order = compareVersions(document.version, known.document.version);
  if (order !== 0) return order > 0;
  return source === 'authority' || !known.isAuthoritative || document.text === known.document.text;
}
