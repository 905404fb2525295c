/**
 * Routes the reports of a partition to its storage targets. There is one target per "place": a storage tier
 * (raw reports or packed history) of a storage cluster. This replica runs a flusher for its local target at
 * all times, and for shared targets while it leads.
 *
 * 1. A tier receives the reports of its own hosts and every deletion. The log may trim what all tiers have.
 * 2. A lagging cluster does not block the trimming of reports that the others have. See `Carrier`.
 * 3. The unflushed reports of all clusters share the log's capacity. When it is exhausted, reports are
 * refused for the clusters that use more than an equal share.
 */
import { Fault, type Clock, type Logger, type Random } from '@ringwatch/kernel';
import {
  clusterOf,
  MAIN_CLUSTER,
  targetOf,
  type AppliedEntry,
  type PartitionState,
  type RoutePeriod,
  type StoreIdentity,
  type Watermark,
} from '@ringwatch/partition';
import type { Report } from '@ringwatch/metrics';
import { Carrier, NEVER_REACHED, type CarrierOptions, type OwnReports } from './carry.ts';
import { Flusher } from './flusher.ts';
import { TierBytes } from './tier-bytes.ts';
import { logNameOf, type FlushMark, type History, type LogPosition, type StorageTarget } from '../ports.ts';
import type { RefusedReports } from './refused-reports.ts';
import type { RetainedLog } from '../log/retained-log.ts';
import { writtenPlace, type WrittenPlace } from './summary-maker.ts';

export interface TargetsOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly state: PartitionState;
  readonly logId: string;
  readonly main: StorageTarget;
  /** Returns the target of any other tier. Absent if there are no others. */
  readonly others?: ((place: string) => StorageTarget) | undefined;
  readonly retained: RetainedLog;
  readonly refused: RefusedReports;
  /** The time by which stored reports expire, Unix milliseconds. */
  readonly nowMs: () => number;
  readonly onWritten: (target: StorageTarget, reports: readonly Report[]) => void;
}

/** The leader operations that shared targets need. */
export interface TargetLeader {
  propose(kind: 'watermark', body: Watermark): Promise<number>;
  carry: CarrierOptions['log'];
}

/** The storage clusters that hold a host's reports. */
export interface HostPlaces {
  /** The cluster that receives new reports, and its identity if known. */
  readonly cluster: string;
  readonly identity: StoreIdentity | undefined;
  /** Previous clusters that may still hold reports. */
  readonly before: readonly string[];
  /**
   * All these clusters have the log up to `index`, none has more than `appliedIndex`, and the previous ones
   * will receive nothing further. Undefined until they have caught up with the last route change.
   */
  readonly settled: (LogPosition & { readonly appliedIndex: number }) | undefined;
  /** The significant digits to which new values are rounded. Undefined if they are not rounded. */
  readonly digits: number | undefined;
}

/** Writes become urgent when this fraction of the log share is unflushed, because backpressure is near. */
const URGENT_PART = 0.4;
/** An upper bound on how far in the future a report can be dated. */
const AHEAD_MS_MAX = 3_600_000;
/** A cluster blocks trimming when it pins this fraction of the log that other clusters have flushed. */
const HELD_PART = 0.25;

export class Targets {
  /** The partition's share of the log capacity, in bytes. */
  shareBytes = Number.POSITIVE_INFINITY;
  readonly #options: TargetsOptions;
  readonly #targets = new Map<string, StorageTarget>();
  readonly #flushers = new Map<string, Flusher>();
  readonly #carriers = new Map<string, Carrier>();
  readonly #bytes: TierBytes;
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
    return this.#places.map((place) => ({ target: this.#targetOf(place), mark: () => this.markOf(place) }));
  }

  get isShared(): boolean {
    return this.#options.main.scope === 'shared';
  }

  get main(): Flusher {
    return this.#flushers.get(MAIN_CLUSTER) as Flusher;
  }

  /** Returns undefined for a tier that this replica does not write. */
  flusherOf(place: string): Flusher | undefined {
    return this.#flushers.get(place);
  }

  /** The targets that this replica writes and whose position in the log is known. */
  get written(): WrittenPlace[] {
    const begun = [...this.#flushers].filter(([, { mark }]) => mark !== undefined);
    return begun.map(([place, flusher]) => writtenPlace(this.#targetOf(place), flusher));
  }

  /** The clusters whose writes are failing, each with the flusher that has the error. */
  get failing(): readonly (readonly [cluster: string, flusher: Flusher])[] {
    const { routes } = this.#options.state;
    // Ignore a tier that has no routes and no unflushed reports.
    const failing = [...this.#flushers].filter(
      ([place, { state }]) => state === 'failing' && (routes.isRouted(place) || this.#waitingOf(place) > 0),
    );
    return [...new Map(failing.map(([place, flusher]) => [clusterOf(place), flusher]))];
  }

  /** Up to this index, every report is flushed or has a later copy in the log. */
  get flushed(): number {
    return Math.min(...this.#places.map((place) => this.#reachOf(place, positionOf(this.markOf(place)))));
  }

  /** The unflushed log bytes of all clusters. */
  get waitingBytes(): number {
    return this.#clusters.reduce((sum, cluster) => sum + this.#waitingOfCluster(cluster), 0);
  }

  /** The limits for trimming the log by age and by size. */
  get trimMax(): { readonly byAge: number; readonly bySize: number } {
    const marks = this.#places.map((place): Pick<FlushMark, 'flushed' | 'believed' | 'carried'> => {
      const known = this.#flushers.get(place)?.mark;
      // Until the target's identity has been checked, only carried entries may be trimmed.
      return known ?? { flushed: 0, believed: 0, carried: this.markOf(place)?.carried ?? 0 };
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
      ([place, { mark }]) => mark && { target: this.#idOf(place), ...mark },
    ).filter((mark) => mark !== undefined);
  }

  /** Returns a target's progress from its flusher, or from the log if no flusher here knows it. */
  markOf(place: string): FlushMark | undefined {
    return this.#writerOf(place)?.mark ?? this.#options.state.targets.get(this.#idOf(place));
  }

  /** A former leader's flusher is out of date once another replica writes the shared target. */
  #writerOf(place: string): Flusher | undefined {
    return this.isShared && this.#leader === undefined ? undefined : this.#flushers.get(place);
  }

  /**
   * Returns the targets that may hold a host's history, oldest route first.
   * @param sinceIndex the host has no reports in the log before this index.
   */
  historiesOf(hostId: string, sinceIndex = 0): readonly History[] {
    const { state, nowMs } = this.#options;
    const isOver = (place: string, { since, sinceMs }: RoutePeriod): boolean =>
      since <= sinceIndex || sinceMs + this.#targetOf(place).retentionMs(hostId) + AHEAD_MS_MAX < nowMs();
    const places = this.#isAlone ? [MAIN_CLUSTER] : state.routes.historiesOf(hostId, isOver);
    return places.map((place) => ({ target: this.#targetOf(place), mark: () => this.markOf(place) }));
  }

  /** Returns the target that holds a host's entire history, or undefined if it is split. */
  placeOf(hostId: string): History | undefined {
    const { sinceIndex = Infinity } = this.#options.state.hosts.get(hostId) ?? {};
    const [history, other] = this.historiesOf(hostId, sinceIndex);
    return other === undefined ? history : undefined;
  }

  /** Returns the storage clusters that hold a host's reports. */
  placesOf(hostId: string): HostPlaces {
    const { routes, appliedIndex } = this.#options.state;
    const cluster = this.isShared ? routes.clusterAt(hostId, Infinity) : MAIN_CLUSTER;
    const before = (this.isShared ? routes.clustersOf(hostId) : []).filter((one) => one !== cluster);
    const places = this.#places.filter((place) => [cluster, ...before].includes(clusterOf(place)));
    const index = Math.min(...places.map((place) => this.markOf(place)?.flushed ?? 0));
    const { ends = 0, identity: known } = this.markOf(cluster) ?? NEVER_REACHED;
    const identity = known.server === NEVER_REACHED.identity.server ? undefined : known;
    const log = logNameOf(this.#options.logId, ends);
    const settled = index >= routes.since ? { log, index, appliedIndex } : undefined;
    return { cluster, identity, before, settled, digits: routes.digitsAt(hostId, Infinity) };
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
    if (kind === 'trim' || kind === 'settings') this.#follow();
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
    for (const place of this.#places) this.#begin(place);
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

  get #clusters(): readonly string[] {
    return this.isShared ? this.#options.state.routes.clusters : [MAIN_CLUSTER];
  }

  get #places(): readonly string[] {
    return this.isShared ? this.#options.state.routes.places : [MAIN_CLUSTER];
  }

  get #isAlone(): boolean {
    return this.#places.length === 1;
  }

  #idOf(place: string): string {
    return targetOf(place, this.#options.main.id);
  }

  #targetOf(place: string): StorageTarget {
    const { others, main } = this.#options;
    const target = this.#targets.get(place) ?? others?.(place) ?? main;
    this.#targets.set(place, target);
    return target;
  }

  /** Starts and stops flushers to match the tiers in use, after routes changed or expired. */
  #follow(): void {
    if (this.#leader === undefined || !this.isShared) return;
    const places = this.#places;
    for (const place of places) if (!this.#flushers.has(place)) this.#begin(place);
    for (const [place, flusher] of this.#flushers) {
      if (places.includes(place)) continue;
      this.#flushers.delete(place);
      this.#carriers.delete(place);
      this.#bytes.delete(place);
      void this.#end([flusher], 0);
    }
  }

  #begin(place: string): void {
    const flusher = this.#newFlusher(place);
    this.#flushers.set(place, flusher);
    if (this.#hasLostEnd) flusher.lostEnd();
    flusher.start(this.#ended.then(() => undefined));
  }

  async #end(flushers: readonly Flusher[], drainMs: number): Promise<void> {
    const ended = Promise.all([this.#ended, ...flushers.map((flusher) => flusher.stop(drainMs))]);
    this.#ended = ended;
    await ended;
  }

  /** Extends a tier's position over existing copies, so that a report and its copy count once. */
  #reachOf(place: string, position: number): number {
    return this.#carriers.get(clusterOf(place))?.copiedFrom(place, position) ?? position;
  }

  #waitingOf(place: string): number {
    const position = this.#writerOf(place)?.position ?? positionOf(this.markOf(place));
    return this.#bytes.after(place, this.#reachOf(place, position));
  }

  /** A report that waits for several tiers of the cluster counts once. */
  #waitingOfCluster(cluster: string): number {
    return Math.max(...this.#placesOf(cluster).map((place) => this.#waitingOf(place)));
  }

  #placesOf(cluster: string): readonly string[] {
    return this.#places.filter((place) => clusterOf(place) === cluster);
  }

  #isFailing(place: string): boolean {
    return this.#flushers.get(place)?.state === 'failing';
  }

  /**
   * True if the tier should be carried forward (invariant 2). Entries that other clusters have not flushed do
   * not count against it. A failing tier is always carried if it has no routes, or if the other tier of its
   * cluster already made a copy.
   */
  #isInTheWay(place: string, carrier: Carrier): boolean {
    const { routes } = this.#options.state;
    const own = positionOf(this.markOf(place));
    const isLeft = own < routes.since && !routes.isRouted(place);
    if ((isLeft || carrier.copiedFrom(place, own) > own) && this.#isFailing(place)) return true;
    let held = 0;
    for (const other of this.#clusters) {
      if (other === clusterOf(place)) continue;
      const { flushed = 0 } = this.markOf(other) ?? {};
      if (flushed > own) held += this.#bytes.after(other, own) - this.#bytes.after(other, flushed);
    }
    // The share is zero while the log exceeds its limit.
    return held > HELD_PART * Math.max(this.shareBytes, this.#options.retained.ledger.bytes);
  }

  #carrierOf(cluster: string): Carrier {
    const { retained, state } = this.#options;
    const carrier =
      this.#carriers.get(cluster) ??
      new Carrier({
        retained,
        state,
        placesAt: (hostId, index) => state.routes.placesAt(hostId, index),
        failing: () => this.#placesOf(cluster).filter((place) => this.#isFailing(place)),
        log: async (selections, asOf) => {
          if (this.#leader === undefined)
            throw new Fault('unavailable', 'another broker leads this partition');
          await this.#leader.carry(selections, asOf);
        },
      });
    this.#carriers.set(cluster, carrier);
    return carrier;
  }

  #newFlusher(place: string): Flusher {
    const { main: _, others: __, onWritten, ...shared } = this.#options;
    const { state, logId } = shared;
    const target = this.#targetOf(place);
    const id = this.#idOf(place);
    const { isShared } = this;
    const carrier = this.#carrierOf(clusterOf(place));
    const own: OwnReports = {
      takes: (hostId, index) => state.routes.placesAt(hostId, index).includes(place),
      carry: (mark, remember) => carrier.carry(place, mark, remember),
      isInTheWay: () => this.#isInTheWay(place, carrier),
    };
    return new Flusher({
      ...shared,
      target,
      own: () => (this.#isAlone ? undefined : own),
      recall: async () => (isShared ? state.targets.get(id) : target.recall?.(logId)),
      remember: async (mark) => {
        if (isShared) await this.#leader?.propose('watermark', { ...mark, target: id });
        else target.remember?.(logId, mark);
      },
      isUrgent: () => this.waitingBytes > this.shareBytes * URGENT_PART,
      readWatermark: async (name) => target.readWatermark?.(name),
      keepWatermark: (name, index) => target.keepWatermark?.(name, index) ?? true,
      onWritten: (reports) => onWritten(target, reports),
      onFlushed: (mark) => {
        if (!isShared) target.remember?.(logId, mark);
      },
    });
  }
}

/** The index up to which this target allows the log to be trimmed. */
function positionOf(mark: FlushMark | undefined): number {
  return Math.max(mark?.flushed ?? 0, mark?.carried ?? 0);
}
