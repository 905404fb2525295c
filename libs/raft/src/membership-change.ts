/**
 * Applies membership changes to a node and leaves joint configurations (Raft §6, thesis §4). A change takes
 * effect when it is *applied*, not when it is appended as in the paper. proposal.ts prevents a second change
 * from being appended before then.
 */
import { encodeConfChange, LEAVE_JOINT, type ConfChange, type ConfChangeV2 } from './conf-change.ts';
import { encodedBytes } from './entry-size.ts';
import { changeMembership } from './membership.ts';
import { NONE, type ConfState, type Entry, type Snapshot } from './message.ts';
import { propose } from './proposal.ts';
import type { Raft } from './raft.ts';
import { releaseEarlyReads } from './leader-reads.ts';
import { broadcastAppend, maybeCommit, maybeSendAppend } from './replication.ts';
import { successorOf } from './transfer.ts';

/**
 * Switches to the configuration that results from `change`.
 * @throws {Fault} `failed_precondition` if the change is invalid for the current configuration.
 */
export function applyConfChange(raft: Raft, change: ConfChange | ConfChangeV2): ConfState {
  const { tracker } = raft;
  tracker.change(changeMembership(tracker.confState, change), raft.log.lastIndex);
  const own = tracker.get(raft.id);
  if (!raft.isLeader()) return tracker.confState;
  if (own === undefined || own.isLearner) {
    if (raft.options.stepDownOnRemoval === 'hand-over') {
      const successor = successorOf(raft);
      if (successor !== NONE) raft.sendTimeoutNow(successor);
    }
    if (raft.options.stepDownOnRemoval !== false) raft.becomeFollower(raft.term, NONE);
    return tracker.confState;
  }
  // A smaller quorum may commit more entries. New members are probed without waiting for a heartbeat.
  if (maybeCommit(raft)) {
    releaseEarlyReads(raft);
    broadcastAppend(raft);
  } else {
    for (const id of tracker.ids) if (id !== raft.id) maybeSendAppend(raft, id, false);
  }
  if (!tracker.isVoter(raft.leadTransferee)) raft.leadTransferee = NONE;
  return tracker.confState;
}

/** Records that the application has applied `entries`. */
export function applied(raft: Raft, entries: readonly Entry[]): void {
  const last = entries.at(-1);
  if (last === undefined) return;
  appliedTo(raft, last.index, encodedBytes(entries));
  raft.freeUncommitted(entries);
}

/** Records that the snapshot is durable and that the application has restored it. */
export function appliedSnapshot(raft: Raft, { index }: Snapshot): void {
  raft.log.unstable.stableSnapshotTo(index);
  appliedTo(raft, index, 0);
}

function appliedTo(raft: Raft, index: number, bytes: number): void {
  const { log } = raft;
  log.appliedTo(Math.max(index, log.applied), bytes);
  leaveJointIfDue(raft);
}

/** Proposes to leave an auto-leave joint configuration once the change that entered it is applied. */
export function leaveJointIfDue(raft: Raft): void {
  const { autoLeave } = raft.tracker.confState;
  if (!autoLeave || raft.log.applied < raft.pendingConfIndex || !raft.isLeader()) return;
  // A leadership transfer drops this proposal. It is retried after a failed transfer or the next apply.
  propose(raft, [encodeConfChange(LEAVE_JOINT)]);
}
