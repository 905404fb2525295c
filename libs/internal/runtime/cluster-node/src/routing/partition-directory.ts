/**
 * Locates the replicas and the leader of any partition, whether or not this broker hosts it.
 *
 * Every result is a hint: the control state may lag, and leaders change. A caller must handle
 * `partition_not_hosted` and `not_leader` by trying another replica.
 */
import type { ClusterMember, ControlState } from '@ringwatch/cluster';
import type { NodeId } from '@ringwatch/raft';

export interface ReplicaLocation {
  /** The member id. */
  readonly id: string;
  readonly nodeId: NodeId;
  /** The gRPC `host:port`. */
  readonly address: string;
  readonly isLocal: boolean;
}

/** This broker's knowledge of the cluster. */
export interface ClusterLocator {
  readonly state: () => Pick<ControlState, 'members' | 'placements' | 'map'> &
    Partial<Pick<ControlState, 'copies'>>;
  /** Returns the gRPC address from a node's latest heartbeat, which overrides the control state. */
  readonly addressOf: (node: NodeId) => string | undefined;
  /** False for a broker that is slow, cold or silent. Default: true. */
  readonly servesQuickly?: (node: NodeId) => boolean;
}

export interface PartitionDirectoryOptions extends ClusterLocator {
  readonly nodeId: NodeId;
  /** Returns the leader that the local Raft group knows, or 0 if it knows none or is not open. */
  readonly localLeaderOf: (partition: number) => NodeId;
  /** Whether the local replica is fit to serve reads. */
  readonly serves: (partition: number) => boolean;
}

export class PartitionDirectory {
  /** The last node that was seen or reported to lead each partition. */
  readonly #hints = new Map<number, NodeId>();
  /** The latest term in which a node has claimed to lead each partition. */
  readonly #terms = new Map<number, number>();

  constructor(private readonly options: PartitionDirectoryOptions) {}

  /**
   * Returns the replicas that are fit to serve: the voters, the other copies that are still needed, and the
   * local replica if it serves. A needed copy may have history that the voters lack. Members that are down
   * come last. Otherwise the leader is first, and the order is stable.
   */
  replicasOf(partition: number): readonly ReplicaLocation[] {
    const { state, nodeId, serves } = this.options;
    const { placements, copies } = state();
    const ids = new Set(placements[partition]?.replicas);
    for (const [id, copy] of copies?.of(partition) ?? [])
      if (copy !== 'copying' && copies?.isNeeded(partition, id) === true) ids.add(id);
    const self = serves(partition) ? this.#memberOf(nodeId) : undefined;
    const fit = this.#membersOf([...ids]).filter((member) => member.nodeId !== nodeId || self !== undefined);
    if (self !== undefined && !fit.includes(self)) fit.push(self);
    const { servesQuickly = () => true } = this.options;
    const isQuick = (replica: ReplicaLocation): number => Number(servesQuickly(replica.nodeId));
    return this.#ordered(fit, this.leaderOf(partition)?.nodeId).sort((a, b) => isQuick(b) - isQuick(a));
  }

  /** Returns the local group's leader, else the last hint, else the preferred leader among the voters. */
  leaderOf(partition: number): ReplicaLocation | undefined {
    const known = this.#memberOf(this.options.localLeaderOf(partition));
    if (known !== undefined) return this.#locate(known);
    const hinted = this.#memberOf(this.#hints.get(partition) ?? 0);
    if (hinted !== undefined && hinted.state !== 'down') return this.#locate(hinted);
    return this.candidatesOf(partition)[0];
  }

  /**
   * Returns every member that may lead a partition, the most likely first: voters before members that a move
   * is about to promote, and members that are down last.
   */
  candidatesOf(partition: number): readonly ReplicaLocation[] {
    const { placements, map } = this.options.state();
    const { replicas: voters = [], rising = [] } = placements[partition] ?? {};
    const wanted = map.replicas[partition] ?? [];
    const ids = new Set([...wanted.filter((id) => voters.includes(id)), ...voters, ...rising, ...wanted]);
    return this.#ordered(this.#membersOf([...ids]), undefined);
  }

  /** Records that `node` accepted a write for a partition, or that a replica named it as the leader. */
  recordLeader(partition: number, node: NodeId): void {
    this.#hints.set(partition, node);
  }

  /** Records a node's own claim to lead a partition, unless a leader of a later term has reported. */
  recordLeadership(node: NodeId, { partition, term }: { partition: number; term: number }): void {
    if (term < (this.#terms.get(partition) ?? 0)) return;
    this.#terms.set(partition, term);
    this.recordLeader(partition, node);
  }

  /** Drops the hint for a partition if it names `node`. */
  dropLeader(partition: number, node: NodeId): void {
    if (this.#hints.get(partition) === node) this.#hints.delete(partition);
  }

  #membersOf(ids: readonly string[]): ClusterMember[] {
    const { members } = this.options.state();
    return ids.flatMap((id) => members.get(id) ?? []);
  }

  #memberOf(node: NodeId): ClusterMember | undefined {
    if (node === 0) return undefined;
    for (const member of this.options.state().members.values()) if (member.nodeId === node) return member;
    return undefined;
  }

  #ordered(members: readonly ClusterMember[], first: NodeId | undefined): ReplicaLocation[] {
    const rankOf = ({ state, nodeId }: ClusterMember): number =>
      state === 'down' ? 2 : Number(nodeId !== first);
    return members.toSorted((a, b) => rankOf(a) - rankOf(b)).map((member) => this.#locate(member));
  }

  #locate({ id, nodeId, addresses }: ClusterMember): ReplicaLocation {
    const address = this.options.addressOf(nodeId) ?? addresses.grpc;
    return { id, nodeId, address, isLocal: nodeId === this.options.nodeId };
  }
}
