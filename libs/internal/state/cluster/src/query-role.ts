import type { NodeId } from '@ringwatch/raft';
import type { ControlState } from './control-state.ts';

/**
 * A `primary` serves queries. The `standby` has a head too, so that queries stay fast when the primary fails.
 * A `reserve` has a head only while it is queried.
 */
export type QueryRole = 'primary' | 'standby' | 'reserve';

/**
 * While every broker holds every partition, the control leader is the only primary, because its rules need a
 * head anyway. The standby is the other member with the lowest node id, which is also the first to campaign
 * and the first to receive a transfer. In a larger cluster, each broker evaluates its own partitions.
 * @param leader the leader of the control group
 */
export function queryRoleOf(
  { members, copies }: Pick<ControlState, 'members' | 'copies'>,
  self: NodeId,
  leader: NodeId,
): QueryRole {
  if (self === leader || copies?.isFullyReplicated === false) return 'primary';
  for (const { nodeId, state } of members.values())
    if (nodeId < self && nodeId !== leader && state === 'active') return 'reserve';
  return 'standby';
}
