import { memberNameOf, type ClusterMember as Known } from '@ringwatch/cluster';
import {
  ROLLBACK_PROBLEM,
  type BackupAges,
  type ControlGroup,
  type OpenedPartitions,
  type Membership,
} from '@ringwatch/cluster-node';
import type { Cluster, ClusterMember } from '@ringwatch/contracts';
import type { DeletedHost } from '@ringwatch/partition';
import { checkReachable, readPartitionStatus } from '@ringwatch/query';
import type { NodeId } from '@ringwatch/raft';
import type { ReadPath } from '../query/read-path.ts';
import type { Formation } from './formation.ts';

const DELETIONS_TIMEOUT_MS = 30_000;

/** The other fields depend on the kind. */
export type DeletionRecord = Pick<DeletedHost, 'by' | 'timeMs'> & { readonly kind: string };

/** This broker's view of the cluster. */
export class ClusterView {
  constructor(
    /** Id of this broker. */
    readonly self: string,
    private readonly control: ControlGroup,
    private readonly reads: Pick<ReadPath, 'partitionCount' | 'reader' | 'served' | 'statuses'>,
    private readonly membership: Pick<Membership, 'others' | 'foundBy'>,
    private readonly formation: Formation,
    private readonly monitors: Pick<OpenedPartitions, 'links' | 'progress'>,
    private readonly backups: BackupAges,
  ) {}

  /**
   * A linearizable read of the cluster state.
   * @throws {Fault} `unavailable` without a quorum.
   */
  async readConsistent(): Promise<Cluster> {
    await Promise.all([this.control.group.readIndex(), this.reads.statuses.refresh()]);
    return this.read();
  }

  /**
   * The audit records of deleted hosts and series, from all partitions.
   * @throws {Fault} `unavailable` if a partition has no reachable replica.
   */
  async readDeletions(): Promise<DeletionRecord[]> {
    const [request, signal] = [
      { needsDeletions: true, allowsStale: true },
      AbortSignal.timeout(DELETIONS_TIMEOUT_MS),
    ];
    const { statuses, gaps } = await readPartitionStatus(
      this.reads.reader,
      this.#partitions,
      signal,
      request,
    );
    checkReachable(gaps);
    const hosts = statuses.flatMap(({ deletions = [] }) => deletions);
    const applied = new Map(
      statuses.flatMap(({ retentions = [] }) => retentions).map((one) => [one.id, one]),
    );
    const series = new Map(
      statuses.flatMap(({ seriesDeletions = [] }) => seriesDeletions).map((one) => [one.id, one]),
    );
    return [
      ...hosts.map((one) => ({ kind: 'delete-host', ...one })),
      ...Array.from(series.values(), (one) => ({ kind: 'delete-series', ...one })),
      ...Array.from(applied.values(), (one) => ({ kind: 'apply-retention', ...one })),
    ];
  }

  /** It waits for no other broker. The partitions of other brokers have their last known status. */
  read(): Cluster {
    const { clusterId, clusterVersion, members, map, placements, arePaused, settings } = this.control.state;
    const { others, foundBy } = this.membership;
    const { silentMs, lacksUntil } = others;
    const { links, progress } = this.monitors;
    const { cutPeers } = links;
    const idOf = (node: NodeId): string | undefined =>
      Array.from(members.values()).find(({ nodeId }) => nodeId === node)?.id;
    return {
      id: clusterId,
      version: clusterVersion,
      foundBy,
      ...(this.formation.check() && { isForming: true }),
      movesPaused: arePaused,
      copyBytesPerSecond: this.control.state.copyBytesPerSecond,
      backups: { schedules: this.backups.list() },
      epoch: map.epoch,
      settingsPosition:
        settings.isComplete && settings.clusterId === clusterId ? settings.revision : undefined,
      leader: idOf(this.control.group.lead),
      voters: (this.control.group.members?.voters ?? []).flatMap((node) => idOf(node) ?? []),
      members: Array.from(members.values(), (member) => ({
        ...memberOf(member, silentMs[member.id]),
        name: memberNameOf(members, member.id),
        // The control log records this broker's ephemeral ports only some time after they are bound.
        ...(member.id === this.self && { addresses: { ...others.asker.member.addresses } }),
        ...(cutPeers.includes(member.nodeId) && { isLinkBroken: true }),
        slowResource: progress.slowResourceOf(member.nodeId),
        lacksUntil: lacksUntil[member.id],
        problem: others.isRolledBack(member.id) ? ROLLBACK_PROBLEM : undefined,
      })),
      partitions: this.#partitions.map((partition) => {
        const { leader, hosts } = this.#summaryOf(partition);
        const [replicas, wanted] = [
          [...(placements[partition]?.replicas ?? [])],
          [...(map.replicas[partition] ?? [])],
        ];
        return { leader: idOf(leader), replicas, wanted, hosts };
      }),
    };
  }

  /** Returns 0 if this broker knows no leader of the partition. */
  leaderOf(partition: number): NodeId {
    return this.#summaryOf(partition).leader;
  }

  get #partitions(): number[] {
    return Array.from({ length: this.reads.partitionCount }, (_, partition) => partition);
  }

  #summaryOf(partition: number): { readonly leader: NodeId; readonly hosts: number } {
    const hosted = this.reads.served.tenureOf(partition);
    if (hosted === undefined) return this.reads.statuses.summaryOf(partition);
    return { leader: hosted.leader, hosts: hosted.replica.reader.hostRetention.listedCount };
  }
}

function memberOf(known: Known, silentMs = 0): Omit<ClusterMember, 'lacksUntil'> {
  const { id, state, sinceMs, zone, weight, version, holdsVersion, inMaintenance = false, addresses } = known;
  const place = { zone, weight, inMaintenance, addresses: { ...addresses } };
  return { id, state, sinceMs, silentMs, version, holdsVersion, ...place };
}
