/** Removes lost members from the control state, and the former members from a restored cluster. */
import type { RecoveredCopy } from '@ringwatch/cluster';
import { Fault, hasFeature } from '@ringwatch/kernel';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import type { ControlGroup } from '../membership/control-group.ts';
import { appliedMembers, forceQuorum, hasLostQuorum, type IsLost, type LocalNode } from './force-quorum.ts';

/**
 * Marks the lost members as leaving. Keeps this broker active, with a weight if no survivor has one.
 * @param copies the replicas on which partitions recover. They count as complete from now on.
 */
export async function removeLostMembers(
  control: ControlGroup,
  isLost: IsLost,
  { nodeId }: LocalNode,
  copies: readonly RecoveredCopy[] = [],
): Promise<void> {
  const members = [...control.state.members.values()];
  const staying = members.filter((member) => !isLost(member.nodeId));
  const self = staying.find((member) => member.nodeId === nodeId);
  if (self?.state === 'leaving') await control.propose({ kind: 'state', id: self.id, state: 'active' });
  if (self !== undefined && staying.every(({ weight }) => weight === 0))
    await control.propose({ kind: 'weight', id: self.id, weight: 1 });
  const lost = members.filter((member) => isLost(member.nodeId));
  if (hasFeature(control.state.clusterVersion, 'coordinatedRecovery'))
    return control.propose({ kind: 'recover', lost: lost.map(({ id }) => id), copies });
  // Start with the members that are marked down, because the cluster does not wait for them.
  for (const { id } of lost.toSorted((a, b) => Number(b.state === 'down') - Number(a.state === 'down')))
    await control.propose({ kind: 'state', id, state: 'leaving' });
}

/**
 * Recovers the local partitions that have no quorum without the lost members.
 * @throws {Fault} `unavailable` if another surviving broker has a longer log and must run the recovery too.
 */
export async function recoverLocalPartitions(
  partitions: Pick<ReplicaSet, 'local'>,
  isLost: IsLost,
  local: LocalNode,
): Promise<void> {
  const hosted = [...partitions.local];
  const outcomes = await Promise.allSettled(
    hosted.map(async ([, one]) => {
      if (!hasLostQuorum((await appliedMembers(one.group, local.clock)).voters, isLost)) return;
      await forceQuorum(one.group, isLost, local);
      one.replica.lostEnd();
    }),
  );
  const open = hosted.flatMap(([partition], i) => (outcomes[i]?.status === 'rejected' ? [partition] : []));
  if (open.length > 0) throw longerLogFault(`partitions ${open.join(', ')}`);
}

export function longerLogFault(groups: string): Fault {
  const detail = `run the recovery on the other surviving brokers too: they have longer logs for ${groups}`;
  return new Fault('unavailable', detail, { reason: 'not_recovered' });
}

/**
 * Makes a broker that was restored from a snapshot the only member, with a copy of every partition. Call it
 * before the partitions are opened, because the control state decides which of them this broker keeps.
 */
export async function takeOverControlGroup(
  control: ControlGroup,
  id: string,
  local: LocalNode,
): Promise<void> {
  const isOther: IsLost = (node) => node !== local.nodeId;
  await forceQuorum(control.group, isOther, local);
  const copies = control.state.placements.map((_, partition) => ({ partition, id }));
  await removeLostMembers(control, isOther, local, copies);
}
