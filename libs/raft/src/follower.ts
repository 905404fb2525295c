/** Message handling of a follower, which replicates the leader's log and forwards requests to the leader. */
import { campaign } from './election.ts';
import { newMessage, NONE, type Message } from './message.ts';
import type { Raft, StepOutcome } from './raft.ts';

export function stepFollower(raft: Raft, message: Message): StepOutcome {
  switch (message.type) {
    case 'MsgApp':
      follow(raft, message);
      handleAppend(raft, message);
      return 'accepted';
    case 'MsgHeartbeat':
      follow(raft, message);
      handleHeartbeat(raft, message);
      return 'accepted';
    case 'MsgSnap':
      follow(raft, message);
      handleSnapshot(raft, message);
      return 'accepted';
    case 'MsgProp':
      return raft.options.disableProposalForwarding ? 'dropped' : forwardToLeader(raft, message);
    case 'MsgTransferLeader':
    case 'MsgReadIndex':
      return forwardToLeader(raft, message);
    case 'MsgReadIndexResp': {
      const [request] = message.entries;
      if (request !== undefined) raft.readStates.push({ index: message.index, context: request.data });
      return 'accepted';
    }
    case 'MsgForgetLeader':
      // The leader's lease relies on this node not voting, so it must not forget the leader.
      if (raft.options.readOnly !== 'lease-based') raft.lead = NONE;
      return 'accepted';
    case 'MsgTimeoutNow':
      // The leader requested this election, so no pre-vote is needed.
      campaign(raft, 'transfer');
      return 'accepted';
    default:
      return 'accepted';
  }
}

/** Appends the leader's entries, or rejects them with a hint of where the logs may match (Raft §5.3). */
export function handleAppend(raft: Raft, message: Message): void {
  const { log } = raft;
  const response = newMessage('MsgAppResp', raft.id, message.from);
  if (message.index < log.committed) {
    response.index = log.committed;
  } else {
    const agreed = log.appendAfter(message.index, message.logTerm, message.entries, message.commit);
    response.index = agreed ?? message.index;
    if (agreed === undefined) {
      // The leader's terms up to this index are at most `logTerm`, so skip local entries with higher terms.
      const guess = log.findMatchHint(Math.min(message.index, log.lastIndex), message.logTerm);
      response.reject = true;
      response.rejectHint = guess.index;
      response.logTerm = guess.term;
    }
  }
  raft.send(response);
}

export function handleHeartbeat(raft: Raft, message: Message): void {
  // The commit index of a delayed heartbeat may rest on what the deleted log had acknowledged.
  if (message.commit > raft.options.deletedLog.index) raft.log.commitTo(message.commit);
  const response = newMessage('MsgHeartbeatResp', raft.id, message.from);
  response.readRound = message.readRound;
  raft.send(response);
}

/** Replaces the log with the snapshot, or responds with the commit index if the snapshot is not installed. */
export function handleSnapshot(raft: Raft, message: Message): void {
  const restored = restore(raft, message);
  const response = newMessage('MsgAppResp', raft.id, message.from);
  response.index = restored ? raft.log.lastIndex : raft.log.committed;
  raft.send(response);
}

/**
 * Installs the snapshot if needed. A snapshot that does not list this node is accepted: the node joined
 * later, and a subsequent entry adds it.
 */
function restore(raft: Raft, { snapshot }: Message): boolean {
  const { log } = raft;
  if (snapshot === undefined || snapshot.index <= log.committed) return false;
  // A membership change that is still being applied would land on top of the snapshot's membership.
  if (log.applying > log.applied) return false;
  if (log.matches(snapshot.index, snapshot.term)) {
    log.commitTo(snapshot.index);
    return false;
  }
  log.restore(snapshot);
  raft.adopt(snapshot.confState);
  return true;
}

function follow(raft: Raft, { from }: Message): void {
  raft.electionElapsed = 0;
  raft.lead = from;
}

function forwardToLeader(raft: Raft, message: Message): StepOutcome {
  if (raft.lead === NONE) return 'dropped';
  raft.send({ ...message, from: message.from === NONE ? raft.id : message.from, to: raft.lead });
  return 'accepted';
}
