/**
 * Routes a host's reports to a storage cluster and its tiers (raw, packed or both), and sets their precision.
 * Routing depends on a report's log index, so a lagging tier receives the reports that were routed to it when
 * they were logged, even if the routes have changed since.
 *
 * 1. The first route that matches a host applies. Hosts without a match go to the main cluster.
 * 2. Previous routes are kept while the log retains entries from their period, and until the history stored
 *    under them has expired, because queries must read those tiers too.
 * 3. Every cluster in use has a raw tier, even if it holds no reports, because that tier applies host
 *    deletions.
 * 4. A packed host whose route names no bucket uses the own bucket of its cluster, while that cluster seals.
 */
import { compileGlob } from '@ringwatch/kernel';
import type { Layout, StorageRoute } from './entry.ts';

/** The cluster of hosts without a route, and also the name of its raw tier. */
export const MAIN_CLUSTER = 'main';
const PACKED = '/packed';
/** The key of a bucket's document has no colon. */
const OWN_BUCKET = 'redis:';
/** Size of the cache of routes by host. A full cache is cleared. */
const CACHED_HOSTS_MAX = 100_000;
/** Maximum number of route periods. At this limit, the leader defers further route changes. */
export const PERIODS_MAX = 256;

/** Returns the name of a cluster's packed tier. The raw tier has the name of the cluster. */
export function packedTierOf(cluster: string): string {
  return cluster + PACKED;
}

/** Returns the cluster that a storage tier belongs to. */
export function clusterOf(tier: string): string {
  return tier.endsWith(PACKED) ? tier.slice(0, -PACKED.length) : tier;
}

/** Returns the name of the bucket that a storage cluster is for its own hosts. */
export function ownBucketOf(cluster: string): string {
  return OWN_BUCKET + cluster;
}

/** The inverse of {@link ownBucketOf}. Returns undefined for a configured bucket. */
export function ownerOfBucket(bucket: string): string | undefined {
  return bucket.startsWith(OWN_BUCKET) ? bucket.slice(OWN_BUCKET.length) : undefined;
}

/** The routes that apply to entries from log index `since` on. */
export interface RoutePeriod {
  readonly since: number;
  /** The log's time at that index, in Unix milliseconds. */
  readonly sinceMs: number;
  readonly routes: readonly StorageRoute[];
  /** Layout for hosts without a route. Defaults to `raw`. */
  readonly layout?: Layout | undefined;
}

/** The result of routing one host. */
interface Destination {
  readonly cluster: string;
  readonly tiers: readonly string[];
  /** The tier in `tiers` with the longest retention. */
  readonly history: string;
  /** Significant digits of values, or undefined for full precision. */
  readonly digits: number | undefined;
  readonly bucket?: string | undefined;
}

function destinationIn(cluster: string, layout: Layout = 'raw', digits?: number): Destination {
  const packed = packedTierOf(cluster);
  switch (layout) {
    case 'raw':
      return { cluster, tiers: [cluster], history: cluster, digits };
    case 'packed':
      return { cluster, tiers: [packed], history: packed, digits };
    case 'raw+packed':
      return { cluster, tiers: [cluster, packed], history: packed, digits };
  }
}

class RouteTable {
  /** The destination of hosts without a route. */
  readonly other: Destination;
  readonly routed: readonly (Destination & { readonly matches: (hostId: string) => boolean })[];
  readonly #known = new Map<string, Destination>();

  constructor(readonly period: RoutePeriod) {
    this.other = destinationIn(MAIN_CLUSTER, period.layout);
    this.routed = period.routes.map(({ hosts, cluster, layout, digits, bucket }) => {
      return {
        matches: compileGlob(hosts),
        bucket,
        ...destinationIn(cluster, layout ?? period.layout, digits),
      };
    });
  }

  /** Frees the cache when this table is superseded and will rarely be used. */
  clearCache(): void {
    this.#known.clear();
  }

  destinationOf(hostId: string): Destination {
    if (this.routed.length === 0) return this.other;
    const known = this.#known.get(hostId);
    if (known !== undefined) return known;
    const destination = this.routed.find(({ matches }) => matches(hostId)) ?? this.other;
    if (this.#known.size >= CACHED_HOSTS_MAX) this.#known.clear();
    this.#known.set(hostId, destination);
    return destination;
  }
}

export class StorageRoutes {
  /** See `StorageRouting.sealing`. It applies to all history, so it is no part of a period. */
  sealing: readonly string[] = [];
  /** One table per period, oldest first. Never empty. */
  #tables: RouteTable[];
  #clusters: readonly string[] = [MAIN_CLUSTER];
  #tiers: readonly string[] = [MAIN_CLUSTER];
  #areRounding = false;

  constructor(periods: readonly RoutePeriod[] = [{ since: 0, sinceMs: 0, routes: [] }]) {
    this.#tables = periods.map((period) => new RouteTable(period));
    this.#rebuildIndexes();
  }

  get periods(): readonly RoutePeriod[] {
    return this.#tables.map(({ period }) => period);
  }

  /** All clusters that may hold or receive reports, the main cluster first. */
  get clusters(): readonly string[] {
    return this.#clusters;
  }

  /** The raw tiers of all {@link clusters} and any packed tiers in use, the main raw tier first. */
  get tiers(): readonly string[] {
    return this.#tiers;
  }

  /** True if all hosts have the same destination in every period. */
  get isUniform(): boolean {
    return this.#tables.every(({ routed }) => routed.length === 0);
  }

  /** True if any current or previous route rounds values, so that the log may hold rounded values. */
  get areRounding(): boolean {
    return this.#areRounding;
  }

  /** Returns the significant digits of a host's reports at log `index`, or undefined for full precision. */
  digitsAt(hostId: string, index: number): number | undefined {
    return this.#tableAt(index).destinationOf(hostId).digits;
  }

  /** Returns every value that {@link digitsAt} can return for the host. */
  digitsOf(hostId: string): ReadonlySet<number | undefined> {
    return new Set(this.#tables.map((table) => table.destinationOf(hostId).digits));
  }

  /** The shared buckets that the current routes use. */
  get buckets(): string[] {
    const { routed, other } = this.#tableAt(Infinity);
    return [...new Set([...routed, other].flatMap((destination) => this.#bucketAt(destination) ?? []))];
  }

  /** Returns the bucket that receives the host's settled history now, whenever that history was logged. */
  bucketOf(hostId: string): string | undefined {
    return this.#bucketAt(this.#tableAt(Infinity).destinationOf(hostId));
  }

  /** Returns the cluster that stores the host's reports at log `index`. */
  clusterAt(hostId: string, index: number): string {
    return this.#tableAt(index).destinationOf(hostId).cluster;
  }

  /** Returns the storage tiers that store the host's reports at log `index`. */
  tiersAt(hostId: string, index: number): readonly string[] {
    return this.#tableAt(index).destinationOf(hostId).tiers;
  }

  /**
   * Returns the packed tier that stores the host's samples at log `index`. If its route is raw by then, the
   * entry holds copies of earlier samples, which stay with the host's previous packed tier.
   */
  sampleTierAt(hostId: string, index: number): string | undefined {
    for (let at = this.#tables.indexOf(this.#tableAt(index)); at >= 0; at--) {
      const { cluster, history } = (this.#tables[at] as RouteTable).destinationOf(hostId);
      if (history !== cluster) return history;
    }
    return undefined;
  }

  /** Returns true if the current routes use the storage tier. */
  isRouted(tier: string): boolean {
    const { other, routed } = this.#tables.at(-1) as RouteTable;
    return [other, ...routed].some(({ cluster, tiers }) => cluster === tier || tiers.includes(tier));
  }

  /** The log index from which the current routes apply. */
  get since(): number {
    return (this.#tables.at(-1) as RouteTable).period.since;
  }

  /** Returns all clusters that may hold reports of the host, in order of first use. */
  clustersOf(hostId: string): string[] {
    return [...new Set(this.#tables.map((table) => table.destinationOf(hostId).cluster))];
  }

  /**
   * Returns the storage tiers that together hold the host's whole history, in order of first use.
   * @param isOver returns true if the data that a tier received before period `end` need not be read.
   */
  historiesOf(hostId: string, isOver: (tier: string, end: RoutePeriod) => boolean = () => false): string[] {
    const tiers = new Set<string>();
    for (const [i, table] of this.#tables.entries()) {
      const { history } = table.destinationOf(hostId);
      const end = this.#tables[i + 1]?.period;
      if (end === undefined || !isOver(history, end)) tiers.add(history);
    }
    return [...tiers];
  }

  /** Returns the period from which a tier no longer holds the host's history; undefined while it does. */
  endOf(hostId: string, tier: string): RoutePeriod | undefined {
    const last = this.#tables.findLastIndex((table) => table.destinationOf(hostId).history === tier);
    return this.#tables[last + 1]?.period;
  }

  /** Starts a new period. Returns false and does nothing if its routes equal the current routes. */
  change(period: RoutePeriod): boolean {
    const last = (this.#tables.at(-1) as RouteTable).period;
    if (sameRoutes(last, period)) return false;
    this.#tables.at(-1)?.clearCache();
    this.#tables.push(new RouteTable(period));
    this.#rebuildIndexes();
    return true;
  }

  /** Drops the periods that ended by log index `firstIndex` and before `beforeMs` (Unix milliseconds). */
  trim(firstIndex: number, beforeMs: number): void {
    const isOver = (next: RouteTable | undefined): boolean =>
      next !== undefined && next.period.since <= firstIndex && next.period.sinceMs < beforeMs;
    if (!isOver(this.#tables[1])) return;
    while (isOver(this.#tables[1])) this.#tables.shift();
    this.#rebuildIndexes();
  }

  #bucketAt({ bucket, cluster, history }: Destination): string | undefined {
    const isSealing = history !== cluster && this.sealing.includes(cluster);
    return bucket ?? (isSealing ? ownBucketOf(cluster) : undefined);
  }

  #tableAt(index: number): RouteTable {
    let at = this.#tables.length - 1;
    while (at > 0 && (this.#tables[at] as RouteTable).period.since > index) at--;
    return this.#tables[at] as RouteTable;
  }

  #rebuildIndexes(): void {
    const destinations = this.#tables.flatMap(({ other, routed }) => [other, ...routed]);
    this.#clusters = [...new Set([MAIN_CLUSTER, ...destinations.map(({ cluster }) => cluster)])];
    this.#tiers = [...new Set([...this.#clusters, ...destinations.flatMap(({ tiers }) => tiers)])];
    this.#areRounding = destinations.some(({ digits }) => digits !== undefined);
  }
}

function sameRoutes(one: RoutePeriod, other: RoutePeriod): boolean {
  return (
    (one.layout ?? 'raw') === (other.layout ?? 'raw') &&
    JSON.stringify(one.routes) === JSON.stringify(other.routes)
  );
}
