/** The members of a cluster, and the placement of its partitions on them. */
import type { RingMember, PartitionMap } from '@ringwatch/hash-ring';
import type { MemberProfile } from './control-entry.ts';

export interface ClusterMember extends MemberProfile {
  /** The Raft node id, starting at 1. */
  readonly nodeId: number;
  readonly state: NonNullable<RingMember['state']>;
  /** The time of the entry that set `state`, Unix milliseconds. */
  readonly sinceMs: number;
  /** If true, the member should not lead any group. */
  readonly inMaintenance?: boolean;
  /** The member was made to leave by force, so nothing waits for its copies. */
  readonly isForcedOut?: boolean;
}

/** The actual replicas of a partition, as reported by its leader. */
export interface PartitionPlacement {
  readonly replicas: readonly string[];
  /** The members about to be promoted to voters. */
  readonly rising?: readonly string[] | undefined;
  /** The learners, including those about to be added. Absent until a leader of version 7 reports them. */
  readonly learners?: readonly string[] | undefined;
  /** The reporting leader's term. Reports from earlier terms are refused. */
  readonly term: number;
}

/** The part of the control state that the rules for copies and members read. */
export interface ClusterTopology {
  /** By member id. */
  readonly members: ReadonlyMap<string, ClusterMember>;
  readonly map: PartitionMap;
  /** Indexed by partition. */
  readonly placements: readonly PartitionPlacement[];
  readonly appliedIndex: number;
}
