/**
 * Decides where each Raft group without a quorum recovers, from the logs of all surviving brokers.
 *
 * 1. A group recovers on the replica with the most recent log: the highest last term, then the highest last
 *    index. No other replica could win the election.
 * 2. A voter counts as lost if no surviving broker reports its replica.
 * 3. A partition whose surviving replicas are all empty restarts on the broker with the fewest replicas.
 *
 * Tested by recovery-plan.spec.ts.
 */
import type { GroupReplica } from '@ringwatch/contracts';
import type { NodeId } from '@ringwatch/raft';
import { hasLostQuorum } from './force-quorum.ts';

/** A surviving broker and its open replicas. */
export interface Survivor {
  readonly id: string;
  readonly nodeId: NodeId;
  /** False if the broker is leaving or has weight 0. */
  readonly takesPartitions: boolean;
  readonly replicas: readonly GroupReplica[];
}

export interface GroupRecovery {
  /** Undefined for the control group. */
  readonly partition: number | undefined;
  readonly broker: Survivor;
  /** The replica on `broker`; undefined if the partition restarts empty. */
  readonly replica: GroupReplica | undefined;
  /** The nodes that have a replica of the group. */
  readonly holders: readonly NodeId[];
}

export interface GroupPlans {
  /** The control group first, then the partitions in order. */
  readonly recoveries: readonly GroupRecovery[];
  /** True if a group has a quorum but no leader. */
  readonly isElecting: boolean;
}

/** A log of at most this length holds only the initial membership. */
const BOOTSTRAP_INDEX = 1;

/** @param survivors at least one. */
export function planGroups(survivors: readonly Survivor[], partitionCount: number): GroupPlans {
  const recoveries: GroupRecovery[] = [];
  const load = new Map(survivors.map((broker) => [broker, broker.replicas.length]));
  let isElecting = false;
  for (const partition of [undefined, ...Array.from({ length: partitionCount }, (_, i) => i)]) {
    const found = survivors.flatMap((broker) =>
      broker.replicas.filter((one) => one.partition === partition).map((replica) => ({ broker, replica })),
    );
    if (found.some(({ replica }) => replica.isLeader)) continue;
    // A replica that has not received its log yet may refuse to vote.
    const holders = found.flatMap(({ broker, replica }) => (replica.lastIndex > 0 ? [broker.nodeId] : []));
    const [best] = found.toSorted(({ replica: a }, { replica: b }) => {
      return b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex;
    });
    const voters = best?.replica.voters ?? [];
    if (voters.length > 0 && !hasLostQuorum(voters, (node) => !holders.includes(node))) isElecting = true;
    else if (best !== undefined && (partition === undefined || best.replica.lastIndex > BOOTSTRAP_INDEX))
      recoveries.push({ partition, ...best, holders });
    else {
      const broker = best?.broker ?? leastLoaded(load);
      load.set(broker, (load.get(broker) ?? 0) + 1);
      recoveries.push({ partition, broker, replica: undefined, holders: [broker.nodeId] });
    }
  }
  return { recoveries, isElecting };
}

function leastLoaded(load: ReadonlyMap<Survivor, number>): Survivor {
  const [first] = [...load].toSorted(([a, loadA], [b, loadB]) => {
    return Number(b.takesPartitions) - Number(a.takesPartitions) || loadA - loadB;
  });
  return first?.[0] as Survivor;
}
