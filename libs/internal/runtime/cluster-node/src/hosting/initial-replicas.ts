/** Decides which replicas a starting broker opens, and with which initial Raft membership. */
import {
  FULL_COPY_MEMBERS_MAX,
  initialGroupMembers,
  SINCE_VERSION,
  type ControlState,
  type InitialCluster,
} from '@ringwatch/cluster';
import { confStateOf, type ConfState, type NodeId } from '@ringwatch/raft';
import { numberOf } from '../node-id.ts';
import { holds } from './replica-reconciler.ts';

/** Returns the Raft group id of a partition. */
export function groupIdOf(partition: number): number {
  return partition + 1;
}

/** Returns a partition's membership at bootstrap, or undefined if `self` must be added to the group. */
export function bootstrapMembers(
  founding: InitialCluster,
  partition: number,
  self: NodeId,
): ConfState | undefined {
  const { members, replicas } = founding;
  const voters = (replicas[partition] ?? []).map((id) => numberOf(founding, id));
  const isOld = members.some(({ version }) => version < SINCE_VERSION.copies);
  if (isOld || members.length <= FULL_COPY_MEMBERS_MAX) return initialGroupMembers(founding, self, voters);
  return voters.includes(self) ? confStateOf(voters) : undefined;
}

/**
 * Returns the partitions to open at the start: the recorded copies, and every partition that has a log. A
 * released one among these is then dropped.
 * @param logs the ids of the groups that have a log on this broker.
 */
export function initialPartitions(
  state: ControlState,
  self: string,
  logs: readonly number[],
): readonly number[] {
  const all = [...state.placements.keys()];
  return all.filter((partition) => holds(state, partition, self) || logs.includes(groupIdOf(partition)));
}
