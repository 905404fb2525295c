/**
 * Assigns partitions to the members of a cluster.
 *
 * 1. The next map is a function of the current map and the members. The ring only breaks ties.
 * 2. Every replica set is full if there are enough members, and spans distinct zones if there are enough
 *    zones. Within those constraints, replica and leader counts differ by at most 1 at equal weights.
 * 3. Movement is minimal: a join or a leave moves about one member's share.
 * 4. A down member keeps its replicas until another member can replace it. Joining and leaving members hold
 *    no replicas.
 *
 * partition-map.spec.ts tests these properties over random membership histories.
 */
import { checkInteger, Fault } from '@ringwatch/kernel';
import { balance } from './balance.ts';
import { HashRing, type RingMember } from './hash-ring.ts';
import { partitionToken } from './partition.ts';

/** Maximum number of replicas per partition. */
export const REPLICAS_MAX = 7;

export interface PartitionMap {
  /** Incremented on every change. */
  readonly epoch: number;
  /** For each partition, the ids of its replicas, with the preferred leader first. */
  readonly replicas: readonly (readonly string[])[];
}

export interface MapOptions {
  /** Replicas per partition, 1 to {@link REPLICAS_MAX}; default 3. Capped by the number of members. */
  readonly replicas?: number;
}

/**
 * The reason why a map falls short of the request:
 * - `few_members`: replica sets are smaller than requested.
 * - `few_zones`: replica sets have several members in one zone.
 * - `uneven`: zones or weights prevent an even distribution.
 */
export type MapLimit = 'few_members' | 'few_zones' | 'uneven';

/** The change to one partition's replica set. Additions are applied before removals. */
export interface PartitionChange {
  readonly partition: number;
  readonly add: readonly string[];
  readonly remove: readonly string[];
  /** The new preferred leader, if it changes. */
  readonly lead?: string;
}

/** Returns the map of a new cluster, in which no partition is assigned. */
export function emptyMap(partitionCount: number): PartitionMap {
  partitionToken(0, partitionCount);
  return { epoch: 0, replicas: Array.from({ length: partitionCount }, () => []) };
}

/**
 * Computes the successor of `current` for `members`. Returns `current` itself if no change is needed.
 * @throws {Fault} `failed_precondition` if no active member has a positive weight, and the faults of
 * {@link HashRing.of}.
 */
export function nextMap(
  current: PartitionMap,
  members: readonly RingMember[],
  options: MapOptions = {},
): { readonly map: PartitionMap; readonly limits: readonly MapLimit[] } {
  const { replicas: wanted = 3 } = options;
  checkInteger('replicas', wanted, { min: 1, max: REPLICAS_MAX });
  HashRing.of(members, { tokensPerWeight: 1 }); // Validates all members, including inactive members.
  const planner = new Planner(current, members, wanted);
  const replicas = planner.replicas();
  const isSame = replicas.every((ids, partition) =>
    isEqual(ids, current.replicas[partition] as readonly string[]),
  );
  return { map: isSame ? current : { epoch: current.epoch + 1, replicas }, limits: planner.limits(replicas) };
}

/** Returns the per-partition changes that turn `current` into `next`. */
export function changesBetween(current: PartitionMap, next: PartitionMap): readonly PartitionChange[] {
  if (current.replicas.length !== next.replicas.length)
    throw new Fault(
      'invalid_argument',
      `cannot compare a map of ${current.replicas.length} partitions with a map of ${next.replicas.length}`,
    );
  return next.replicas.flatMap((ids, partition) => {
    const before = current.replicas[partition] as readonly string[];
    if (isEqual(ids, before)) return [];
    const lead = ids[0] as string;
    return {
      partition,
      add: ids.filter((id) => !before.includes(id)),
      remove: before.filter((id) => !ids.includes(id)),
      ...(lead !== before[0] && { lead }),
    };
  });
}

class Planner {
  readonly #current: PartitionMap;
  readonly #wanted: number;
  /** The members eligible to hold replicas, sorted by id. */
  readonly #members: readonly RingMember[];
  readonly #indexById: ReadonlyMap<string, number>;
  readonly #down: ReadonlySet<string>;
  readonly #weights: readonly number[];
  readonly #zoneSizes: readonly number[];
  readonly #zones: readonly number[];
  /** For each partition, the member indexes in ring order from the partition's token. */
  readonly #orders: readonly (readonly number[])[];

  constructor(current: PartitionMap, members: readonly RingMember[], wanted: number) {
    this.#current = current;
    this.#wanted = wanted;
    const active = members.filter(({ state = 'active', weight = 1 }) => state === 'active' && weight > 0);
    if (active.length === 0)
      throw new Fault(
        'failed_precondition',
        'cannot assign partitions: no active member has a positive weight',
        { reason: 'empty_ring' },
      );
    const ring = HashRing.of(active);
    this.#members = ring.members;
    this.#indexById = new Map(ring.members.map(({ id }, index) => [id, index]));
    this.#down = new Set(members.filter(({ state }) => state === 'down').map(({ id }) => id));
    this.#weights = ring.members.map(({ weight = 1 }) => weight);
    const names = [...new Set(ring.members.map(({ zone = '' }) => zone))];
    this.#zones = ring.members.map(({ zone = '' }) => names.indexOf(zone));
    this.#zoneSizes = names.map((_, zone) => this.#zones.filter((other) => other === zone).length);
    const count = current.replicas.length;
    this.#orders = current.replicas.map((_, partition) =>
      ring
        .replicasAt(partitionToken(partition, count), ring.members.length)
        .map(({ id }) => this.#indexById.get(id) as number),
    );
  }

  /** Returns the replica ids of each partition, leader first. */
  replicas(): readonly (readonly string[])[] {
    const want = Math.min(this.#wanted, this.#members.length);
    const sets = balance(this.#currentSets(), {
      want,
      weights: this.#weights,
      zones: this.#zones,
      ...zoneLimits(this.#zoneSizes, want),
      candidates: (partition) => this.#orders[partition] as readonly number[],
    });
    const leaders = balance(
      sets.map((set, partition) => this.#leaderOf(partition, set)),
      {
        want: 1,
        weights: this.#weights,
        zones: this.#weights.map(() => 0),
        zoneMin: [1],
        zoneMax: [1],
        candidates: (partition) => sets[partition] as readonly number[],
      },
    );
    return sets.map((set, partition) => {
      const [leader] = leaders[partition] as number[];
      const others = set.filter((member) => member !== leader);
      const ids = [leader as number, ...others].map((member) => (this.#members[member] as RingMember).id);
      return [...ids, ...this.#unreplaced(partition, ids.length)];
    });
  }

  limits(replicas: readonly (readonly string[])[]): readonly MapLimit[] {
    const limits: MapLimit[] = [];
    if (this.#members.length < this.#wanted) limits.push('few_members');
    if (this.#zoneSizes.length > 1 && this.#zoneSizes.length < this.#wanted) limits.push('few_zones');
    const isEven = [replicas.flat(), replicas.map(([leader]) => leader as string)].every((ids) => {
      const total = ids.length / this.#weights.reduce((sum, weight) => sum + weight, 0);
      const counts = this.#members.map(({ id }) => ids.filter((other) => other === id).length);
      return counts.every(
        (count, member) => Math.abs(count - total * (this.#weights[member] as number)) <= 1,
      );
    });
    if (!isEven) limits.push('uneven');
    return limits;
  }

  /** Returns the current replica sets as member indexes, without the ineligible members. */
  #currentSets(): number[][] {
    return this.#current.replicas.map((ids) =>
      ids.flatMap((id) => {
        const index = this.#indexById.get(id);
        return index === undefined ? [] : [index];
      }),
    );
  }

  #leaderOf(partition: number, set: readonly number[]): number[] {
    const leader = this.#indexById.get(this.#current.replicas[partition]?.[0] ?? '');
    return leader !== undefined && set.includes(leader) ? [leader] : [];
  }

  /** Returns the down members that have no replacement. They stay in the set because they may return. */
  #unreplaced(partition: number, count: number): readonly string[] {
    const down = (this.#current.replicas[partition] as readonly string[]).filter((id) => this.#down.has(id));
    return down.slice(0, Math.max(0, this.#wanted - count));
  }
}

/** Computes per-zone bounds for a set of `want` members, so that the zones are used evenly. */
function zoneLimits(sizes: readonly number[], want: number): { zoneMin: number[]; zoneMax: number[] } {
  const upTo = (level: number): number[] => sizes.map((size) => Math.min(size, level));
  let level = 1;
  while (upTo(level).reduce((sum, size) => sum + size, 0) < want) level++;
  return { zoneMin: upTo(level - 1), zoneMax: upTo(level) };
}

function isEqual(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((id, i) => id === b[i]);
}
