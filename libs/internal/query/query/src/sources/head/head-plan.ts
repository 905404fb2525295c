/** Finds the hosts and times of a request that the head has. It does not know the other sources. */
import type { Missing } from '@ringwatch/replica';
import { WINDOW_MS, type HeadSnapshot, type Steps, type TimeSpan } from '@ringwatch/series-index';
import { KeySelection } from '../../model/key-selection.ts';
import { supportOf } from '../../model/rollup-request.ts';
import { possibleHostsOf } from '../../model/selector-hosts.ts';
import type { SeriesRequest, Slice, SourceRead } from '../source.ts';
import type { Head } from './head.ts';
import type { HostedHead, HostOrigin } from './host-origin.ts';
import type { HostPages } from './host-pages.ts';
import { CACHED_HOSTS_PER_SELECTOR } from './page-cache.ts';
import type { Match, Selection } from './selections.ts';

const UPDATES_MAX = 4;

/** `postings` is a listing that uses no {@link Match}. */
type Needs = 'samples' | 'labels' | 'postings';

/** The matches in one head, and its floor when the plan was made. */
export interface PlannedMatches {
  readonly head: HostedHead;
  readonly floorMs: number;
  readonly matches: readonly Match[];
  /** Undefined without imported series, or if the plan reads no samples. */
  readonly snapshot: HeadSnapshot | undefined;
}

/** The part of a request that precedes the head, and the pages that have it. */
export interface CachedPart {
  readonly span: TimeSpan;
  readonly pages: HostPages;
}

/** The head as one query sees it, behind the read barriers of its partitions. */
export interface HeadView {
  readonly head: Head;
  /** The broker's time at the last barrier. */
  readonly nowMs: number;
  /** Waits until the heads have all data that was acknowledged before the query began. */
  pass(partitions: readonly number[]): Promise<void>;
  /** Call it after {@link pass}. Undefined if the partition must be scanned. */
  headOf(partition: number): HostedHead | undefined;
  gapsOf(partition: number): readonly Missing[];
  /** The snapshot lasts from the first call until the end of the query. */
  snapshotOf(head: HostedHead): HeadSnapshot;
}

export class HeadPlan {
  /** In the order of the partitions. */
  readonly heads: PlannedMatches[] = [];
  readonly request: SeriesRequest;
  readonly selection: Selection;
  /** The hosts of which the head serves nothing, although it has their partition. */
  readonly omittedHosts = new Set<string>();
  /** The hosts that the head serves only from the given time on, in Unix milliseconds. */
  readonly splitHosts = new Map<string, number>();
  readonly cachedParts = new Map<HostOrigin, CachedPart>();
  /** The origins of which the page cache lacks a span. */
  readonly #misses = new Map<HostOrigin, TimeSpan>();
  readonly #omittedPartitions: number[] = [];
  /** Undefined if the matchers alone select the series. */
  readonly #keys: KeySelection | undefined;

  private constructor(
    private readonly source: HeadView,
    private readonly read: SourceRead<SeriesRequest>,
    private readonly slice: Slice,
    readonly needs: Needs,
  ) {
    const { request } = read;
    const { startMs, endMs } = slice;
    const isWhole = startMs === request.startMs && endMs === request.endMs;
    this.request = isWhole ? request : { ...request, startMs, endMs };
    this.selection = source.head.selections.of(request.matchers);
    this.#keys = request.metrics && new KeySelection(request);
  }

  static async of(
    source: HeadView,
    read: SourceRead<SeriesRequest>,
    slice: Slice,
    needs: Needs,
  ): Promise<HeadPlan> {
    const plan = await new HeadPlan(source, read, slice, needs).#addPartitions();
    if (plan.#misses.size === 0) return plan;
    if (plan.omittedHosts.size + plan.splitHosts.size > CACHED_HOSTS_PER_SELECTOR) return plan;
    const loads = [...plan.#misses].flatMap(
      ([origin, span]) => source.head.pages.request(origin, span, read.context, source.nowMs) ?? [],
    );
    if (loads.length === 0) return plan;
    await Promise.all(loads);
    read.context.signal.throwIfAborted();
    return new HeadPlan(source, read, slice, needs).#addPartitions();
  }

  /** The slices that the head does not cover. */
  get remaining(): Slice[] {
    const slices: Slice[] = [];
    if (this.#omittedPartitions.length > 0)
      slices.push({ ...this.slice, partitions: this.#omittedPartitions });
    if (this.omittedHosts.size > 0) slices.push({ ...this.slice, hostIds: [...this.omittedHosts] });
    if (this.splitHosts.size === 0) return slices;
    const hostIds = [...this.splitHosts.keys()].sort();
    // The floor may have risen between two partitions. The merge drops the resulting overlap.
    const splitMs = Math.max(...new Set(this.splitHosts.values()));
    return [...slices, { ...this.slice, endMs: splitMs - 1, hostIds }];
  }

  /** Whether the request may read the origin. */
  admits({ isRemoved, hostId, kind }: HostOrigin): boolean {
    return !isRemoved && this.read.admits(hostId, kind);
  }

  async #addPartitions(): Promise<this> {
    const { source } = this;
    const { context } = this.read;
    const partitions = this.slice.partitions ?? context.partitionsOf(this.slice.hostIds);
    await source.pass(partitions);
    for (const partition of partitions) {
      let head = source.headOf(partition);
      let matches = head && this.#currentMatches(head);
      // A head that gains series during the pauses of every update is omitted.
      for (let attempt = 0; head !== undefined && matches === undefined && attempt < UPDATES_MAX; attempt++) {
        const pause = context.run(this.#update(head));
        if (pause !== undefined) await pause;
        head = source.headOf(partition);
        matches = head && this.#currentMatches(head);
      }
      if (head === undefined || matches === undefined) this.#omittedPartitions.push(partition);
      else this.#addHead(head, matches);
    }
    return this;
  }

  #currentMatches(head: HostedHead): readonly Match[] | undefined {
    if (this.needs === 'postings') return [];
    const matches = this.selection.current(head);
    if (matches === undefined || this.#keys === undefined) return matches;
    return matches.some((match) => this.#lacksKeys(match)) ? undefined : matches;
  }

  *#update(head: HostedHead): Steps<void> {
    yield* this.selection.update(head);
    if (this.#keys === undefined) return;
    for (const match of this.selection.current(head) ?? []) {
      if (!this.#lacksKeys(match)) continue;
      yield* this.selection.label(match);
      yield match.ids.length;
    }
  }

  #lacksKeys({ origin, ids, labelled }: Match): boolean {
    return labelled.length < ids.length && this.admits(origin);
  }

  /**
   * Keeps the selected keys. The head cannot tell a key without a value from an absent key, so it omits a
   * host that has both an exact key and a fallback.
   */
  #narrow(match: Match, keys: KeySelection): Match {
    if (match.origin.kind === 'imported') return match;
    const labelled = match.labelled.filter(({ key }) => keys.maySelect(key));
    const hasFallback = labelled.some(({ key }) => keys.preferredTo(key).length > 0);
    if (hasFallback && labelled.some(({ key }) => keys.isExact(key))) this.#omit(match.origin.hostId);
    return { ...match, labelled, ids: labelled.map(({ id }) => id) };
  }

  /** Synchronous, so that the matches and the coverage describe the same state of the head. */
  #addHead(head: HostedHead, all: readonly Match[]): void {
    const { omittedHosts, source } = this;
    this.read.context.addGaps(source.gapsOf(head.partition));
    if (!head.isIndexedFrom(this.request.startMs, source.nowMs)) this.#leaveUnindexed(head);
    if (all.length === 0 && this.needs !== 'postings') return;
    const keys = this.#keys;
    let admitted = all.filter(({ origin }) => this.admits(origin));
    if (keys !== undefined) admitted = admitted.map((match) => this.#narrow(match, keys));
    for (const match of this.#readsSamples ? admitted : []) {
      if (this.#isUnsuitable(match.origin)) this.#leave(match.origin);
      else if (this.#lacksSamples(match)) this.#readEarlierPart(match.origin);
    }
    const matches =
      omittedHosts.size === 0 ? admitted : admitted.filter(({ origin }) => !omittedHosts.has(origin.hostId));
    const readsImported =
      this.needs === 'samples' && matches.some(({ origin }) => origin.kind === 'imported');
    const snapshot = readsImported ? source.snapshotOf(head) : undefined;
    this.heads.push({ head, floorMs: head.floorMs, matches, snapshot });
  }

  /** Also leaves a range that may have expired, because the head neither filters it nor reports the gap. */
  #leaveUnindexed(head: HostedHead): void {
    const { startMs, rollups, matchers } = this.request;
    // The head has no rollups.
    const ignoresExpiry = this.request.ignoresExpiry === true && rollups === undefined;
    const reportHostIds = possibleHostsOf(matchers).reported;
    const reporting = reportHostIds && new Set(reportHostIds);
    for (const origin of head.origins) {
      const mayHaveExpired = this.#readsSamples && !ignoresExpiry && this.#mayHaveExpired(origin, startMs);
      if (startMs >= origin.indexedFromMs && !mayHaveExpired) continue;
      const mayMatch = origin.kind === 'imported' || (reporting?.has(origin.hostId) ?? true);
      if (mayMatch && this.admits(origin)) this.#leave(origin);
    }
  }

  #isUnsuitable(origin: HostOrigin): boolean {
    const { exactRange, needsStoredKeys = false, ignoresExpiry = false, startMs } = this.request;
    if (origin.future?.overlaps(this.request)) return true;
    if ((exactRange !== undefined || needsStoredKeys || this.#followsBlocks) && !origin.isVerbatim)
      return true;
    return ignoresExpiry && this.#mayHaveExpired(origin, startMs);
  }

  #mayHaveExpired(origin: HostOrigin, fromMs: number): boolean {
    return origin.expiredUntilMs(fromMs, this.source.nowMs) > -Infinity;
  }

  /** The blocks have their own index and need no cache. The merge joins their series by the stored keys. */
  get #followsBlocks(): boolean {
    return this.slice.skipsBlocks !== undefined;
  }

  get #readsSamples(): boolean {
    return this.needs === 'samples';
  }

  #lacksSamples({ origin, ids }: Match): boolean {
    const { startMs, endMs } = this.request;
    const { head } = origin;
    const coveredFromMs = head.coveredFromMs(origin);
    if (startMs >= coveredFromMs) return false;
    const untilMs = Math.min(endMs, coveredFromMs - 1);
    return ids.some((id) => head.mayHaveSamples(id, startMs, untilMs));
  }

  #readEarlierPart(origin: HostOrigin): void {
    const { startMs, endMs } = this.request;
    const { hostId, kind, completeFromMs, head } = origin;
    const isCacheable = kind === 'imported' && completeFromMs <= head.floorMs && head.floorMs < Infinity;
    const isLeft = this.omittedHosts.has(hostId) || this.splitHosts.has(hostId);
    if (!isCacheable || isLeft || this.#followsBlocks || scanSkipsPages(this.request))
      return this.#leave(origin);
    const span = { startMs, endMs: Math.min(endMs, head.floorMs - 1) };
    const pages = this.source.head.pages.get(origin, span, this.source.nowMs);
    if (pages !== undefined) {
      this.cachedParts.set(origin, { span, pages });
      return;
    }
    this.#misses.set(origin, span);
    this.#leave(origin);
  }

  /** Leaves the origin's host to later sources: its time before the floor if possible, and otherwise all. */
  #leave(origin: HostOrigin): void {
    const { hostId, head } = origin;
    const indexFromMs = this.#followsBlocks ? Infinity : this.request.startMs;
    this.source.head.loader.request(origin, indexFromMs, this.source.nowMs);
    if (!this.omittedHosts.has(hostId) && this.#servesEnd(origin)) this.splitHosts.set(hostId, head.floorMs);
    else this.#omit(hostId);
  }

  #omit(hostId: string): void {
    this.omittedHosts.add(hostId);
    this.splitHosts.delete(hostId);
  }

  /** The merge joins the two parts by their keys, so the head must have the keys as they are stored. */
  #servesEnd(origin: HostOrigin): boolean {
    if (origin.future?.overlaps(this.request)) return false;
    const { floorMs } = origin.head;
    const isInRange = this.request.startMs < floorMs && floorMs <= this.request.endMs;
    const isComplete = origin.completeFromMs <= floorMs && !this.#mayHaveExpired(origin, floorMs);
    return this.#readsSamples && isInRange && isComplete && origin.isVerbatim;
  }
}

/** Such a scan decodes fewer samples than a read of the page cache would. */
function scanSkipsPages({ steps, rollups }: SeriesRequest): boolean {
  return (
    (rollups?.ranges !== undefined && supportOf(rollups.use).exact.includes('imported')) ||
    (steps !== undefined && steps.everyMs - steps.widthMs > 3 * WINDOW_MS)
  );
}
