/** Log replication from the leader to its followers, and the commit rule (Raft §5.3, §5.4.2). */
import { payloadBytes } from './entry-size.ts';
import { newMessage, NO_ENTRIES, type Entry, type Message, type NodeId } from './message.ts';
import type { Progress } from './progress.ts';
import type { Raft } from './raft.ts';
import { releaseEarlyReads } from './leader-reads.ts';

/** Sends every peer its next entries, or only the commit index if it has them all. */
export function broadcastAppend(raft: Raft): void {
  for (const id of raft.tracker.ids) {
    if (id !== raft.id) sendAppend(raft, id);
  }
}

/** Sends a peer its next entries, or only the commit index if it has them all. */
export function sendAppend(raft: Raft, to: NodeId): void {
  maybeSendAppend(raft, to, true);
}

/**
 * Like {@link sendAppend}, but skips an empty append unless `evenEmpty`. Returns true if it sent a message.
 */
export function maybeSendAppend(raft: Raft, to: NodeId, evenEmpty: boolean): boolean {
  const progress = raft.tracker.get(to);
  if (progress === undefined || progress.isPaused) return false;
  if (!evenEmpty && progress.next > raft.log.lastIndex) return false;
  const prevIndex = progress.next - 1;
  const prevTerm = raft.log.term(prevIndex);
  const entries = prevTerm === undefined ? undefined : nextEntries(raft, progress);
  if (entries === undefined || prevTerm === undefined) return sendSnapshot(raft, to, progress);
  if (entries.length === 0 && !evenEmpty) return false;
  const append = newMessage('MsgApp', raft.id, to);
  append.index = prevIndex;
  append.logTerm = prevTerm;
  append.entries = entries;
  append.commit = raft.log.committed;
  raft.send(append);
  progress.sentEntries(entries.length, payloadBytes(entries));
  progress.sentCommit(raft.log.committed);
  return true;
}

/** Handles an append response from a follower or from the leader's own storage. */
export function handleAppendResponse(raft: Raft, progress: Progress, message: Message): void {
  progress.recentActive = true;
  if (message.reject) {
    handleRejection(raft, progress, message);
    return;
  }
  // A response that does not advance `match` still returns a probed follower to replication.
  const recovered = progress.match === message.index && progress.state === 'StateProbe';
  if (!progress.acknowledged(message.index) && !recovered) return;
  resumeReplication(raft, progress, message.index);
  const own = message.from === raft.id;
  if (maybeCommit(raft)) {
    releaseEarlyReads(raft);
    broadcastAppend(raft);
  } else if (!own && progress.canBumpCommit(raft.log.committed)) {
    sendAppend(raft, message.from);
  }
  if (own) return;
  // The in-flight window has capacity again, possibly for several messages.
  while (maybeSendAppend(raft, message.from, false));
  if (message.from === raft.leadTransferee && progress.match === raft.log.lastIndex) {
    raft.sendTimeoutNow(message.from);
  }
}

/** Commits the quorum's index if that entry has the current term. Returns true if the commit advanced. */
export function maybeCommit(raft: Raft): boolean {
  return raft.log.maybeCommit(raft.tracker.committed(), raft.term);
}

/** After an acknowledgement, moves the follower to `StateReplicate` or frees its in-flight window. */
function resumeReplication(raft: Raft, progress: Progress, index: number): void {
  switch (progress.state) {
    case 'StateProbe':
      progress.becomeReplicate();
      return;
    case 'StateSnapshot':
      // It does not matter which snapshot the follower installed, as long as the log continues from it.
      if (progress.match + 1 < raft.log.firstIndex) return;
      progress.becomeProbe();
      progress.becomeReplicate();
      return;
    case 'StateReplicate':
      progress.inflights.freeTo(index);
  }
}

function handleRejection(
  raft: Raft,
  progress: Progress,
  { from, index, rejectHint, logTerm }: Message,
): void {
  // The follower's terms up to the hint are at most `logTerm`, so skip local entries with higher terms.
  const hint = logTerm > 0 ? raft.log.findMatchHint(rejectHint, logTerm).index : rejectHint;
  if (!progress.rejected(index, hint)) return;
  if (progress.state === 'StateReplicate') progress.becomeProbe();
  sendAppend(raft, from);
}

/** Returns the next entries to send: none if the window is full, or undefined if they are compacted. */
function nextEntries(raft: Raft, progress: Progress): readonly Entry[] | undefined {
  if (progress.state === 'StateReplicate' && progress.inflights.full) return NO_ENTRIES;
  return raft.log.entriesFrom(progress.next, raft.options.messageBytesMax);
}

/** Sends the latest snapshot, provided that one exists and the follower was recently active. */
function sendSnapshot(raft: Raft, to: NodeId, progress: Progress): boolean {
  if (!progress.recentActive) return false;
  const snapshot = raft.log.snapshot();
  if (snapshot === undefined || snapshot.index === 0) return false;
  progress.becomeSnapshot(snapshot.index);
  const message = newMessage('MsgSnap', raft.id, to);
  message.snapshot = snapshot;
  raft.send(message);
  return true;
}
