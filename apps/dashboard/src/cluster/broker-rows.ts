/** Converts the cluster status into one table row per broker. */
import type { BrokerLoad, Cluster, ClusterMember, ClusterPartition } from '@ringwatch/contracts';
import { naturalOrder } from '../format/natural-order.ts';
import { type BrokerState, stateOf } from './cluster-health.ts';

/**
 * A broker's role for a partition. `leads`: the leader, which accepts its reports. `votes`: a voter.
 * `follows`: a learner, which only replicates. `arrives`: about to become a voter. `leaves`: a voter that is
 * about to be demoted. `none`: the broker has no replica.
 */
export const DUTIES = ['leads', 'votes', 'follows', 'arrives', 'leaves'] as const;
export type Duty = (typeof DUTIES)[number] | 'none';

export interface BrokerRow {
  readonly id: string;
  /** The name that the `ringwatch` command prints and accepts. */
  readonly name: string;
  readonly address: string;
  readonly state: BrokerState;
  readonly silentMs: number;
  /** Empty if the broker has no zone. */
  readonly zone: string;
  /** The fraction of hosts that it leads (undefined if there are no hosts), and its target fraction. */
  readonly share: number | undefined;
  readonly targetShare: number;
  readonly isClusterLeader: boolean;
  /** Indexed by partition number. */
  readonly duties: readonly Duty[];
  /** Undefined if the broker did not respond. */
  readonly load: BrokerLoad | undefined;
}

const NAME_CHARS = 8;

/** Returns the rows sorted by address, which is stable across restarts. */
export function brokerRows(cluster: Cluster): readonly BrokerRow[] {
  const { members, partitions, leader } = cluster;
  const hosts = hostsOf(partitions);
  const weights = members.reduce((sum, member) => sum + weightOf(member), 0);
  const rows = members.map((member): BrokerRow => {
    const { id, addresses, silentMs, zone } = member;
    const ledHosts = hostsOf(partitions.filter((partition) => partition.leader === id));
    const load = cluster.load?.brokers.find((broker) => broker.id === id);
    const open = new Set(load?.replicas.map(({ partition }) => partition));
    return {
      id,
      name: brokerName(cluster, id),
      address: addresses['http'] ?? '',
      state: stateOf(member),
      silentMs,
      zone,
      share: hosts === 0 ? undefined : ledHosts / hosts,
      targetShare: weights === 0 ? 0 : weightOf(member) / weights,
      isClusterLeader: id === leader,
      duties: partitions.map((partition, number) => dutyOf(partition, id, open.has(number))),
      load,
    };
  });
  return rows.toSorted((a, b) => naturalOrder(a.address, b.address));
}

/** Falls back to a prefix of the id, for a member that has not announced its name. */
export function brokerName({ members }: Cluster, id: string): string {
  return members.find((member) => member.id === id)?.name ?? id.slice(0, NAME_CHARS);
}

/** Returns the numbers of the partitions for which a broker has one of `duties`. */
export function partitionsWith(row: BrokerRow, ...duties: readonly Duty[]): readonly number[] {
  return row.duties.flatMap((duty, partition) => (duties.includes(duty) ? [partition] : []));
}

/** Returns the total number of hosts in `partitions`. */
export function hostsOf(partitions: readonly ClusterPartition[]): number {
  return partitions.reduce((sum, { hosts }) => sum + hosts, 0);
}

/** The current role takes precedence over the planned role: a leader stays a leader until it is replaced. */
function dutyOf({ leader, replicas, wanted }: ClusterPartition, id: string, hasReplica: boolean): Duty {
  if (leader === id) return 'leads';
  const [votes, should] = [replicas.includes(id), wanted.includes(id)];
  if (votes) return should ? 'votes' : 'leaves';
  if (should) return 'arrives';
  return hasReplica ? 'follows' : 'none';
}

function weightOf({ state, weight }: ClusterMember): number {
  return state === 'active' ? weight : 0;
}
