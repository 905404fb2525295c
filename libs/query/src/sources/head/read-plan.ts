/** Divides the read of one selector between the head and scans. Each host is read from only one of them. */
import { HostScope } from '@ringwatch/access';
import type { Matcher, SelectRequest } from '@ringwatch/promql';
import { WINDOW_MS, type TimeSpan } from '@ringwatch/series-index';
import { supportOf, type RollupRequest } from '../../model/rollup-request.ts';
import { compareCodeUnits, mergeOrdered } from '../../model/scan-order.ts';
import { hostsOfSelector, intersectionOf, reportHostsOf, type HostIds } from '../../model/selector-hosts.ts';
import type { ScanTarget } from '../../port/scan-batch.ts';
import type { QueryContext } from '../query-context.ts';
import type { HeadSession } from './head-session.ts';
import type { HostedHead, HostOrigin } from './host-origin.ts';
import type { HostPages } from './host-pages.ts';
import { CACHED_HOSTS_PER_SELECTOR } from './page-cache.ts';
import type { Match, Selection } from './selections.ts';

const UPDATES_MAX = 4;

export type Sources = 'all' | 'reports' | 'samples';

export interface PlanRequest extends TimeSpan, Pick<SelectRequest, 'steps'> {
  readonly matchers: readonly Matcher[];
  /** The host id patterns that the caller may read. Undefined: all hosts. */
  readonly scope: readonly string[] | undefined;
  readonly hostIds?: HostIds;
  readonly sources: Sources;
  /** `up` needs the reports of the matching hosts. `postings` is a listing that uses no {@link Match}. */
  readonly needs: 'samples' | 'up' | 'labels' | 'postings';
  /** The origins whose samples the head may serve. See {@link HostOrigin.isVerbatim}. Default: all. */
  readonly fromHead?: 'verbatim' | 'none';
  /** As in `ColumnScan`. */
  readonly countsSeries?: boolean;
  readonly ignoresExpiry?: boolean;
  /** With it, scanned series may have rollups, which the caller must use. */
  readonly rollups?: RollupRequest | undefined;
}

/** The matches in one head, and its floor when the plan was made. */
export interface PlannedMatches {
  readonly head: HostedHead;
  readonly floorMs: number;
  readonly matches: readonly Match[];
}

/** The part of a request that precedes the head, and the pages that have it. */
export interface CachedPart {
  readonly span: TimeSpan;
  readonly pages: HostPages;
}

export class ReadPlan {
  /** In the order of the partitions. */
  readonly heads: PlannedMatches[] = [];
  /** Undefined if the query has no head. */
  readonly selection: Selection | undefined;
  /** The hosts that must be scanned although their partition has a head. */
  readonly scannedHosts = new Set<string>();
  readonly cachedParts = new Map<HostOrigin, CachedPart>();
  /** The origins that are scanned because the page cache lacks a span. */
  readonly #misses = new Map<HostOrigin, TimeSpan>();
  readonly #scannedPartitions: number[] = [];
  readonly #hostIds: HostIds;
  readonly #hosts: ReadonlySet<string> | undefined;
  readonly #scope: HostScope | undefined;

  private constructor(
    private readonly context: QueryContext,
    readonly request: PlanRequest,
  ) {
    this.selection = context.head?.head.selections.of(request.matchers);
    this.#hostIds = intersectionOf(this.#possibleHosts(), request.hostIds);
    this.#hosts = this.#hostIds && new Set(this.#hostIds);
    this.#scope = request.scope && new HostScope(request.scope);
  }

  static async of(context: QueryContext, request: PlanRequest): Promise<ReadPlan> {
    const plan = await ReadPlan.#make(context, request);
    if (plan.#misses.size === 0 || plan.scannedHosts.size > CACHED_HOSTS_PER_SELECTOR) return plan;
    const { head, nowMs } = context.head as HeadSession;
    const loads = [...plan.#misses].flatMap(
      ([origin, span]) => head.pages.request(origin, span, context, nowMs) ?? [],
    );
    if (loads.length === 0) return plan;
    await Promise.all(loads);
    context.signal.throwIfAborted();
    return ReadPlan.#make(context, request);
  }

  static async #make(context: QueryContext, request: PlanRequest): Promise<ReadPlan> {
    const plan = new ReadPlan(context, request);
    const session = request.fromHead === 'none' ? undefined : context.head;
    const partitions = context.partitionsOf(plan.#hostIds);
    await session?.pass(partitions);
    for (const partition of partitions) {
      let head = session?.headOf(partition);
      let matches = head && plan.#currentMatches(head);
      // A head that gains series during the pauses of every update is scanned instead.
      for (let attempt = 0; head !== undefined && matches === undefined && attempt < UPDATES_MAX; attempt++) {
        const pause = context.run((plan.selection as Selection).update(head));
        if (pause !== undefined) await pause;
        head = session?.headOf(partition);
        matches = head && plan.#currentMatches(head);
      }
      if (head === undefined || matches === undefined) plan.#scannedPartitions.push(partition);
      else plan.#addHead(session as HeadSession, head, matches);
    }
    return plan;
  }

  /** The scans that complete the result: none, one or two. */
  get targets(): ScanTarget[] {
    const targets: ScanTarget[] = [];
    const partitions = this.#scannedPartitions;
    if (partitions.length > 0) targets.push({ partitions, hostIds: this.#hostIds });
    if (this.scannedHosts.size > 0) targets.push({ hostIds: [...this.scannedHosts] });
    return targets;
  }

  /** Runs the scans, and merges their hosts. */
  scan<T extends { readonly host: { readonly hostId: string } }>(
    open: (target: ScanTarget) => AsyncGenerator<T>,
  ): AsyncIterable<T> | Iterable<T> {
    const [first, second] = this.targets.map(open);
    if (first === undefined || second === undefined) return first ?? [];
    return mergeOrdered(first, second, (a, b) => this.compareHosts(a.host.hostId, b.host.hostId));
  }

  compareHosts(a: string, b: string): number {
    return this.context.partitionOf(a) - this.context.partitionOf(b) || compareCodeUnits(a, b);
  }

  /** Whether the request may read the origin. */
  admits({ isRemoved, hostId, target }: HostOrigin): boolean {
    if (isRemoved || this.request.sources === (target === undefined ? 'reports' : 'samples')) return false;
    return this.#hosts?.has(hostId) !== false && this.#scope?.has(hostId) !== false;
  }

  #possibleHosts(): HostIds {
    const { matchers, sources } = this.request;
    const { selection } = this;
    if (sources === 'reports') return selection ? selection.reportHostIds : reportHostsOf(matchers);
    return selection ? selection.hostIds : hostsOfSelector(matchers);
  }

  #currentMatches(head: HostedHead): readonly Match[] | undefined {
    return this.request.needs === 'postings' ? [] : this.selection?.current(head);
  }

  /** Synchronous, so that the matches and the coverage describe the same state of the head. */
  #addHead(session: HeadSession, head: HostedHead, all: readonly Match[]): void {
    const { scannedHosts } = this;
    this.context.addGaps(session.gapsOf(head.partition));
    if (!head.isIndexedFrom(this.request.startMs, session.nowMs)) this.#scanUnindexed(session, head);
    if (all.length === 0 && this.request.needs !== 'postings') return;
    const admitted = all.filter(({ origin }) => this.admits(origin));
    for (const match of admitted) {
      if (this.#isUnsuitable(match.origin, session.nowMs)) this.#scanOrigin(session, match.origin);
      else if (this.#lacksSamples(match)) this.#readEarlierPart(session, match.origin);
    }
    const matches =
      scannedHosts.size === 0 ? admitted : admitted.filter(({ origin }) => !scannedHosts.has(origin.hostId));
    this.heads.push({ head, floorMs: head.floorMs, matches });
  }

  /** A scan also serves a range that may have expired, because it filters the samples and reports the gap. */
  #scanUnindexed(session: HeadSession, head: HostedHead): void {
    const { startMs, rollups } = this.request;
    // Only a scan reads rollups.
    const ignoresExpiry = this.request.ignoresExpiry === true && rollups === undefined;
    const reportHostIds = this.selection?.reportHostIds;
    const reporting = reportHostIds && new Set(reportHostIds);
    for (const origin of head.origins) {
      const mayHaveExpired =
        this.#readsSamples && !ignoresExpiry && origin.expiredUntilMs(startMs, session.nowMs) > -Infinity;
      if (startMs >= origin.indexedFromMs && !mayHaveExpired) continue;
      const mayMatch = origin.target === undefined || reporting?.has(origin.hostId) !== false;
      if (mayMatch && this.admits(origin)) this.#scanOrigin(session, origin);
    }
  }

  #isUnsuitable(origin: HostOrigin, nowMs: number): boolean {
    const { fromHead, ignoresExpiry = false, startMs } = this.request;
    if (fromHead === 'verbatim' && !origin.isVerbatim) return true;
    return ignoresExpiry && origin.expiredUntilMs(startMs, nowMs) > -Infinity;
  }

  get #readsSamples(): boolean {
    return this.request.needs === 'samples' || this.request.needs === 'up';
  }

  #lacksSamples({ origin, ids }: Match): boolean {
    const { startMs, endMs, needs } = this.request;
    const { head } = origin;
    const coveredFromMs = head.coveredFromMs(origin);
    if (startMs >= coveredFromMs || !this.#readsSamples) return false;
    const untilMs = Math.min(endMs, coveredFromMs - 1);
    const needed = needs === 'up' ? [origin.upId] : ids;
    return needed.some((id) => head.mayHaveSamples(id, startMs, untilMs));
  }

  #readEarlierPart(session: HeadSession, origin: HostOrigin): void {
    const { startMs, endMs } = this.request;
    const { floorMs } = origin.head;
    const isCacheable = origin.target === undefined && origin.completeFromMs <= floorMs && floorMs < Infinity;
    if (!isCacheable || scanSkipsPages(this.request) || this.scannedHosts.has(origin.hostId))
      return this.#scanOrigin(session, origin);
    const span = { startMs, endMs: Math.min(endMs, floorMs - 1) };
    const pages = session.head.pages.get(origin, span, session.nowMs);
    if (pages !== undefined) {
      this.cachedParts.set(origin, { span, pages });
      return;
    }
    this.#misses.set(origin, span);
    this.#scanOrigin(session, origin);
  }

  #scanOrigin({ head, nowMs }: HeadSession, origin: HostOrigin): void {
    this.scannedHosts.add(origin.hostId);
    head.loader.request(origin, this.request.startMs, nowMs);
  }
}

/** Such a scan decodes fewer samples than a read of the page cache would. */
function scanSkipsPages({ steps, rollups }: PlanRequest): boolean {
  return (
    (rollups?.ranges !== undefined && supportOf(rollups.use).exact.includes('imported')) ||
    (steps !== undefined && steps.everyMs - steps.widthMs > 3 * WINDOW_MS)
  );
}
