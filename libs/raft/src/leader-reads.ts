/** The leader's side of linearizable reads, both local and forwarded by followers. */
import { newMessage, NONE, type Message, type NodeId } from './message.ts';
import { committedIndex } from './quorum.ts';
import type { Raft, StepOutcome } from './raft.ts';

/**
 * Accepts a read request. A leader's commit index may be stale until it commits an entry in its own term, so
 * reads wait for that commit. This also applies to a single node, because the commit index is persisted
 * lazily.
 */
export function handleRead(raft: Raft, message: Message): StepOutcome {
  if (raft.earlyReads.length + raft.reads.pending >= raft.options.readsPendingMax) return 'dropped';
  if (!raft.hasCommittedInTerm) raft.earlyReads.push(message);
  else startRead(raft, message);
  return 'accepted';
}

/** Handles the reads that waited for the first commit of the term. */
export function releaseEarlyReads(raft: Raft): void {
  if (raft.earlyReads.length === 0 || !raft.hasCommittedInTerm) return;
  for (const message of raft.earlyReads.splice(0)) startRead(raft, message);
}

/** Handles a follower's confirmation that this node was leader when it sent round `message.readRound`. */
export function handleRoundConfirmed(raft: Raft, { from, readRound }: Message): void {
  const confirmed = raft.reads.ack(from, readRound, raft.id, raft.tracker.confState);
  for (const read of confirmed) respond(raft, read.from, read);
}

/** Sends heartbeats to all peers, carrying the newest round that a read waits for. */
export function broadcastHeartbeat(raft: Raft): void {
  const leases = raft.options.readOnly === 'lease-based' && !raft.tracker.isSoleVoter(raft.id);
  const round = leases ? raft.reads.begin(raft.ticks) : raft.reads.open;
  sendHeartbeats(raft, round);
}

function startRead(raft: Raft, { from, entries, logTerm }: Message): void {
  const index = raft.log.committed;
  if (formsQuorum(raft, logTerm === raft.term ? from : NONE) || holdsLease(raft)) {
    respond(raft, from, { entries, index });
    return;
  }
  if (!raft.reads.joinable) sendHeartbeats(raft, raft.reads.begin(raft.ticks));
  raft.reads.add(from, entries, index);
}

/**
 * The request of a reader in the leader's term is as good as a heartbeat response, because it was sent after
 * the read began. With up to three voters, a follower's read thus needs no round.
 */
function formsQuorum({ id, tracker }: Raft, reader: NodeId): boolean {
  const ackedIndex = (voter: NodeId): number => (voter === id || voter === reader ? 1 : 0);
  return committedIndex(tracker.confState, { ackedIndex }) > 0;
}

/**
 * Returns true if no other node can have been elected, assuming that clocks run at the same rate. The lease
 * is one tick shorter than the election timeout, because a follower may tick immediately after a heartbeat.
 */
function holdsLease({ options, reads, ticks, transferOffered }: Raft): boolean {
  if (options.readOnly !== 'lease-based' || transferOffered) return false;
  return ticks - reads.confirmedTick < options.electionTicks - 1;
}

function sendHeartbeats(raft: Raft, round: number): void {
  for (const id of raft.tracker.ids) {
    if (id === raft.id) continue;
    const progress = raft.tracker.get(id);
    if (progress === undefined) continue;
    const heartbeat = newMessage('MsgHeartbeat', raft.id, id);
    // Cap the commit index at `match`: beyond it, the follower's log may differ from the leader's.
    heartbeat.commit = Math.min(progress.match, raft.log.committed);
    heartbeat.readRound = round;
    raft.send(heartbeat);
    progress.sentCommit(heartbeat.commit);
  }
}

function respond(raft: Raft, from: NodeId, { entries, index }: Pick<Message, 'entries' | 'index'>): void {
  if (from === NONE || from === raft.id) {
    const [request] = entries;
    if (request !== undefined) raft.readStates.push({ index, context: request.data });
    return;
  }
  const response = newMessage('MsgReadIndexResp', raft.id, from);
  response.index = index;
  response.entries = entries;
  raft.send(response);
}
