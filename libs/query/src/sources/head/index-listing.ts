/**
 * Serves a listing from the index. If the index cannot tell whether a series existed in the range, its host
 * is added to the plan's scans.
 */
import type { Labels } from '@ringwatch/promql';
import { listValues, type Steps } from '@ringwatch/series-index';
import { upReachMs } from '../../model/up-series.ts';
import type { HostedHead, HostOrigin } from './host-origin.ts';
import type { ReadPlan } from './read-plan.ts';

const SERIES_PER_STEP = 512;
const SERIES_WORK = 20;

export class IndexListing {
  constructor(
    private readonly plan: ReadPlan,
    private readonly nowMs: number,
  ) {}

  /** Calls `visit` with each matching series, until it returns false. */
  series(visit: (labels: Labels) => boolean): Steps<void> {
    return this.#forEachMatch(
      (origin, id) => !this.#isListed(origin, id) || visit(origin.head.index.labelsOf(id)),
    );
  }

  *values(name: string, found: Set<string>): Steps<void> {
    const wants = (value: string): boolean => !found.has(value);
    if (this.plan.request.needs === 'postings') {
      for (const { head } of this.plan.heads)
        yield* this.#walk(head, name, wants, (value) => found.add(value));
      return;
    }
    yield* this.#forEachMatch((origin, id) => {
      const value = origin.head.index.labelOf(id, name);
      if (value !== '' && wants(value) && this.#isListed(origin, id)) found.add(value);
      return true;
    });
  }

  *names(found: Set<string>): Steps<void> {
    if (this.plan.request.needs !== 'postings')
      return yield* this.series((labels) => {
        for (const name in labels) found.add(name);
        return true;
      });
    for (const { head } of this.plan.heads)
      for (const name of head.index.names())
        if (!found.has(name))
          yield* this.#walk(
            head,
            name,
            () => !found.has(name),
            () => found.add(name),
          );
  }

  #walk(
    head: HostedHead,
    name: string,
    wants: (value: string) => boolean,
    add: (value: string) => void,
  ): Steps<void> {
    const accepts = (id: number, value: string): boolean => {
      const origin = head.originOf(id);
      if (!this.plan.admits(origin) || !this.#isListed(origin, id)) return false;
      add(value);
      return true;
    };
    return listValues(head.index, name, { wants, accepts });
  }

  *#forEachMatch(visit: (origin: HostOrigin, id: number) => boolean): Steps<void> {
    let visited = 0;
    for (const { matches } of this.plan.heads) {
      for (const { origin, ids, matchesUp } of matches) {
        for (const id of matchesUp ? [origin.upId, ...ids] : ids) {
          const continues = visit(origin, id);
          if (!continues) return;
          visited++;
          if (visited % SERIES_PER_STEP === 0) yield SERIES_PER_STEP * SERIES_WORK;
        }
      }
    }
  }

  #isListed(origin: HostOrigin, id: number): boolean {
    const { startMs, endMs } = this.plan.request;
    const { head, latest } = origin;
    const newestMs = latest.newest * 1_000;
    if (id === origin.upId && newestMs <= endMs && newestMs + upReachMs(latest.intervalMs) > startMs)
      return true;
    if (!head.mayHaveSamples(id, startMs, endMs)) return false;
    const keptFromMs = Math.max(startMs, origin.expiredUntilMs(startMs, this.nowMs) + 1);
    if (head.hasSampleIn(id, { startMs: keptFromMs, endMs })) return true;
    this.plan.scannedHosts.add(origin.hostId);
    return false;
  }
}
