/** Derives from the followers' progress which entries the leader must retain. */
import type { NodeId, Progress } from '@ringwatch/raft';

/**
 * Returns the lowest index still needed by an active follower or by a follower that is receiving a snapshot,
 * or Infinity if there is no such follower.
 */
export function firstNeeded(progress: ReadonlyMap<NodeId, Readonly<Progress>>): number {
  let first = Infinity;
  for (const { state, match, next, pendingSnapshot, recentActive } of progress.values()) {
    switch (state) {
      case 'StateSnapshot':
        first = Math.min(first, pendingSnapshot + 1);
        break;
      case 'StateProbe':
        // Use `next`: after a snapshot the probe starts there, even though `match` may be much lower.
        if (recentActive) first = Math.min(first, next);
        break;
      case 'StateReplicate':
        if (recentActive) first = Math.min(first, match + 1);
    }
  }
  return first;
}
