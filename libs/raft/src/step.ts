/**
 * Entry point for every message. It applies the term rules (Raft §5.1), handles votes and storage responses,
 * and dispatches all other messages to the current role.
 */
import { stepCandidate } from './candidate.ts';
import { campaign, castVote, inLease, learnCommitted } from './election.ts';
import { stepFollower } from './follower.ts';
import { stepLeader } from './leader.ts';
import { applied, appliedSnapshot } from './membership-change.ts';
import { newMessage, NONE, type Message } from './message.ts';
import type { Raft, StepOutcome } from './raft.ts';

export function step(raft: Raft, message: Message): StepOutcome {
  if (message.reject && isVoteResponse(message)) learnCommitted(raft, message);
  if (message.term > raft.term && !followsHigherTerm(raft, message)) return 'accepted';
  if (message.term !== 0 && message.term < raft.term) {
    handleLowerTerm(raft, message);
    return 'accepted';
  }
  switch (message.type) {
    case 'MsgHup':
      campaign(raft, raft.options.preVote ? 'pre-election' : 'election');
      return 'accepted';
    case 'MsgVote':
    case 'MsgPreVote':
      castVote(raft, message);
      return 'accepted';
    case 'MsgStorageAppendResp':
      if (message.index !== 0) raft.log.unstable.stableTo(message.index, message.logTerm);
      if (message.snapshot !== undefined) appliedSnapshot(raft, message.snapshot);
      return 'accepted';
    case 'MsgStorageApplyResp':
      applied(raft, message.entries);
      return 'accepted';
    default:
      return stepRole(raft, message);
  }
}

function stepRole(raft: Raft, message: Message): StepOutcome {
  switch (raft.role) {
    case 'StateLeader':
      return stepLeader(raft, message);
    case 'StateFollower':
      return stepFollower(raft, message);
    case 'StateCandidate':
    case 'StatePreCandidate':
      return stepCandidate(raft, message);
  }
}

function isVoteResponse({ type }: Message): boolean {
  return type === 'MsgVoteResp' || type === 'MsgPreVoteResp';
}

/** Handles a message with a higher term, usually by becoming a follower. Returns false to ignore it. */
function followsHigherTerm(raft: Raft, { type, from, term, reject, transfer }: Message): boolean {
  switch (type) {
    case 'MsgPreVote':
      return transfer || !inLease(raft);
    case 'MsgVote':
      // A node with an active leader ignores the request: the candidate was merely partitioned.
      if (!transfer && inLease(raft)) return false;
      raft.becomeFollower(term, NONE);
      return true;
    case 'MsgPreVoteResp':
      // A granted pre-vote carries the requested future term. A rejection carries the sender's actual term.
      if (reject) raft.becomeFollower(term, NONE);
      return true;
    case 'MsgApp':
    case 'MsgHeartbeat':
    case 'MsgSnap':
      raft.becomeFollower(term, from);
      return true;
    default:
      raft.becomeFollower(term, NONE);
      return true;
  }
}

/** Handles a message from an earlier term. Some get a response, without which the sender would be stuck. */
function handleLowerTerm(raft: Raft, message: Message): void {
  const { checkQuorum, preVote } = raft.options;
  switch (message.type) {
    case 'MsgHeartbeat':
    case 'MsgApp':
      // Notify the stale leader of the new term. Vote requests may not, because it ignores them in its lease.
      if (checkQuorum || preVote) raft.send(newMessage('MsgAppResp', raft.id, message.from));
      return;
    case 'MsgPreVote': {
      const rejection = newMessage('MsgPreVoteResp', raft.id, message.from, raft.term);
      rejection.reject = true;
      raft.send(rejection);
      return;
    }
    case 'MsgStorageAppendResp':
      // Entries of an earlier term may have been overwritten since, but a snapshot is valid in every term.
      if (message.snapshot !== undefined) appliedSnapshot(raft, message.snapshot);
      return;
    default:
      return;
  }
}
