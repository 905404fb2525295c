/** Removes lost members from the control state, and the former members from a restored cluster. */
import { migrateCluster, type RecoveredCopy } from '@ringwatch/cluster';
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
  copies: readonly RecoveredCopy[],
): Promise<void> {
  // The `recover` entry needs a table of copies, which the oldest clusters lack.
  await migrateCluster(control);
  const members = [...control.state.members.values()];
  const staying = members.filter((member) => !isLost(member.nodeId));
  const self = staying.find((member) => member.nodeId === nodeId);
  if (self?.state === 'leaving') await control.propose({ kind: 'state', id: self.id, state: 'active' });
  if (self !== undefined && staying.every(({ weight }) => weight === 0))
    await control.propose({ kind: 'weight', id: self.id, weight: 1 });
  const lost = members.filter((member) => isLost(member.nodeId));
  await control.propose({ kind: 'recover', lost: lost.map(({ id }) => id), copies });
}

/**
 * Recovers the partitions of a restored broker, which have no quorum without the former members.
 * @throws {Fault} as {@link forceQuorum}.
 */
export async function takeOverPartitions(
  partitions: Pick<ReplicaSet, 'local'>,
  local: LocalNode,
): Promise<void> {
  const isOther: IsLost = (node) => node !== local.nodeId;
  await Promise.all(
    partitions.local.values().map(async ({ group, replica }) => {
      if (!hasLostQuorum((await appliedMembers(group, local.clock)).voters, isOther)) return;
      await forceQuorum(group, isOther, local);
      replica.lostEnd();
    }),
  );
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
