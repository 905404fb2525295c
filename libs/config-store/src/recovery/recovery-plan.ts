/**
 * Decides which saved documents may return to the source of truth. Performs no I/O.
 *
 * 1. The latest version among all sources counts. A tombstone counts like any other version.
 * 2. A key that the source of truth has, as a document or as a tombstone, is left alone.
 * 3. Tombstones are purged after a day, so a source may have missed a deletion. Such a document is `stale`.
 * 4. The families that grant access or direct data to a server return only on request.
 *
 * Tested by recovery-plan.spec.ts.
 */
import { isDeepStrictEqual } from 'node:util';
import { TOMBSTONE_KEPT_MS } from '../document-table.ts';
import { idOf } from '../document.ts';
import { FAMILIES } from '../families.ts';
import { compareVersions, NO_VERSION, parseVersion, type ConfigVersion } from '../version.ts';
import type { SavedDocument, SavedSource } from './saved-source.ts';

export const SENSITIVE_FAMILIES = ['access', 'storage-clusters', 'buckets'] as const;

export interface NamedSource extends SavedSource {
  readonly name: string;
}

/**
 * - `restore`: the source of truth lacks the document, and it may return.
 * - `equal`, `differs`: the source of truth has the document.
 * - `deleted`: its latest version, or its version in the source of truth, is a tombstone.
 * - `denied`: the source of truth cannot be read for its family.
 * - `stale`, `withheld`: invariants 3 and 4.
 */
export type Verdict = 'restore' | 'equal' | 'differs' | 'deleted' | 'denied' | 'stale' | 'withheld';

export interface RecoveryItem extends SavedDocument {
  readonly verdict: Verdict;
  /** The names of the sources that have this version. */
  readonly sources: readonly string[];
  /** The document in the source of truth, if it is not deleted. */
  readonly stored?: Pick<SavedDocument, 'version' | 'value'>;
}

export interface RecoveryOptions {
  /** The members of {@link SENSITIVE_FAMILIES} that may return. */
  readonly include: readonly string[];
  readonly includeStale: boolean;
}

interface Candidate {
  readonly document: SavedDocument;
  readonly version: ConfigVersion;
  readonly holders: NamedSource[];
}

/** Returns one item per saved document, sorted by name. */
export function planRecovery(
  sources: readonly NamedSource[],
  stored: SavedSource,
  options: RecoveryOptions,
): readonly RecoveryItem[] {
  const current = new Map(stored.documents.map((document) => [idOf(document), document]));
  const isStale = detectStale(sources);
  const judge = (candidate: Candidate, present: SavedDocument | undefined): Verdict => {
    const { family, value } = candidate.document;
    if (!stored.families.includes(family)) return 'denied';
    if (present?.value !== undefined) return isDeepStrictEqual(present.value, value) ? 'equal' : 'differs';
    if (present !== undefined || value === undefined) return 'deleted';
    const isSensitive = SENSITIVE_FAMILIES.some((name) => name === family);
    if (isSensitive && !options.include.includes(family)) return 'withheld';
    return isStale(candidate) && !options.includeStale ? 'stale' : 'restore';
  };
  const sorted = [...findLatest(sources)].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return sorted.map(([id, candidate]) => {
    const present = current.get(id);
    return {
      ...candidate.document,
      verdict: judge(candidate, present),
      sources: candidate.holders.map(({ name }) => name),
      ...(present?.value !== undefined && { stored: { version: present.version, value: present.value } }),
    };
  });
}

/**
 * The latest epoch in which a source is ahead of the source of truth, or 0. Readers ignore every write until
 * the epoch is greater, and config-sync cannot see that if it has lost its own snapshot too.
 */
export function findEpochAhead(items: readonly RecoveryItem[]): number {
  let epoch = 0;
  for (const item of items) {
    const version = versionOf(item);
    const isReplaced = item.verdict === 'restore' || item.stored !== undefined;
    const storedVersion = item.stored === undefined ? NO_VERSION : versionOf(item.stored);
    if (isReplaced && compareVersions(version, storedVersion) > 0) epoch = Math.max(epoch, version.epoch);
  }
  return epoch;
}

function versionOf({ version }: Pick<SavedDocument, 'version'>): ConfigVersion {
  return parseVersion(version) ?? NO_VERSION;
}

/** Invariant 1. */
function findLatest(sources: readonly NamedSource[]): ReadonlyMap<string, Candidate> {
  const latest = new Map<string, Candidate>();
  for (const source of sources) {
    for (const document of source.documents) {
      const version = versionOf(document);
      const known = latest.get(idOf(document));
      const order = known === undefined ? 1 : compareVersions(version, known.version);
      if (order > 0) latest.set(idOf(document), { document, version, holders: [source] });
      else if (order === 0) known?.holders.push(source);
    }
  }
  return latest;
}

/** Invariant 3. */
function detectStale(sources: readonly NamedSource[]): (candidate: Candidate) => boolean {
  const used = sources.filter(({ documents }) => documents.length > 0);
  const ageOf = ({ ageMs }: NamedSource): number => ageMs ?? Infinity;
  const freshestMs = Math.min(...used.map(ageOf));
  const witnesses = used.map((source) => new Witness(source));
  return (candidate) => {
    if (candidate.holders.every((holder) => ageOf(holder) > freshestMs + TOMBSTONE_KEPT_MS)) return true;
    return witnesses.some((witness) => witness.hasSeenDeletion(candidate));
  };
}

/** A source that has read a later state of the same store, and lacks a document, has seen its deletion. */
class Witness {
  readonly #families: readonly string[];
  readonly #ids = new Set<string>();
  /** The greatest index in each watch and epoch. */
  readonly #newest = new Map<string, number>();

  constructor({ families, documents }: SavedSource) {
    this.#families = families;
    for (const document of documents) {
      const { epoch, index } = versionOf(document);
      const key = `${watchOf(document.family)}/${epoch}`;
      this.#ids.add(idOf(document));
      this.#newest.set(key, Math.max(index, this.#newest.get(key) ?? 0));
    }
  }

  hasSeenDeletion({ document, version }: Candidate): boolean {
    if (!this.#families.includes(document.family) || this.#ids.has(idOf(document))) return false;
    return (this.#newest.get(`${watchOf(document.family)}/${version.epoch}`) ?? 0) > version.index;
  }
}

/** ringwatch's own families share a watch, so a reader has all of them from one listing. */
function watchOf(family: string): string {
  return FAMILIES.some((own) => own === family) ? '' : family;
}
