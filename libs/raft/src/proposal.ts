/** Validates proposals and appends them to the leader's log. */
import { Fault } from '@ringwatch/kernel';
import { asV2, decodeConfChange, type ConfChange, type ConfChangeV2 } from './conf-change.ts';
import { changeMembership, isJoint } from './membership.ts';
import { NO_DATA, NONE, type Entry } from './message.ts';
import type { Raft, StepOutcome } from './raft.ts';
import { broadcastAppend } from './replication.ts';

/** An entry that has no term or index yet. */
export type Proposal = Pick<Entry, 'type' | 'data'>;

const REFUSED: Proposal = { type: 'EntryNormal', data: NO_DATA };

/**
 * Appends `proposals` and replicates them. They are dropped during a leadership transfer, after this node was
 * removed from the group, or if they would exceed `uncommittedBytesMax`.
 */
export function propose(raft: Raft, proposals: readonly Proposal[]): StepOutcome {
  if (raft.tracker.get(raft.id) === undefined || raft.leadTransferee !== NONE) return 'dropped';
  const { pendingConfIndex } = raft;
  const plain = proposals.every(({ type }) => type === 'EntryNormal');
  if (!raft.appendOwn(plain ? proposals : validateProposals(raft, proposals))) {
    raft.pendingConfIndex = pendingConfIndex;
    return 'dropped';
  }
  broadcastAppend(raft);
  return 'accepted';
}

/**
 * Returns the reason why a change is not allowed now, or undefined if it is allowed.
 * - `pending`: another change is unapplied, or a joint configuration has not been left. Two concurrent
 *   changes could produce quorums that do not intersect.
 * - A fault: applying the change would fail. It must not be appended, or it would fail on every node.
 */
export function changeRefusal(raft: Raft, change: ConfChange | ConfChangeV2): 'pending' | Fault | undefined {
  if (raft.options.disableConfChangeValidation) return undefined;
  if (raft.pendingConfIndex > raft.log.applied) return 'pending';
  const { confState } = raft.tracker;
  const leaves = asV2(change).changes.length === 0;
  if (isJoint(confState) && !leaves) return 'pending';
  if (!isJoint(confState) && leaves)
    return new Fault(
      'failed_precondition',
      'the membership change is empty, and there is no joint configuration to leave',
    );
  try {
    changeMembership(confState, change);
    return undefined;
  } catch (error) {
    if (error instanceof Fault) return error;
    throw error;
  }
}

/** Returns the proposals, with each rejected membership change replaced by an empty entry. */
function validateProposals(raft: Raft, proposals: readonly Proposal[]): Proposal[] {
  const from = raft.log.lastIndex + 1;
  return proposals.map((proposal, i) => {
    if (proposal.type === 'EntryNormal') return proposal;
    const change = unlessFault(() => decodeConfChange(proposal));
    if (change === undefined || changeRefusal(raft, change) !== undefined) return REFUSED;
    raft.pendingConfIndex = from + i;
    return proposal;
  });
}

function unlessFault<T>(attempt: () => T): T | undefined {
  try {
    return attempt();
  } catch (error) {
    if (error instanceof Fault) return undefined;
    throw error;
  }
}
