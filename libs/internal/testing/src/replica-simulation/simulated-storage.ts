/**
 * The stores of a simulated partition: either one local store per node, or a shared main store and sometimes
 * further storage clusters to which hosts are routed.
 */
import { randomBelow, type Clock, type Random } from '@ringwatch/kernel';
import {
  clusterOf,
  MAIN_CLUSTER,
  type Layout,
  type PartitionSettings,
  type StorageRoute,
} from '@ringwatch/partition';
import type { PartitionReplica, Target } from '@ringwatch/replica';
import type { VirtualTime } from '../raft-simulation/virtual-time.ts';
import type { SampleTruth } from './sample-truth.ts';
import { SimulatedStore } from './simulated-target.ts';
import type { StoreContent, Truth } from './truth.ts';

const NODES = 3;
const LIMITS = { newHostsPerHourMax: 1_000, newSchemasPerHostHourMax: 1_000 };
const OTHER_CLUSTERS = ['second', 'third'];
const LAYOUTS = [undefined, 'raw+packed', 'packed', 'raw'] as const;
const PATTERNS = ['web-1', 'web-2', 'web-3', 'web-*'];
const DIGITS = [undefined, 3, 6] as const;
/** Longer than a run, so that all stored data can be queried. */
const HISTORY_MS = 3_600_000;

/** The context in which one process uses its storage targets. */
export interface TargetLife {
  readonly clock: Clock;
  readonly shareBytes: number;
  readonly isOver: () => boolean;
}

export class SimulatedStorage {
  readonly isLocal: boolean;
  readonly #random: Random;
  /** The main store of each node, indexed from 1. */
  readonly #main: readonly SimulatedStore[];
  readonly #others: ReadonlyMap<string, SimulatedStore>;
  #routes: readonly StorageRoute[] = [];
  /** Undefined if there is no packed tier. */
  #layout: Layout | undefined;
  /** True if routes round values. */
  readonly #isRounding: boolean;
  routeChanges = 0;

  constructor(time: VirtualTime, random: Random) {
    this.#random = random;
    this.isLocal = random.next() < 0.3;
    const main = Array.from({ length: NODES + 1 }, () => new SimulatedStore(time, random));
    this.#main = this.isLocal ? main : main.map(() => main[0] as SimulatedStore);
    const others = this.isLocal || random.next() < 0.4 ? [] : OTHER_CLUSTERS;
    this.#others = new Map(others.map((name) => [name, new SimulatedStore(time, random, name)]));
    if (!this.isLocal) this.#layout = LAYOUTS[randomBelow(random, LAYOUTS.length)];
    this.#isRounding = random.next() < 0.5;
  }

  get all(): readonly SimulatedStore[] {
    return [...new Set([...this.#main, ...this.#others.values()])];
  }

  get hasRoutes(): boolean {
    return this.#others.size > 0 || this.#isRounding;
  }

  get hasOtherClusters(): boolean {
    return this.#others.size > 0;
  }

  get hasPackedHistory(): boolean {
    return this.#layout !== undefined;
  }

  get settings(): PartitionSettings {
    if (!this.hasRoutes && this.#layout === undefined) return LIMITS;
    const layout = this.#layout && { layout: this.#layout };
    return { ...LIMITS, storage: { routes: this.#routes, historyMs: HISTORY_MS, ...layout } };
  }

  /** Returns the store of a storage tier, as seen by `node`. */
  storeOf(tier: string, node: number): SimulatedStore {
    return this.#others.get(clusterOf(tier)) ?? (this.#main[node] as SimulatedStore);
  }

  /** Returns the contents of a storage tier, by host and timestamp. */
  contentOf(tier: string, node: number): StoreContent {
    const { hosts, taken, redis } = this.storeOf(tier, node);
    return tier === clusterOf(tier) ? { hosts: () => hosts, taken } : redis;
  }

  /** Returns a random store that `node` writes to. */
  any(node: number): SimulatedStore {
    return this.storeOf(OTHER_CLUSTERS[randomBelow(this.#random, 4)] ?? MAIN_CLUSTER, node);
  }

  targetOf(tier: string, node: number, { clock, shareBytes, isOver }: TargetLife): Target {
    const store = this.storeOf(tier, node);
    if (tier !== clusterOf(tier)) return store.packedTarget(tier, clock, shareBytes, isOver);
    return store.target(tier, this.isLocal ? 'local' : 'shared', isOver);
  }

  /**
   * Checks the stores against the flush marks of the leader on `node`, and returns the first violation.
   * `hasRoom` means that the log retains everything that a failover can lose.
   */
  compare(
    truth: Truth,
    samples: SampleTruth,
    { state, targets }: PartitionReplica,
    node: number,
    hasRoom: boolean,
  ): string | undefined {
    for (const tier of state.routes.tiers) {
      const store = this.storeOf(tier, node);
      const mark = targets.flusherOf(tier)?.mark;
      if (mark === undefined || !store.is(mark.identity)) continue;
      const content = this.contentOf(tier, node);
      const { violation } = store.redis;
      const wrong = truth.lacking(content, tier, mark) ?? truth.revived(content, mark) ?? violation;
      if (wrong !== undefined) return `${tier}: ${wrong}`;
      const hasSamples = this.isLocal || tier !== clusterOf(tier);
      const lacking =
        hasSamples && samples.compareStore(store.samples, this.isLocal ? undefined : tier, mark);
      if (typeof lacking === 'string') return `${tier}: ${lacking}`;
      const isDeleted = !state.seriesDeletions.isPending(Math.min(mark.flushed, mark.heard ?? Infinity));
      const isLatest = truth.counts.seriesDeletions === state.seriesDeletions.records.length;
      const left =
        isDeleted &&
        isLatest &&
        (truth.undeleted(content, mark) ?? (hasSamples && samples.undeleted(store.samples, mark)));
      if (typeof left === 'string') return `${tier}: ${left}`;
      const isSound = hasRoom && !this.isLocal && !store.hasLostMuch;
      if (isSound && mark.lostUntil !== undefined) return `${tier}: a failover lost trimmed entries`;
    }
    return undefined;
  }

  /** Changes the hosts' storage cluster, layout or number of significant digits. */
  changeRoutes(): void {
    if (this.#layout !== undefined) this.#layout = LAYOUTS[1 + randomBelow(this.#random, LAYOUTS.length - 1)];
    if (!this.hasRoutes) return;
    this.routeChanges++;
    const clusters = [...this.#others.keys(), MAIN_CLUSTER];
    this.#routes = PATTERNS.slice(randomBelow(this.#random, PATTERNS.length + 1)).map((hosts) => ({
      hosts,
      cluster: clusters[randomBelow(this.#random, clusters.length)] as string,
      ...(this.#isRounding && digitsOf(DIGITS[randomBelow(this.#random, DIGITS.length)])),
    }));
  }
}

function digitsOf(digits: number | undefined): Pick<StorageRoute, 'digits'> {
  return digits === undefined ? {} : { digits };
}
