/**
 * Serves a listing from the index. If the index cannot tell whether a series existed in the range, its host
 * is left to later sources.
 */
import type { Labels } from '@ringwatch/promql';
import { PART_LABEL } from '@ringwatch/samples';
import { listValues, type Steps } from '@ringwatch/series-index';
import { isListingFull } from '../listings.ts';
import type { Listing } from '../source.ts';
import type { HeadPlan } from './head-plan.ts';
import type { HostedHead, HostOrigin } from './host-origin.ts';

const SERIES_PER_STEP = 512;
const SERIES_WORK = 20;

export class IndexListing {
  constructor(
    private readonly plan: HeadPlan,
    private readonly listing: Listing,
    private readonly nowMs: number,
  ) {}

  *run(): Steps<void> {
    const { plan, listing } = this;
    if (listing.of === 'series' || plan.needs !== 'postings') return yield* this.#addMatches();
    const { found } = listing;
    for (const { head } of plan.heads) {
      if (listing.of === 'values') yield* this.#walk(head, listing.name, (value) => !found.has(value));
      else
        for (const name of head.index.names())
          if (!found.has(name) && name !== PART_LABEL) yield* this.#walk(head, name, () => !found.has(name));
    }
  }

  #walk(head: HostedHead, name: string, wants: (value: string) => boolean): Steps<void> {
    const accepts = (id: number, value: string): boolean => {
      const origin = head.originOf(id);
      if (!this.plan.admits(origin) || !this.#isListed(origin, id)) return false;
      this.#add(origin, id, { [name]: value });
      return true;
    };
    return listValues(head.index, name, { wants, accepts });
  }

  *#addMatches(): Steps<void> {
    let visited = 0;
    for (const { matches } of this.plan.heads) {
      for (const { origin, ids } of matches) {
        for (const id of ids) {
          if (isListingFull(this.listing)) return;
          this.#addMatch(origin, id);
          visited++;
          if (visited % SERIES_PER_STEP === 0) yield SERIES_PER_STEP * SERIES_WORK;
        }
      }
    }
  }

  #addMatch(origin: HostOrigin, id: number): void {
    const { listing } = this;
    const { index } = origin.head;
    if (listing.of !== 'values') {
      if (this.#isListed(origin, id)) this.#add(origin, id, index.labelsOf(id));
      return;
    }
    const value = index.labelOf(id, listing.name);
    if (value !== '' && !listing.found.has(value) && this.#isListed(origin, id))
      this.#add(origin, id, { [listing.name]: value });
  }

  #add({ hostId, kind, head }: HostOrigin, id: number, labels: Labels): void {
    this.listing.add({ hostId, origin: kind, labels, lifetime: head.lifetimeOf(id) });
  }

  #isListed(origin: HostOrigin, id: number): boolean {
    const { startMs, endMs } = this.plan.request;
    const { head } = origin;
    if (!head.mayHaveSamples(id, startMs, endMs)) return false;
    const keptFromMs = Math.max(startMs, origin.expiredUntilMs(startMs, this.nowMs) + 1);
    if (head.hasSampleIn(id, { startMs: keptFromMs, endMs })) return true;
    this.plan.omittedHosts.add(origin.hostId);
    return false;
  }
}
