/**
 * The preconditions of membership changes. Each function returns the refusal, or undefined if there is none.
 */
import type { Fault } from '@ringwatch/kernel';
import type { ClusterMember, ClusterTopology } from './cluster-topology.ts';
import type { ControlEntry, MemberProfile } from './control-entry.ts';
import { refusal, type CopyTable } from './copy-table.ts';
import { memberNameOf } from './member-names.ts';

/** The maximum number of members. */
export const BROKERS_MAX = 50;

interface MembershipState extends ClusterTopology {
  readonly clusterVersion: number;
  readonly copies: CopyTable | undefined;
}

export function joinRefusal(state: MembershipState, { id, version }: MemberProfile): Fault | undefined {
  const { clusterVersion, members, copies } = state;
  if (version < clusterVersion)
    return refusal('old_release', `the cluster has version ${clusterVersion}: upgrade the broker`);
  // A log below version 7 was written without this limit.
  if (copies === undefined || members.has(id) || members.size < BROKERS_MAX) return undefined;
  const detail = `cannot add ${id}: the cluster is at its limit of ${BROKERS_MAX} brokers; remove one first`;
  return refusal('too_many_members', detail);
}

export function leaveRefusal(state: MembershipState, id: string, isForced: boolean): Fault | undefined {
  const remaining = othersOf(state, id).filter((member) => member.state !== 'leaving');
  if (remaining.length === 0) return refusal('last_member', 'the last broker cannot leave');
  const down = remaining.filter((member) => member.state === 'down').length;
  // A member that is down does not count towards the quorum anyway.
  if (state.members.get(id)?.state === 'active' && down >= remaining.length / 2)
    return refusal(
      'majority_needed',
      'leaving would break the quorum: remove the brokers that are down first',
    );
  return isForced ? undefined : lastCopyRefusal(state, id);
}

export function lastCopyRefusal({ copies, members }: MembershipState, id: string): Fault | undefined {
  const last = members.get(id)?.isForcedOut === true ? [] : (copies?.lastCopiesOn(id) ?? []);
  if (last.length === 0) return undefined;
  const name = memberNameOf(members, id) ?? id;
  const detail =
    `cannot remove ${name}: it holds the last complete copy of partitions ${last.join(', ')}; ` +
    'keep it running until another broker has copied them, or use force to give up that history';
  return refusal('last_complete_copy', detail);
}

export function recoveryRefusal(
  { members, placements, copies: table }: MembershipState,
  { lost, copies }: ControlEntry & { kind: 'recover' },
): Fault | undefined {
  if (table === undefined)
    return refusal('old_cluster_version', 'cannot recover: the cluster has not migrated yet');
  const survives = (id: string): boolean => members.has(id) && !lost.includes(id);
  if (![...members.values()].some(({ id, state }) => survives(id) && state !== 'leaving'))
    return refusal('last_member', 'a recovery cannot remove the last broker');
  const invalid = copies.find(({ partition, id }) => placements[partition] === undefined || !survives(id));
  if (invalid === undefined) return undefined;
  return refusal('no_copy', `cannot recover partition ${invalid.partition} on ${invalid.id}; plan again`);
}

export function maintenanceRefusal(
  state: MembershipState,
  { id, isOn }: ControlEntry & { kind: 'maintenance' },
): Fault | undefined {
  const canLead = (member: ClusterMember): boolean =>
    member.state === 'active' && member.weight > 0 && member.inMaintenance !== true;
  if (!isOn || othersOf(state, id).some(canLead)) return undefined;
  return refusal('last_member', 'no other broker could lead');
}

function othersOf({ members }: MembershipState, id: string): readonly ClusterMember[] {
  return Array.from(members.values()).filter((member) => member.id !== id);
}
