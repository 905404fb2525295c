/**
 * Records which members hold a copy of each partition, from cluster version 7. A copy is a Raft replica
 * together with the member's stored history of the partition.
 *
 * 1. Only a member itself reports its copies, and it starts a copy only if the partition is assigned to it.
 * 2. A copy is released only if it is unassigned, has left its Raft group, and all assigned members are
 *    voters with complete copies. Its holder deletes data only after the release.
 * 3. A report that was computed before the latest release or reassignment is refused, so a delayed report
 *    cannot describe an earlier copy on the same member.
 *
 * Tested by copy-table.spec.ts and by the simulation in libs/internal/testing/src/cluster-simulation.
 */
import { Fault } from '@ringwatch/kernel';
import type { ClusterTopology } from './cluster-topology.ts';
import type { ControlEntry, CopyState } from './control-entry.ts';

/** Up to this many members, each holds every partition. */
export const FULL_COPY_MEMBERS_MAX = 3;

export interface CopiesSnapshot {
  /** The state of each copy by member id, indexed by partition. */
  readonly partitions: readonly (readonly (readonly [id: string, state: CopyState])[])[];
  /** The log index of the latest release or reassignment. */
  readonly fenceIndex: number;
  /** The partitions that a recovery restarted empty, with the time in Unix milliseconds. */
  readonly restarts?: readonly (readonly [partition: number, timeMs: number])[];
}

const NONE: ReadonlyMap<string, CopyState> = new Map();

export class CopyTable {
  readonly #copies: Map<string, CopyState>[];
  readonly #restarts: Map<number, number>;
  #fenceIndex: number;

  constructor(
    private readonly cluster: ClusterTopology,
    snapshot: CopiesSnapshot,
  ) {
    this.#copies = snapshot.partitions.map((copies) => new Map(copies));
    this.#fenceIndex = snapshot.fenceIndex;
    this.#restarts = new Map(snapshot.restarts);
  }

  /** Returns the copies of a partition by member id. */
  of(partition: number): ReadonlyMap<string, CopyState> {
    return this.#copies[partition] ?? NONE;
  }

  /** Whether the cluster is so small that each remaining member holds every partition. */
  get isFullyReplicated(): boolean {
    let remaining = 0;
    for (const { state } of this.cluster.members.values())
      if (state !== 'leaving' && ++remaining > FULL_COPY_MEMBERS_MAX) return false;
    return true;
  }

  /** Whether the member should hold a copy of the partition. */
  isAssigned(partition: number, id: string): boolean {
    const { map, members } = this.cluster;
    if (map.replicas[partition]?.includes(id) === true) return true;
    return (members.get(id)?.state ?? 'leaving') !== 'leaving' && this.isFullyReplicated;
  }

  /** Whether the member's copy is assigned, or may hold data that an assigned member still lacks. */
  isNeeded(partition: number, id: string): boolean {
    const copies = this.of(partition);
    const state = copies.get(id);
    if (state === undefined) return false;
    if (this.isAssigned(partition, id)) return true;
    if (state === 'copying' || this.cluster.members.get(id)?.isForcedOut === true) return false;
    const voters = this.cluster.placements[partition]?.replicas ?? [];
    const wanted = this.cluster.map.replicas[partition] ?? [];
    const isReplaced = wanted.every((other) => copies.get(other) === 'complete' && voters.includes(other));
    return wanted.length === 0 || !isReplaced;
  }

  /** Whether the member has a copy that a `release` entry may remove. */
  isReleasable(partition: number, id: string): boolean {
    const { replicas = [], rising = [], learners } = this.cluster.placements[partition] ?? {};
    // A leader below version 7 did not report its learners.
    if (learners === undefined || !this.of(partition).has(id) || this.isNeeded(partition, id)) return false;
    return ![...replicas, ...rising, ...learners].includes(id);
  }

  /** Returns the partitions whose only complete copy may be the member's. Leaving members do not count. */
  lastCopiesOn(id: string): readonly number[] {
    const { members } = this.cluster;
    return this.#partitionsWhere((partition) => {
      const copies = this.of(partition);
      if ((copies.get(id) ?? 'copying') === 'copying') return false;
      for (const [other, state] of copies)
        if (other !== id && state === 'complete' && members.get(other)?.state !== 'leaving') return false;
      return true;
    });
  }

  /** Returns the partitions whose copy on the member may be released. */
  releasableOn(id: string): readonly number[] {
    return this.#partitionsWhere(
      (partition) => this.of(partition).has(id) && this.isReleasable(partition, id),
    );
  }

  /** Whether complete copies exist, but only on members that are down and so cannot be compared with. */
  isAwaitingSource(partition: number): boolean {
    const complete = Array.from(this.of(partition)).filter(([, state]) => state === 'complete');
    return complete.length > 0 && complete.every(([id]) => this.cluster.members.get(id)?.state === 'down');
  }

  /** Applies a member's report. It takes effect for all of its partitions or for none. */
  report({ id, partitions, state, afterIndex }: ControlEntry & { kind: 'copy' }): Fault | undefined {
    if (afterIndex < this.#fenceIndex)
      return refusal('stale_report', `the placement has changed since ${id} reported its copies; retry`);
    const unassigned = partitions.filter((partition) => {
      if (this.#copies[partition] === undefined) return true;
      return !this.of(partition).has(id) && !this.isAssigned(partition, id);
    });
    if (unassigned.length > 0)
      return refusal('not_assigned', `partitions ${unassigned.join(', ')} are not assigned to ${id}`);
    const unverifiable = state === 'complete' ? partitions.filter((one) => this.isAwaitingSource(one)) : [];
    if (unverifiable.length > 0) {
      const detail = `all complete copies of partitions ${unverifiable.join(', ')} are on down brokers`;
      return refusal('source_down', detail);
    }
    for (const partition of partitions) {
      // A repeated start must not turn a copy with data into one that may be released at once.
      if (state !== 'copying' || !this.of(partition).has(id)) this.#copies[partition]?.set(id, state);
    }
    return undefined;
  }

  /** Applies a release. It takes effect for all of its partitions or for none. */
  release({ id, partitions }: ControlEntry & { kind: 'release' }): Fault | undefined {
    const needed = partitions.filter((partition) => !this.isReleasable(partition, id));
    if (needed.length > 0) {
      const detail = `cannot release partitions ${needed.join(', ')} on ${id}: their moves are not complete`;
      return refusal('copy_needed', detail);
    }
    for (const partition of partitions) this.#copies[partition]?.delete(id);
    this.fence();
    return undefined;
  }

  /** Returns the time at which a recovery last restarted the partition empty, in Unix milliseconds. */
  restartedAtMs(partition: number): number | undefined {
    return this.#restarts.get(partition);
  }

  /** Applies a recovery. A recovered copy becomes complete unless another complete copy survives. */
  recover({ lost, copies }: ControlEntry & { kind: 'recover' }, timeMs: number): void {
    for (const id of lost) this.removeMember(id);
    for (const { partition, id, isEmpty = false } of copies) {
      const known = this.of(partition);
      const hasComplete = !isEmpty && [...known.values()].includes('complete');
      this.#copies[partition]?.set(id, hasComplete ? (known.get(id) ?? 'unverified') : 'complete');
      if (isEmpty) this.#restarts.set(partition, timeMs);
    }
    this.fence();
  }

  /** Removes the copies of a member that was removed. */
  removeMember(id: string): void {
    for (const copies of this.#copies) copies.delete(id);
  }

  /** Invalidates the reports in flight. Called for each entry that may change an assignment. */
  fence(): void {
    this.#fenceIndex = this.cluster.appliedIndex;
  }

  snapshot(): CopiesSnapshot {
    const restarts = this.#restarts.size > 0 && { restarts: [...this.#restarts] };
    return {
      partitions: this.#copies.map((copies) => [...copies]),
      fenceIndex: this.#fenceIndex,
      ...restarts,
    };
  }

  #partitionsWhere(test: (partition: number) => boolean): readonly number[] {
    return [...this.#copies.keys()].filter(test);
  }
}

/** Returns the snapshot of a table in which `holders`, indexed by partition, have copies in `state`. */
export function copiesOn(holders: readonly (readonly string[])[], state: CopyState): CopiesSnapshot {
  return { partitions: holders.map((ids) => ids.map((id) => [id, state] as const)), fenceIndex: 0 };
}

export function refusal(reason: string, detail: string): Fault {
  return new Fault('failed_precondition', detail, { reason });
}
