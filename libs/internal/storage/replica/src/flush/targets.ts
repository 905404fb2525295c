/**
 * Routes the reports of a partition to its storage targets. There is one target per storage tier
 * (raw reports or packed history) of a storage cluster. This replica runs a flusher for its local target at
 * all times, and for shared targets while it leads.
 *
 * 1. A tier receives the reports of its own hosts and every deletion. The log may trim what all tiers have.
 * 2. A lagging cluster does not block the trimming of reports that the others have. See `Carrier`.
 * 3. The unflushed reports of all clusters share the log's capacity. When it is exhausted, reports are
 * refused for the clusters that use more than an equal share.
 */
import { Fault, TimeSlices } from '@ringwatch/kernel';
import {
  clusterOf,
  MAIN_CLUSTER,
  targetOf,
  type AppliedEntry,
  type RoutePeriod,
  type Watermark,
} from '@ringwatch/partition';
import { maskTarget } from '../deletion/masked-target.ts';
import { Carrier, NEVER_REACHED, type OwnReports } from './carry.ts';
import { TargetFlusher } from './flusher.ts';
import type { HostStorage } from './host-storage.ts';
import { TierBytes } from './tier-bytes.ts';
import { receivesHosts, sharesKeys } from './tier-use.ts';
import { appliedIndexOf, logNameOf, type FlushMark } from '../ports.ts';
import type { TargetLeader, TargetsOptions } from './targets-options.ts';
import { writtenTier, type WrittenTier } from './summary-maker.ts';
import type { History, Target, HistoryTarget, Watermarks } from '../target.ts';
import { localMarkStore, sharedMarkStore, type MarkStore } from './mark-store.ts';

/** Writes become urgent when this fraction of the log share is unflushed, because backpressure is near. */
const URGENT_PART = 0.4;
/** An upper bound on how far in the future a report can be dated. */
const AHEAD_MS_MAX = 3_600_000;
/** A cluster blocks trimming when it pins this fraction of the log that other clusters have flushed. */
const HELD_PART = 0.25;

export class Targets {
  /** The partition's share of the log capacity, in bytes. */
  shareBytes = Number.POSITIVE_INFINITY;
  #options: TargetsOptions;
  readonly #targets = new Map<string, Target>();
  readonly #masked = new Map<string, HistoryTarget>();
  readonly #flushers = new Map<string, TargetFlusher>();
  readonly #carriers = new Map<string, Carrier>();
  #bytes: TierBytes;
  #leader: TargetLeader | undefined;
  /** Resolves when the previous flushers have stopped. */
  #ended: Promise<unknown> = Promise.resolve();
  /** Remembers a lost log tail for flushers that are created later. */
  #hasLostEnd = false;

  constructor(options: TargetsOptions) {
    this.#options = options;
    this.#bytes = new TierBytes(options.state, options.retained.ledger);
    this.#targets.set(MAIN_CLUSTER, options.main);
    this.#flushers.set(MAIN_CLUSTER, this.#newFlusher(MAIN_CLUSTER));
  }

  get histories(): readonly History[] {
    return this.#tiers.map((tier) => this.#historyOf(tier));
  }

  /** The index up to which all targets have applied the steps of series deletions. */
  get deletedIndex(): number {
    return Math.min(...this.#tiers.map((tier) => appliedIndexOf(this.markOf(tier))));
  }

  get isShared(): boolean {
    return this.#options.main.scope === 'shared';
  }

  get main(): TargetFlusher {
    return this.#flushers.get(MAIN_CLUSTER) as TargetFlusher;
  }

  /** Returns undefined for a tier that this replica does not write. */
  flusherOf(tier: string): TargetFlusher | undefined {
    return this.#flushers.get(tier);
  }

  /** The targets that this replica writes and whose position in the log is known. */
  get written(): WrittenTier[] {
    const begun = [...this.#flushers].filter(([, { mark }]) => mark !== undefined);
    return begun.map(([tier, flusher]) => writtenTier(this.targetOf(tier), flusher));
  }

  /** The clusters whose writes are failing, each with the flusher that has the error. */
  get failing(): readonly (readonly [cluster: string, flusher: TargetFlusher])[] {
    const { routes } = this.#options.state;
    // Ignore a tier that has no routes and no unflushed reports.
    const failing = [...this.#flushers].filter(
      ([tier, { state }]) => state === 'failing' && (routes.isRouted(tier) || this.#waitingOf(tier) > 0),
    );
    return [...new Map(failing.map(([tier, flusher]) => [clusterOf(tier), flusher]))];
  }

  /** Up to this index, every report is flushed or has a later copy in the log. */
  get flushed(): number {
    return Math.min(...this.#tiers.map((tier) => this.#reachOf(tier, positionOf(this.markOf(tier)))));
  }

  /** The unflushed log bytes of all clusters. */
  get waitingBytes(): number {
    return this.#clusters.reduce((sum, cluster) => sum + this.#waitingOfCluster(cluster), 0);
  }

  /** The limits for trimming the log by age and by size. */
  get trimMax(): { readonly byAge: number; readonly bySize: number } {
    const marks = this.#tiers.map((tier): Pick<FlushMark, 'flushed' | 'believed' | 'carried'> => {
      const known = this.#flushers.get(tier)?.mark;
      // Until the target's identity has been checked, only carried entries may be trimmed.
      return known ?? { flushed: 0, believed: 0, carried: this.markOf(tier)?.carried ?? 0 };
    });
    const least = (of: 'flushed' | 'believed'): number =>
      Math.min(...marks.map((mark) => Math.max(mark[of], mark.carried ?? 0) + 1));
    return { byAge: least('believed'), bySize: least('flushed') };
  }

  /** The watermarks to record in the log, one per shared target that has been reached. */
  get watermarks(): readonly Watermark[] {
    if (!this.isShared) return [];
    return Array.from(
      this.#flushers,
      ([tier, { mark }]) => mark && { target: this.#idOf(tier), ...mark },
    ).filter((mark) => mark !== undefined);
  }

  /** Returns a target's progress from its flusher, or from the log if no flusher here knows it. */
  markOf(tier: string): FlushMark | undefined {
    return this.#writerOf(tier)?.mark ?? this.#options.state.targets.get(this.#idOf(tier));
  }

  /** A former leader's flusher is out of date once another replica writes the shared target. */
  #writerOf(tier: string): TargetFlusher | undefined {
    return this.isShared && this.#leader === undefined ? undefined : this.#flushers.get(tier);
  }

  /**
   * Returns the targets that may hold a host's history, oldest route first.
   * @param sinceIndex the host has no reports in the log before this index.
   */
  historiesOf(hostId: string, sinceIndex = 0): readonly History[] {
    const { state, nowMs } = this.#options;
    const isOver = (tier: string, { since, sinceMs }: RoutePeriod): boolean =>
      since <= sinceIndex || sinceMs + this.targetOf(tier).retentionMs(hostId) + AHEAD_MS_MAX < nowMs();
    const tiers = this.#isAlone ? [MAIN_CLUSTER] : state.routes.historiesOf(hostId, isOver);
    const createdAt = tiers.length > 1 ? state.hosts.get(hostId)?.sinceIndex : undefined;
    return tiers.map((tier) => {
      const history = this.#historyOf(tier);
      const end = createdAt === undefined ? undefined : state.routes.endOf(hostId, tier);
      if (end === undefined || end.since > (createdAt as number)) return history;
      return { ...history, inheritedUntil: end.sinceMs / 1_000 };
    });
  }

  /** The target is masked while it has series deletions to apply. */
  #historyOf(tier: string): History {
    const { clock, state } = this.#options;
    const { seriesDeletions } = state;
    const mark = (): FlushMark | undefined => this.markOf(tier);
    if (seriesDeletions.lastIndex === 0 || !seriesDeletions.isPending(appliedIndexOf(mark())))
      return { target: this.targetOf(tier), mark };
    const mask = this.#options.maskTarget ?? maskTarget;
    const target =
      this.#masked.get(tier) ??
      mask(this.targetOf(tier), {
        pending: (hostId) => seriesDeletions.pendingTombstones(appliedIndexOf(mark()), hostId),
        pauses: () => {
          const slices = new TimeSlices(clock, () => true);
          return () => slices.pause();
        },
      });
    this.#masked.set(tier, target);
    return { target, mark };
  }

  /** Returns the target that holds a host's entire history, or undefined if it is split. */
  soleHistoryOf(hostId: string): History | undefined {
    const { sinceIndex = Infinity } = this.#options.state.hosts.get(hostId) ?? {};
    const [history, other] = this.historiesOf(hostId, sinceIndex);
    return other === undefined ? history : undefined;
  }

  /** Returns the storage clusters that hold a host's reports. */
  storageOf(hostId: string): HostStorage {
    const { routes, appliedIndex, seriesDeletions } = this.#options.state;
    const cluster = this.isShared ? routes.clusterAt(hostId, Infinity) : MAIN_CLUSTER;
    const before = (this.isShared ? routes.clustersOf(hostId) : []).filter((one) => one !== cluster);
    const tiers = this.#tiers.filter((tier) => [cluster, ...before].includes(clusterOf(tier)));
    const index = Math.min(...tiers.map((tier) => this.markOf(tier)?.flushed ?? 0));
    const { ends = 0, identity: known } = this.markOf(cluster) ?? NEVER_REACHED;
    const identity = known.server === NEVER_REACHED.identity.server ? undefined : known;
    const log = logNameOf(this.#options.logId, ends);
    const isSettled = index >= routes.since && seriesDeletions.pendingTombstones(index, hostId).length === 0;
    const settled = isSettled ? { log, index, appliedIndex } : undefined;
    return { cluster, identity, before, settled, digits: routes.digitsAt(hostId, Infinity) };
  }

  /** True if the host's current route has a target for samples. */
  storesSamples(hostId: string): boolean {
    const tiers = this.isShared ? this.#options.state.routes.tiersAt(hostId, Infinity) : [MAIN_CLUSTER];
    return tiers.some((tier) => this.targetOf(tier).samples !== undefined);
  }

  /** Returns a cluster's backlog as a fraction of its log share. Above 1, it exceeds the share. */
  fillOf(cluster: string): number {
    if (this.#isAlone) return this.#waitingOf(cluster) / this.shareBytes;
    const even = this.#waitingOfCluster(cluster) * this.#clusters.length;
    return Math.min(even, this.waitingBytes) / this.shareBytes;
  }

  /** Processes an applied entry. */
  applied(applied: AppliedEntry): void {
    const { kind } = applied.entry;
    if (this.isShared) this.#bytes.count(applied);
    if (kind === 'trim') this.#bytes.dropBefore(this.#options.state.firstIndex);
    if (kind === 'trim' || kind === 'settings' || kind === 'detach') this.#follow();
    for (const flusher of this.#flushers.values()) flusher.applied();
  }

  /** Starts the flusher of a local target, once the previous replica has stopped (`after`). */
  start(after?: Promise<void>): void {
    if (!this.isShared) this.main.start(after);
  }

  /** Starts flushing the shared targets. */
  lead(leader: TargetLeader): void {
    this.#leader = leader;
    if (!this.isShared) return;
    this.#flushers.clear();
    this.#carriers.clear();
    for (const tier of this.#tiers) this.#begin(tier);
    this.#hasLostEnd = false;
  }

  /** Drains the shared targets for at most `drainMs`, then leaves them to the next leader. */
  async resign(drainMs: number): Promise<void> {
    this.#leader = undefined;
    if (this.isShared) await this.#end([...this.#flushers.values()], drainMs);
  }

  /** Drains a local target for at most `drainMs`, then stops. */
  async stop(drainMs: number): Promise<void> {
    if (!this.isShared) await this.main.stop(drainMs);
  }

  /** Call when group members were lost permanently, and possibly the tail of the log with them. */
  lostEnd(): void {
    this.#hasLostEnd = this.#leader === undefined;
    for (const flusher of this.#flushers.values()) flusher.lostEnd();
  }

  /**
   * Replaces the local target by shared targets, and resolves after its last write.
   * @param mirror has written the shared targets so far.
   */
  protected async replaceLocal(others: (tier: string) => Target, mirror: Targets | undefined): Promise<void> {
    const localEnded = this.main.stop(0);
    if (mirror !== undefined) {
      this.#ended = mirror.resign(0);
      this.#bytes = mirror.#bytes;
      this.#hasLostEnd = mirror.#hasLostEnd;
    }
    this.#options = { ...this.#options, main: others(MAIN_CLUSTER), others };
    this.#masked.clear();
    this.#targets.clear();
    this.#targets.set(MAIN_CLUSTER, this.#options.main);
    this.#flushers.set(MAIN_CLUSTER, this.#newFlusher(MAIN_CLUSTER));
    if (this.#leader !== undefined) this.lead(this.#leader);
    await localEnded;
  }

  get #clusters(): readonly string[] {
    return this.isShared ? this.#options.state.routes.clusters : [MAIN_CLUSTER];
  }

  get #tiers(): readonly string[] {
    return this.isShared ? this.#options.state.routes.tiers : [MAIN_CLUSTER];
  }

  get #isAlone(): boolean {
    return this.#tiers.length === 1;
  }

  #idOf(tier: string): string {
    return targetOf(tier, this.#options.main.id);
  }

  targetOf(tier: string): Target {
    const { others, main } = this.#options;
    const target = this.#targets.get(tier) ?? others?.(tier) ?? main;
    this.#targets.set(tier, target);
    return target;
  }

  /** Starts and stops flushers to match the tiers in use, after routes changed, expired or were detached. */
  #follow(): void {
    if (this.#leader === undefined || !this.isShared) return;
    const tiers = this.#tiers;
    for (const tier of tiers) if (!this.#flushers.has(tier)) this.#begin(tier);
    for (const [tier, flusher] of this.#flushers) {
      if (tiers.includes(tier)) continue;
      this.#flushers.delete(tier);
      this.#carriers.delete(tier);
      this.#bytes.delete(tier);
      void this.#end([flusher], 0);
    }
  }

  #begin(tier: string): void {
    const flusher = this.#newFlusher(tier);
    this.#flushers.set(tier, flusher);
    if (this.#hasLostEnd) flusher.lostEnd();
    flusher.start(this.#ended.then(() => undefined));
  }

  async #end(flushers: readonly TargetFlusher[], drainMs: number): Promise<void> {
    const ended = Promise.all([this.#ended, ...flushers.map((flusher) => flusher.stop(drainMs))]);
    this.#ended = ended;
    await ended;
  }

  /** Extends a tier's position over existing copies, so that a report and its copy count once. */
  #reachOf(tier: string, position: number): number {
    return this.#carriers.get(clusterOf(tier))?.copiedFrom(tier, position) ?? position;
  }

  #waitingOf(tier: string): number {
    const position = this.#writerOf(tier)?.position ?? positionOf(this.markOf(tier));
    return this.#bytes.after(tier, this.#reachOf(tier, position));
  }

  /** A report that waits for several tiers of the cluster counts once. */
  #waitingOfCluster(cluster: string): number {
    return Math.max(...this.#tiersOf(cluster).map((tier) => this.#waitingOf(tier)));
  }

  #tiersOf(cluster: string): readonly string[] {
    return this.#tiers.filter((tier) => clusterOf(tier) === cluster);
  }

  #isFailing(tier: string): boolean {
    return this.#flushers.get(tier)?.state === 'failing';
  }

  /**
   * True if the tier should be carried forward (invariant 2). Entries that other clusters have not flushed do
   * not count against it. A failing tier is always carried if it has no routes, or if the other tier of its
   * cluster already made a copy.
   */
  #blocksTrimming(tier: string, carrier: Carrier): boolean {
    const { routes } = this.#options.state;
    const own = positionOf(this.markOf(tier));
    const isLeft = own < routes.since && !routes.isRouted(tier);
    if ((isLeft || carrier.copiedFrom(tier, own) > own) && this.#isFailing(tier)) return true;
    let held = 0;
    for (const other of this.#clusters) {
      if (other === clusterOf(tier)) continue;
      const { flushed = 0 } = this.markOf(other) ?? {};
      if (flushed > own) held += this.#bytes.after(other, own) - this.#bytes.after(other, flushed);
    }
    // The share is zero while the log exceeds its limit.
    return held > HELD_PART * Math.max(this.shareBytes, this.#options.retained.ledger.bytes);
  }

  #carrierOf(cluster: string): Carrier {
    const { retained, state } = this.#options;
    const leader = (): TargetLeader => {
      if (this.#leader === undefined) throw new Fault('unavailable', 'another broker leads this partition');
      return this.#leader;
    };
    const carrier =
      this.#carriers.get(cluster) ??
      new Carrier({
        retained,
        state,
        tiersAt: (hostId, index) => state.routes.tiersAt(hostId, index),
        failing: () => this.#tiersOf(cluster).filter((tier) => this.#isFailing(tier)),
        log: async (...copies) => leader().carry(...copies),
        logSamples: async (...copies) => leader().carrySamples(...copies),
      });
    this.#carriers.set(cluster, carrier);
    return carrier;
  }

  #newFlusher(tier: string): TargetFlusher {
    const { main: _, others: __, onWritten, onSamplesWritten, onSeriesDeleted, ...shared } = this.#options;
    const { state } = shared;
    const target = this.targetOf(tier);
    const carrier = this.#carrierOf(clusterOf(tier));
    const own: OwnReports = {
      takes: (hostId, index) => state.routes.tiersAt(hostId, index).includes(tier),
      carry: (mark, remember) => carrier.carry(tier, mark, remember),
      isInTheWay: () => this.#blocksTrimming(tier, carrier),
    };
    return new TargetFlusher({
      ...shared,
      target,
      formerRetentionAt: target.packed && shared.formerRetentionAt,
      own: () => (this.#isAlone ? undefined : own),
      samples: {
        state,
        takes: (hostId, index) => this.#isAlone || state.routes.sampleTierAt(hostId, index) === tier,
        onWritten: (host, firstMs) => onSamplesWritten?.(target, host, firstMs),
      },
      ...this.#markStoreOf(tier),
      reroutedIndex: () => (this.#clusters.length > 1 ? state.routes.since : 0),
      isVacant: () => this.isShared && !receivesHosts(state.routes.periods, tier),
      isUrgent: () => this.waitingBytes > this.shareBytes * URGENT_PART,
      urgentBytes: () => this.shareBytes * URGENT_PART,
      onWritten: (reports) => onWritten(target, reports),
      onSeriesDeleted: (tombstones) => onSeriesDeleted?.(target, tombstones),
    });
  }

  /** Two names for one Redis share a watermark. The idle tier would advance it past the other's writes. */
  #ownsWatermark(tier: string): boolean {
    const current = this.#options.state.routes.periods.slice(-1);
    if (receivesHosts(current, tier)) return true;
    return !this.#tiers.some((other) => receivesHosts(current, other) && sharesKeys(this, tier, other));
  }

  #markStoreOf(tier: string): MarkStore {
    const { state, logId, main } = this.#options;
    if (main.scope === 'local') return localMarkStore(main, logId);
    // The scope of the main target applies to all tiers.
    const target = this.targetOf(tier) as typeof main;
    const id = this.#idOf(tier);
    const watermarks: Watermarks = {
      readWatermark: (log) => target.readWatermark(log),
      keepWatermark: (log, index) => this.#ownsWatermark(tier) && target.keepWatermark(log, index),
    };
    return sharedMarkStore(watermarks, {
      recall: async () => state.targets.get(id),
      remember: async (mark) => {
        await this.#leader?.propose('watermark', { ...mark, target: id });
      },
    });
  }
}

/** The index up to which this target allows the log to be trimmed. */
function positionOf(mark: FlushMark | undefined): number {
  return Math.max(mark?.flushed ?? 0, mark?.carried ?? 0);
}
