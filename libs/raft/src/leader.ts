/** Message handling of a leader, which accepts proposals, replicates them and sends heartbeats. */
import { broadcastHeartbeat, handleRead, handleRoundConfirmed } from './leader-reads.ts';
import { NONE, type Message } from './message.ts';
import type { Progress } from './progress.ts';
import { propose } from './proposal.ts';
import type { Raft, StepOutcome } from './raft.ts';
import { handleAppendResponse, sendAppend } from './replication.ts';
import { transferLeadership } from './transfer.ts';

export function stepLeader(raft: Raft, message: Message): StepOutcome {
  switch (message.type) {
    case 'MsgBeat':
      broadcastHeartbeat(raft);
      return 'accepted';
    case 'MsgCheckQuorum':
      checkQuorum(raft);
      return 'accepted';
    case 'MsgProp':
      return propose(raft, message.entries);
    case 'MsgReadIndex':
      return handleRead(raft, message);
    default: {
      const progress = raft.tracker.get(message.from);
      if (progress !== undefined) stepMember(raft, progress, message);
      return 'accepted';
    }
  }
}

/** Handles the messages that concern one member's progress. */
function stepMember(raft: Raft, progress: Progress, message: Message): void {
  switch (message.type) {
    case 'MsgAppResp':
      handleAppendResponse(raft, progress, message);
      return;
    case 'MsgHeartbeatResp':
      handleHeartbeatResponse(raft, progress, message);
      return;
    case 'MsgSnapStatus':
      handleSnapshotStatus(progress, message);
      return;
    case 'MsgUnreachable':
      // Messages in flight were probably lost, so probe before sending more.
      if (progress.state === 'StateReplicate') progress.becomeProbe();
      return;
    case 'MsgTransferLeader':
      transferLeadership(raft, message.from, progress);
      return;
    default:
      return;
  }
}

function handleHeartbeatResponse(raft: Raft, progress: Progress, message: Message): void {
  progress.recentActive = true;
  progress.paused = false;
  // Send even if the window is full: an empty append detects that all in-flight messages were lost.
  if (progress.match < raft.log.lastIndex || progress.state === 'StateProbe') sendAppend(raft, message.from);
  if (message.readRound > 0) handleRoundConfirmed(raft, message);
}

function handleSnapshotStatus(progress: Progress, { reject }: Message): void {
  if (progress.state !== 'StateSnapshot') return;
  if (reject) progress.pendingSnapshot = 0;
  progress.becomeProbe();
  // Wait for the response to the snapshot or, if the transfer failed, for the next heartbeat response.
  progress.paused = true;
}

/** Steps down unless a quorum was recently active, and resets the activity flags for the next check. */
function checkQuorum(raft: Raft): void {
  if (!raft.tracker.quorumActive()) raft.becomeFollower(raft.term, NONE);
  for (const id of raft.tracker.ids) {
    const progress = raft.tracker.get(id);
    if (progress !== undefined && id !== raft.id) progress.recentActive = false;
  }
}
