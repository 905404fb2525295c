/** Finds the documents in force that the source of truth has lost. Tested by config-reader.spec.ts. */
import type { ConfigDocument } from '../document.ts';
import type { FamilyView } from './family-view.ts';

/** A new document may arrive from the Redis copy this long before a listing has it. */
const LISTING_LAG_MS = 5_000;

type Listing = Pick<FamilyView, 'documents' | 'unreadable'>;

/** All times are Unix milliseconds. */
export class LossFinder {
  /** The latest listing of each family in the source of truth. */
  readonly #listings = new Map<string, Listing>();
  /**
   * By family and key: when the copy delivered a document that the listing lacked. Only a later listing shows
   * a loss, because a watch on a vanished server stays silent until it times out.
   */
  readonly #arrivals = new Map<string, Map<string, number>>();

  recordListing(family: string, listing: Listing, nowMs: number): void {
    this.#listings.set(family, listing);
    const arrivals = this.#arrivals.get(family);
    for (const [key, atMs] of arrivals ?? [])
      if (!this.#lacks(family, key) || !isRecent(atMs, nowMs)) arrivals?.delete(key);
  }

  /** Records each view of the Redis copy. The first has the documents that existed at the start. */
  recordCopy(family: string, changed: readonly ConfigDocument[], nowMs: number): void {
    const arrivals = this.#arrivals.get(family);
    if (arrivals === undefined) this.#arrivals.set(family, new Map());
    else for (const { key } of changed) if (this.#lacks(family, key)) arrivals.set(key, nowMs);
  }

  isLost({ family, key, text, atMs }: ConfigDocument, nowMs: number): boolean {
    const isNew = isRecent(atMs, nowMs) || this.#arrivals.get(family)?.has(key) === true;
    return text !== undefined && !isNew && this.#lacks(family, key);
  }

  #lacks(family: string, key: string): boolean {
    const listing = this.#listings.get(family);
    return listing !== undefined && !listing.documents.has(key) && !listing.unreadable.has(key);
  }
}

function isRecent(atMs: number, nowMs: number): boolean {
  return Math.abs(nowMs - atMs) < LISTING_LAG_MS;
}
