/**
 * Where the reports of a partition go: a target for each place that its routes name, which is a storage
 * cluster's raw reports or its packed history; and a flusher for each that this replica writes: its own
 * target always, shared ones while it leads.
 *
 * 1. A place gets the reports of its own hosts, and every deletion. The log may forget what all have.
 * 2. A cluster that is behind does not keep from the log's end what others have: see `Carrier`.
 * 3. The waiting reports of all clusters share the log; beyond that those are refused that belong to a
 *    cluster which has more than an even part.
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
import { PlaceBytes } from './tier-bytes.ts';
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
  /** The target of another place; absent where there is none. */
  readonly others?: ((place: string) => StorageTarget) | undefined;
  readonly retained: RetainedLog;
  readonly refused: RefusedReports;
  /** The time by which stored reports expire, Unix milliseconds. */
  readonly nowMs: () => number;
  readonly onWritten: (target: StorageTarget, reports: readonly Report[]) => void;
}

/** What shared targets need of the leader. */
export interface TargetLeader {
  propose(kind: 'watermark', body: Watermark): Promise<number>;
  carry: CarrierOptions['log'];
}

/** Names of the storage clusters that have reports of a host. */
export interface HostPlaces {
  /** Where its new ones go, and who that is, as far as is known. */
  readonly cluster: string;
  readonly identity: StoreIdentity | undefined;
  /** Where they went, as far as something may be left. */
  readonly before: readonly string[];
  /**
   * All of them have what the log has up to `index`, none has more than up to `appliedIndex`, and nothing
   * more will come to those of before. Undefined while they are behind the last change of routes.
   */
  readonly settled: (LogPosition & { readonly appliedIndex: number }) | undefined;
  /** Significant digits that its new values are rounded to; undefined: they are not. */
  readonly digits: number | undefined;
}

/** From this part of the log's share on that waits for targets they hurry: senders are slowed down soon. */
const URGENT_PART = 0.4;
/** Reports are dated ahead by less. */
const AHEAD_MS_MAX = 3_600_000;
/** A cluster is in the way when it keeps this part of the log that others have already. */
const HELD_PART = 0.25;

export class Targets {
  /** What the partition may keep of the log. */
  shareBytes = Number.POSITIVE_INFINITY;
  readonly #options: TargetsOptions;
  readonly #targets = new Map<string, StorageTarget>();
  readonly #flushers = new Map<string, Flusher>();
  readonly #carriers = new Map<string, Carrier>();
  readonly #bytes: PlaceBytes;
  #leader: TargetLeader | undefined;
  /** Resolves when the flushers before have ended. */
  #ended: Promise<unknown> = Promise.resolve();
  /** The next flushers have to know. */
  #hasLostEnd = false;

  constructor(options: TargetsOptions) {
    this.#options = options;
    this.#bytes = new PlaceBytes(options.state, options.retained.ledger);
    this.#targets.set(MAIN_CLUSTER, options.main);
    this.#flushers.set(MAIN_CLUSTER, this.#newFlusher(MAIN_CLUSTER));
  }

  get isShared(): boolean {
    return this.#options.main.scope === 'shared';
  }

  get main(): Flusher {
    return this.#flushers.get(MAIN_CLUSTER) as Flusher;
  }

  /** Undefined where this replica does not write. */
  flusherOf(place: string): Flusher | undefined {
    return this.#flushers.get(place);
  }

  /** The targets that this replica writes and whose position in the log is known. */
  get written(): WrittenPlace[] {
    const begun = [...this.#flushers].filter(([, { mark }]) => mark !== undefined);
    return begun.map(([place, flusher]) => writtenPlace(this.#targetOf(place), flusher));
  }

  /** Clusters that do not take their reports, with a flusher that says why. */
  get failing(): readonly (readonly [cluster: string, flusher: Flusher])[] {
    const { routes } = this.#options.state;
    // One that no host is routed to any more, and that needs nothing, is not missed.
    const failing = [...this.#flushers].filter(
      ([place, { state }]) => state === 'failing' && (routes.isRouted(place) || this.#waitingOf(place) > 0),
    );
    return [...new Map(failing.map(([place, flusher]) => [clusterOf(place), flusher]))];
  }

  /** All have everything up to here, or it was logged again later. */
  get flushed(): number {
    return Math.min(...this.#places.map((place) => this.#reachOf(place, positionOf(this.markOf(place)))));
  }

  /** Bytes of the log that wait for any cluster. */
  get waitingBytes(): number {
    return this.#clusters.reduce((sum, cluster) => sum + this.#waitingOfCluster(cluster), 0);
  }

  /** Up to where the log may be trimmed by age, and by size. */
  get trimMax(): { readonly byAge: number; readonly bySize: number } {
    const marks = this.#places.map((place): Pick<FlushMark, 'flushed' | 'believed' | 'carried'> => {
      const known = this.#flushers.get(place)?.mark;
      // Before it was asked who it is, only what was logged again counts.
      return known ?? { flushed: 0, believed: 0, carried: this.markOf(place)?.carried ?? 0 };
    });
    const least = (of: 'flushed' | 'believed'): number =>
      Math.min(...marks.map((mark) => Math.max(mark[of], mark.carried ?? 0) + 1));
    return { byAge: least('believed'), bySize: least('flushed') };
  }

  /** What the log should know of them: of each that was reached. */
  get watermarks(): readonly Watermark[] {
    if (!this.isShared) return [];
    return Array.from(
      this.#flushers,
      ([place, { mark }]) => mark && { target: this.#idOf(place), ...mark },
    ).filter((mark) => mark !== undefined);
  }

  /** What a target has: as its flusher knows, or the log while none runs here or it does not answer. */
  markOf(place: string): FlushMark | undefined {
    return this.#writerOf(place)?.mark ?? this.#options.state.targets.get(this.#idOf(place));
  }

  /** What a leader knew of a shared one is of no use once another one writes to it. */
  #writerOf(place: string): Flusher | undefined {
    return this.isShared && this.#leader === undefined ? undefined : this.#flushers.get(place);
  }

  /**
   * Where the history of a host may be, the one that had it first at the front.
   * @param sinceIndex the log has no report of it before.
   */
  historiesOf(hostId: string, sinceIndex = 0): readonly History[] {
    const { state, nowMs } = this.#options;
    const isOver = (place: string, { since, sinceMs }: RoutePeriod): boolean =>
      since <= sinceIndex || sinceMs + this.#targetOf(place).retentionMs(hostId) + AHEAD_MS_MAX < nowMs();
    const places = this.#isAlone ? [MAIN_CLUSTER] : state.routes.historiesOf(hostId, isOver);
    return places.map((place) => ({ target: this.#targetOf(place), mark: () => this.markOf(place) }));
  }

  /** Where all is that the log ever had of a host, if one place has it. */
  placeOf(hostId: string): History | undefined {
    const { sinceIndex = Infinity } = this.#options.state.hosts.get(hostId) ?? {};
    const [history, other] = this.historiesOf(hostId, sinceIndex);
    return other === undefined ? history : undefined;
  }

  /** Where the reports of a host are. */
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

  /** How full the log is of what waits for a cluster: from 1 on it has more than its share. */
  fillOf(cluster: string): number {
    if (this.#isAlone) return this.#waitingOf(cluster) / this.shareBytes;
    const even = this.#waitingOfCluster(cluster) * this.#clusters.length;
    return Math.min(even, this.waitingBytes) / this.shareBytes;
  }

  /** Takes in an applied entry. */
  applied(applied: AppliedEntry): void {
    const { kind } = applied.entry;
    if (this.isShared) this.#bytes.count(applied);
    if (kind === 'trim') this.#bytes.dropBefore(this.#options.state.firstIndex);
    if (kind === 'trim' || kind === 'settings') this.#follow();
    for (const flusher of this.#flushers.values()) flusher.applied();
  }

  /** Of a target of this replica's own: begins `after` a replica before it has ended. */
  start(after?: Promise<void>): void {
    if (!this.isShared) this.main.start(after);
  }

  /** Shared ones are written from now on. */
  lead(leader: TargetLeader): void {
    this.#leader = leader;
    if (!this.isShared) return;
    this.#flushers.clear();
    this.#carriers.clear();
    for (const place of this.#places) this.#begin(place);
    this.#hasLostEnd = false;
  }

  /** Another replica writes the shared ones; they are flushed for at most `drainMs` before. */
  async resign(drainMs: number): Promise<void> {
    this.#leader = undefined;
    if (this.isShared) await this.#end([...this.#flushers.values()], drainMs);
  }

  /** Flushes a target of this replica's own for at most `drainMs`, and ends. */
  async stop(drainMs: number): Promise<void> {
    if (!this.isShared) await this.main.stop(drainMs);
  }

  /** Members of the group are gone for good, and with them perhaps the end of the log. */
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

  /** Routes have changed, or ended: other places may be in use. */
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

  /** Up to here a place has everything, or finds it later in the log: a report and its copy wait once. */
  #reachOf(place: string, position: number): number {
    return this.#carriers.get(clusterOf(place))?.copiedFrom(place, position) ?? position;
  }

  #waitingOf(place: string): number {
    const position = this.#writerOf(place)?.position ?? positionOf(this.markOf(place));
    return this.#bytes.after(place, this.#reachOf(place, position));
  }

  /** What waits for several of its places waits once. */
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
   * Invariant 2. What others do not have yet they keep themselves. One that is unreachable, and that no host
   * is routed to any more, is not waited for; nor one for which the other place of its cluster has a copy.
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
    // The share is nothing while the log is beyond its limit.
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
          if (this.#leader === undefined) throw new Fault('unavailable', 'another broker leads');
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

/** The log may forget what came up to here, as far as this target needs it. */
function positionOf(mark: FlushMark | undefined): number {
  return Math.max(mark?.flushed ?? 0, mark?.carried ?? 0);
}
