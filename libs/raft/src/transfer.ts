/** Leadership transfer (Raft thesis §3.10): bring the target's log up to date, then make it campaign. */
import { NONE, type NodeId } from './message.ts';
import type { Progress } from './progress.ts';
import type { Raft } from './raft.ts';
import { sendAppend } from './replication.ts';

/** Returns the most up-to-date recently active voter other than this node, or NONE. */
export function successorOf({ id: self, tracker }: Raft): NodeId {
  let [successor, furthest] = [NONE, -1];
  for (const id of tracker.ids) {
    const { match = 0, recentActive = false } = tracker.get(id) ?? {};
    if (id === self || !recentActive || !tracker.isVoter(id) || match <= furthest) continue;
    [successor, furthest] = [id, match];
  }
  return successor;
}

/** Starts a transfer to `to`. Proposals are dropped until it ends, for at most one election timeout. */
export function transferLeadership(raft: Raft, to: NodeId, progress: Progress): void {
  if (progress.isLearner || raft.leadTransferee === to) return;
  raft.leadTransferee = NONE;
  if (to === raft.id) return;
  raft.electionElapsed = 0;
  raft.leadTransferee = to;
  if (progress.match === raft.log.lastIndex) raft.sendTimeoutNow(to);
  else sendAppend(raft, to);
}
