import { toFault } from '@ringwatch/kernel';
import {
  decodeConfChange,
  NO_DATA,
  type ConfChange,
  type ConfState,
  type Entry,
  type NodeId,
  type RawNode,
} from '@ringwatch/raft';
import type { GroupSettings } from './group-options.ts';

/**
 * Applies `entry` if it is a membership change. Every replica rejects the same invalid changes, because all
 * replicas derive the same configuration from the same log.
 */
export function applyMembership(
  node: RawNode,
  entry: Entry,
  { id, logger, onMembers }: Pick<GroupSettings, 'id' | 'logger' | 'onMembers'>,
): void {
  const change = entry.type === 'EntryNormal' ? undefined : decodeConfChange(entry);
  if (change === undefined) return;
  try {
    onMembers(node.applyConfChange(change));
  } catch (error) {
    const fault = toFault(error);
    if (fault.code !== 'failed_precondition') throw error;
    logger.warn({ group: id, fault: fault.message }, 'skipped an invalid membership change');
  }
}

/**
 * Forces permanently `lost` voters out of a group that has no quorum left. This voids Raft's guarantees:
 * entries that only the lost voters had are gone, and those voters must never return. The change exists only
 * in memory until the next leader writes it to the log.
 *
 * All surviving members become voters, because any of them may have entries that the others lack.
 */
export function forceRemoveVoters(
  node: RawNode,
  lost: readonly NodeId[],
  { onMembers }: Pick<GroupSettings, 'onMembers'>,
): void {
  for (const change of changesWithout(node.status().confState, node.id, lost))
    onMembers(node.applyConfChange({ ...change, context: NO_DATA }));
}

/** Returns the ordered changes that remove the `lost` voters and promote all survivors, including `self`. */
export function changesWithout(
  { voters, learners }: ConfState,
  self: NodeId,
  lost: readonly NodeId[],
): readonly Omit<ConfChange, 'context'>[] {
  const promoted = [...learners, self].filter((id) => !lost.includes(id) && !voters.includes(id));
  const change = (type: 'ConfChangeAddNode' | 'ConfChangeRemoveNode', nodeId: NodeId) =>
    ({ kind: 'v1', type, nodeId }) as const;
  return [
    ...Array.from(new Set(promoted), (id) => change('ConfChangeAddNode', id)),
    ...voters.filter((id) => lost.includes(id)).map((id) => change('ConfChangeRemoveNode', id)),
  ];
}
