/**
 * One family of the Redis copy in memory, with the notifications that are still to be fetched. A document is
 * validated only when it has changed.
 *
 * The copy numbers the changes of a query family consecutively (revisions), and each notification carries its
 * revision. Comparing them with the stored revision detects a lost notification without reading the family.
 *
 * Tested by query-families.spec.ts.
 */
import { toFault } from '@ringwatch/kernel';
import type { ConfigMessage } from '@ringwatch/redis-keyspace';
import { idOf, type ConfigDocument } from '../document.ts';
import type { Namespace } from '../namespace.ts';
import { compareVersions, isNoVersion } from '../version.ts';
import type { FamilyView } from './family-view.ts';

/** With more pending notifications than this, the family is read as a whole. */
const PENDING_MAX = 1_000;

export class CopyView implements FamilyView {
  readonly documents = new Map<string, ConfigDocument>();
  readonly unreadable = new Map<string, string>();
  /** True if the family must be read as a whole. */
  needsListing = true;
  /** The monotonic time of the last such read. */
  listedAtMs = -Infinity;
  readonly #pending = new Set<string>();
  /** Every change up to this revision was read or is pending. */
  #revision = 0;
  /** The notified revisions after a gap. */
  readonly #early = new Set<number>();
  /** The stored revision at the previous poll. Its notification has had a poll interval to arrive. */
  #polled = 0;

  constructor(
    private readonly namespace: Namespace,
    readonly family: string,
  ) {}

  get revision(): number {
    return this.#revision;
  }

  /** Records a notification. Returns true if there is something to fetch. */
  notify({ key, version, hash, revision }: ConfigMessage): boolean {
    if (revision !== undefined && revision > this.#revision && this.#early.size < PENDING_MAX)
      this.#early.add(revision);
    // The first revision of an empty copy is arbitrary, so the poll finds a gap and reads the family once.
    while (this.#early.delete(this.#revision + 1)) this.#revision++;
    const known = this.documents.get(key);
    if (known?.hash === hash && compareVersions(version, known.version) === 0) return false;
    if (this.#pending.size < PENDING_MAX) this.#pending.add(key);
    else this.needsListing = true;
    return true;
  }

  /** Checks the stored revision. `requestedAt` is {@link revision} when the request for it was sent. */
  checkRevision(stored: number, requestedAt: number): void {
    const wentBack = stored < Math.max(requestedAt, this.#polled);
    if (wentBack || this.#polled > this.#revision) this.needsListing = true;
    if (wentBack) {
      this.#revision = 0;
      this.#early.clear();
    }
    this.#polled = stored;
  }

  /** Removes and returns the keys to fetch. */
  takePending(): readonly string[] {
    const keys = [...this.#pending];
    this.#pending.clear();
    return keys;
  }

  /** Must be called before the family is read. That read includes the last polled revision. */
  beginListing(atMs: number): void {
    this.needsListing = false;
    this.listedAtMs = atMs;
    this.#pending.clear();
    this.#revision = Math.max(this.#revision, this.#polled);
    for (const revision of this.#early) if (revision <= this.#revision) this.#early.delete(revision);
    while (this.#early.delete(this.#revision + 1)) this.#revision++;
  }

  replace(listing: readonly ConfigDocument[]): void {
    const listed = new Set(listing.map(({ key }) => key));
    for (const key of this.documents.keys()) if (!listed.has(key)) this.documents.delete(key);
    this.unreadable.clear();
    for (const document of listing) this.set(document.key, document);
  }

  set(key: string, document: ConfigDocument | undefined): void {
    const known = this.documents.get(key);
    this.documents.delete(key);
    this.unreadable.delete(key);
    if (document === undefined) return;
    const isValidated = known !== undefined && known.text === document.text && !isNoVersion(document.version);
    const why = isValidated ? undefined : whyUnreadable(this.namespace, document);
    if (why === undefined) this.documents.set(key, document);
    else this.unreadable.set(key, `${idOf(document)} in the copy: ${why}`);
  }
}

/** Returns why a document from the copy or a snapshot is rejected, or undefined if it is valid. */
export function whyUnreadable(
  namespace: Namespace,
  { family, version, text }: ConfigDocument,
): string | undefined {
  if (isNoVersion(version)) return 'its version is not a valid epoch-index pair';
  try {
    if (text !== undefined) namespace.checkValue(family, JSON.parse(text));
    return undefined;
  } catch (error) {
    return toFault(error).detail;
  }
}
