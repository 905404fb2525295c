/** Decides whether a store's response can be trusted to be complete. Every read of a history uses it. */
import { toFault } from '@ringwatch/kernel';
import type { GapCause } from '@ringwatch/metrics';
import type { PartitionState, StoreIdentity } from '@ringwatch/partition';
import { causeOfFailure, evictedGap, type Missing } from './missing.ts';
import type { StoredRange } from '../ports.ts';
import type { History } from '../target.ts';

/** The number of unreadable reports that one response lists. */
const UNREADABLE_MAX = 5;

/** After a host is deleted, reads skip a store until that store has applied the deletion. */
export function isReadable(hostId: string, { mark }: History, state: PartitionState): boolean {
  const endedAt = state.forgotten.get(hostId) ?? 0;
  const { flushed = 0, carried = 0 } = mark() ?? {};
  // A deletion that the log no longer has was applied, unless the store was unreachable at the time.
  return endedAt <= flushed || (endedAt < state.firstIndex && endedAt > carried);
}

/** Create it before the first read, pass it each response, and call {@link finish} after the last read. */
export class HistoryCheck {
  readonly gaps: Missing[] = [];
  /** Writes of the last `stalenessMs` may be missing from the responses. */
  stalenessMs = 0;
  /** A store that replaces this store may still hold hosts that this store has deleted. */
  readonly #identity: StoreIdentity | undefined;

  constructor(
    private readonly history: History,
    private readonly state: Pick<PartitionState, 'firstIndex'>,
  ) {
    this.#identity = history.mark()?.identity;
  }

  add({ unreadable = [], stalenessMs = 0, keptSince }: Partial<StoredRange>): void {
    this.stalenessMs = Math.max(this.stalenessMs, stalenessMs);
    if (keptSince !== undefined && !this.gaps.some(({ what }) => what === 'dropped'))
      this.gaps.push(evictedGap(keptSince));
    for (const why of unreadable.slice(0, UNREADABLE_MAX))
      this.gaps.push({ what: 'report', why, cause: 'corrupt' });
    const more = unreadable.length - UNREADABLE_MAX;
    if (more > 0) this.gaps.push({ what: 'report', why: `and ${more} more reports`, cause: 'corrupt' });
  }

  /** Records that the range from `start` to `end` could not be read. */
  fail(start: number, end: number, error: unknown): void {
    const fault = toFault(error);
    this.#addGap(start, end, causeOfFailure(fault), fault.detail);
  }

  /**
   * Checks that the store is still the store that the log was flushed to.
   * @param isFresh false allows the store's cached identity, which cannot vouch for a response.
   * @throws if the store is unreachable.
   */
  async finish(start: number, end: number, isFresh = true): Promise<void> {
    const { target, mark } = this.history;
    const { server, data } = await target.identity(isFresh);
    const { identity, flushed = 0, carried = 0, lostUntil = Number.NEGATIVE_INFINITY } = mark() ?? {};
    // The log can pass a store: a replica installs a snapshot, or a trim overtakes a slow or rewound flusher.
    const isBehind = Math.max(flushed, carried) + 1 < this.state.firstIndex;
    const isSame = [identity, this.#identity].every(
      (known) => known?.server === server && known.data === data,
    );
    if (identity === undefined || this.#identity === undefined)
      this.#addGap(start, end, 'behind', "the store's identity is not verified yet; retry in a few seconds");
    else if (!isSame) this.#addGap(start, end, 'behind', 'the store was replaced, and is written again');
    else if (isBehind)
      this.#addGap(start, end, 'behind', 'the store is behind the retained log, and is catching up');
    else if (start <= lostUntil)
      this.gaps.push({
        what: 'history',
        to: lostUntil,
        why: 'the store lost reports that the log no longer retains',
        cause: 'lost',
      });
    this.#addKnownGaps(start);
  }

  #addKnownGaps(start: number): void {
    const { lostUntil = -Infinity, keptSince = -Infinity } = this.history.target.knownGaps?.() ?? {};
    if (start < keptSince) this.add({ keptSince });
    const why = 'some history was lost before it reached this store';
    if (start <= lostUntil) this.gaps.push({ what: 'history', to: lostUntil, why, cause: 'lost' });
  }

  #addGap(from: number, to: number, cause: GapCause, why: string): void {
    this.gaps.push({ what: 'history', from, ...(Number.isFinite(to) && { to }), why, cause });
  }
}
