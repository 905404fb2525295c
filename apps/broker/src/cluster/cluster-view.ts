import type { ClusterMember as Known } from '@ringwatch/cluster';
import {
  ROLLBACK_PROBLEM,
  type ControlGroup,
  type Membership,
  type OtherBrokers,
  type Partitions,
} from '@ringwatch/cluster-node';
import type { Cluster, ClusterMember } from '@ringwatch/contracts';
import type { NodeId } from '@ringwatch/raft';

/** This broker's view of the cluster. */
export class ClusterView {
  constructor(
    /** Id of this broker. */
    readonly self: string,
    private readonly control: ControlGroup,
    private readonly partitions: Partitions,
    private readonly others: OtherBrokers,
    private readonly foundBy: Membership['foundBy'],
  ) {}

  /**
   * A linearizable read of the cluster state.
   * @throws {Fault} `unavailable` without a quorum.
   */
  async readConsistent(): Promise<Cluster> {
    await this.control.group.readIndex();
    return this.read();
  }

  read(): Cluster {
    const { clusterId, clusterVersion, members, map, places, arePaused, settings } = this.control.state;
    const { silentMs, lacksUntil } = this.others;
    const idOf = (node: NodeId): string | undefined =>
      Array.from(members.values()).find(({ nodeId }) => nodeId === node)?.id;
    return {
      id: clusterId,
      version: clusterVersion,
      foundBy: this.foundBy,
      movesPaused: arePaused,
      copyBytesPerSecond: this.control.state.copyBytesPerSecond,
      epoch: map.epoch,
      settingsPosition:
        settings.isComplete && settings.clusterId === clusterId ? settings.revision : undefined,
      leader: idOf(this.control.group.lead),
      voters: (this.control.group.members?.voters ?? []).flatMap((node) => idOf(node) ?? []),
      members: Array.from(members.values(), (member) => ({
        ...memberOf(member, silentMs[member.id]),
        // The control log records this broker's ephemeral ports only some time after they are bound.
        ...(member.id === this.self && { addresses: { ...this.others.asker.member.addresses } }),
        lacksUntil: lacksUntil[member.id],
        problem: this.others.isRolledBack(member.id) ? ROLLBACK_PROBLEM : undefined,
      })),
      partitions: this.partitions.hosted.map(({ leader, replica }, partition) => ({
        leader: idOf(leader),
        replicas: [...(places[partition]?.replicas ?? [])],
        wanted: [...(map.replicas[partition] ?? [])],
        hosts: replica.hostRetention.listedCount,
      })),
    };
  }
}

function memberOf(known: Known, silentMs = 0): Omit<ClusterMember, 'lacksUntil'> {
  const { id, state, sinceMs, zone, weight, version, inMaintenance = false, addresses } = known;
  const place = { zone, weight, inMaintenance, addresses: { ...addresses } };
  return { id, state, sinceMs, silentMs, version, ...place };
}
