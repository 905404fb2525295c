/** Leader election (Raft §5.2, §5.4.1) and pre-vote (thesis §9.6). */
import { assert } from '@ringwatch/kernel';
import { newMessage, NONE, type Message } from './message.ts';
import type { Raft } from './raft.ts';

/** The kind of campaign: a pre-vote, a regular election, or an election for a leadership transfer. */
export type Campaign = 'pre-election' | 'election' | 'transfer';

const SCAN_BYTES = 1024 * 1024;

/**
 * Starts an election, unless this node is leader, is not promotable or has an unapplied membership change.
 */
export function campaign(raft: Raft, kind: Campaign): void {
  if (raft.isLeader() || !raft.promotable || hasUnappliedConfChange(raft)) return;
  // A node with an empty log is a voter only if a recovery has forced it to restart the group.
  if (raft.log.lastIndex > 0 && isBehindDeletedLog(raft, raft.log.lastIndex, raft.log.lastTerm)) return;
  requestVotes(raft, kind);
}

/** Requests a vote from every voter. The node's own vote counts only once it is durable. */
export function requestVotes(raft: Raft, kind: Campaign): void {
  if (kind === 'pre-election') raft.becomePreCandidate();
  else raft.becomeCandidate();
  const pre = kind === 'pre-election';
  const term = pre ? raft.term + 1 : raft.term;
  const { lastIndex, lastTerm } = raft.log;
  for (const id of raft.tracker.ids) {
    if (!raft.tracker.isVoter(id)) continue;
    if (id === raft.id) {
      raft.send(newMessage(pre ? 'MsgPreVoteResp' : 'MsgVoteResp', id, id, term));
      continue;
    }
    const request = newMessage(pre ? 'MsgPreVote' : 'MsgVote', raft.id, id, term);
    request.index = lastIndex;
    request.logTerm = lastTerm;
    request.transfer = kind === 'transfer';
    raft.send(request);
  }
}

/** Returns true if this node has heard from a leader so recently that it must not help elect another. */
export function inLease({ options, lead, electionElapsed }: Raft): boolean {
  return options.checkQuorum && lead !== NONE && electionElapsed < options.electionTicks;
}

/**
 * Responds to a vote request. Learners vote too: a learner may already have been promoted without knowing it,
 * and the group may need its vote for a quorum.
 */
export function castVote(raft: Raft, request: Message): void {
  const pre = request.type === 'MsgPreVote';
  const free =
    raft.vote === request.from ||
    (raft.vote === NONE && raft.lead === NONE) ||
    (pre && request.term > raft.term);
  const { index, logTerm } = request;
  const granted = free && raft.log.isUpToDate(index, logTerm) && !isBehindDeletedLog(raft, index, logTerm);
  // A grant carries the requested term, because a pre-candidate would ignore a response with an older term.
  const term = granted ? request.term : raft.term;
  const response = newMessage(pre ? 'MsgPreVoteResp' : 'MsgVoteResp', raft.id, request.from, term);
  response.reject = !granted;
  if (!granted && raft.options.commitByVote) {
    response.commit = raft.log.committed;
    response.logTerm = raft.log.term(raft.log.committed) ?? 0;
  }
  raft.send(response);
  if (granted && !pre) {
    raft.electionElapsed = 0;
    raft.vote = request.from;
  }
}

/**
 * Adopts the commit index from a vote rejection, which is valid in any term. This may commit a membership
 * change that the node had stored but not applied, which made it request votes from the wrong voters.
 */
export function learnCommitted({ role, log }: Raft, { commit, logTerm }: Message): void {
  if (role !== 'StateLeader' && log.matches(commit, logTerm)) log.commitTo(commit);
}

/** Whether a log that ends at `index` and `term` is less up to date than the one that this node deleted. */
function isBehindDeletedLog({ options: { deletedLog } }: Raft, index: number, term: number): boolean {
  return term < deletedLog.term || (term === deletedLog.term && index < deletedLog.index);
}

/** A node with a committed but unapplied membership change does not know the current voters. */
function hasUnappliedConfChange({ log }: Raft): boolean {
  let from = log.applied + 1;
  while (from <= log.committed) {
    const page = log.slice(from, log.committed + 1, SCAN_BYTES);
    assert(page !== undefined && page.length > 0, 'unapplied entries must not be compacted');
    if (page.some(({ type }) => type !== 'EntryNormal')) return true;
    from += page.length;
  }
  return false;
}
