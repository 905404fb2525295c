/**
 * Message handling of a candidate or pre-candidate, which counts votes until it wins, loses or sees a leader.
 */
import { requestVotes } from './election.ts';
import { handleAppend, handleHeartbeat, handleSnapshot } from './follower.ts';
import { NONE, type Message } from './message.ts';
import type { Raft, StepOutcome } from './raft.ts';
import { broadcastAppend } from './replication.ts';

export function stepCandidate(raft: Raft, message: Message): StepOutcome {
  switch (message.type) {
    case 'MsgApp':
      raft.becomeFollower(raft.term, message.from);
      handleAppend(raft, message);
      return 'accepted';
    case 'MsgHeartbeat':
      raft.becomeFollower(raft.term, message.from);
      handleHeartbeat(raft, message);
      return 'accepted';
    case 'MsgSnap':
      raft.becomeFollower(raft.term, message.from);
      handleSnapshot(raft, message);
      return 'accepted';
    case 'MsgVoteResp':
      if (raft.role === 'StateCandidate') countVote(raft, message);
      return 'accepted';
    case 'MsgPreVoteResp':
      // A candidate may still receive responses to the pre-vote that it has already won. A grant carries the
      // requested term, which is in the future, so a grant for the current term belongs to an earlier
      // pre-vote.
      if (raft.role === 'StatePreCandidate' && (message.reject || message.term > raft.term))
        countVote(raft, message);
      return 'accepted';
    case 'MsgProp':
    case 'MsgReadIndex':
      return 'dropped';
    default:
      return 'accepted';
  }
}

function countVote(raft: Raft, { from, reject }: Message): void {
  const { tracker } = raft;
  tracker.recordVote(from, !reject);
  switch (tracker.tally().result) {
    case 'VotePending':
      return;
    case 'VoteWon':
      if (!raft.promotable) {
        // During the election this node learned that it was removed or is no longer a voter.
        raft.becomeFollower(raft.term, NONE);
      } else if (raft.role === 'StatePreCandidate') {
        requestVotes(raft, 'election');
      } else if (tracker.hasVoted(raft.id)) {
        // The node's own vote must be durable first. If a crash lost that vote, the node could be elected
        // again in the same term and write different entries at the same term and index.
        raft.becomeLeader();
        broadcastAppend(raft);
      }
      return;
    case 'VoteLost':
      raft.becomeFollower(raft.term, NONE);
  }
}
