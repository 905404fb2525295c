/**
 * Computes the next step that moves a partition from its current members to its desired members. The step
 * depends only on the current membership, so a new leader resumes where the previous one stopped.
 *
 * 1. One member changes at a time. It joins as a learner, catches up and is promoted before another leaves.
 * 2. No voter is removed until all desired voters have been promoted.
 * 3. The leader is removed last, after it has transferred leadership.
 * 4. Learners may stay in the group: they replicate the log but do not count towards the quorum.
 *
 * Tested by partition-move.spec.ts.
 */

/** The members of a partition's Raft group, as its leader sees them. `Id` is the type of a member's id. */
export interface GroupMembers<Id = string> {
  readonly leader: Id;
  readonly voters: readonly Id[];
  readonly learners: readonly Id[];
  /** Whether the member has all committed entries, apart from those in flight. */
  readonly isCaughtUp: (id: Id) => boolean;
}

export type MoveStep<Id = string> =
  | { readonly kind: 'add' | 'promote' | 'demote' | 'remove' | 'lead'; readonly id: Id }
  /** A learner has to catch up first. */
  | { readonly kind: 'wait'; readonly id: Id };

/**
 * Returns the next step towards the voters `wanted`, or undefined if the group has converged. The first of
 * `wanted` is the preferred leader.
 * @param following the members that should be learners.
 */
export function nextStep<Id>(
  wanted: readonly Id[],
  members: GroupMembers<Id>,
  following: readonly Id[] = [],
): MoveStep<Id> | undefined {
  const { leader, voters, learners, isCaughtUp } = members;
  const unwanted = learners.find((id) => !wanted.includes(id) && !following.includes(id));
  if (unwanted !== undefined) return { kind: 'remove', id: unwanted };
  const candidates = learners.filter((id) => wanted.includes(id));
  const ready = candidates.find(isCaughtUp);
  if (ready !== undefined) return { kind: 'promote', id: ready };
  const [behind] = candidates;
  if (behind !== undefined) return { kind: 'wait', id: behind };
  const missing = [...wanted, ...following].find((id) => !voters.includes(id) && !learners.includes(id));
  if (missing !== undefined) return { kind: 'add', id: missing };
  const surplus = voters.filter((id) => !wanted.includes(id));
  const other = surplus.find((id) => id !== leader);
  if (other !== undefined) return { kind: following.includes(other) ? 'demote' : 'remove', id: other };
  const successor = wanted[0] === leader ? undefined : wanted.find((id) => id !== leader && isCaughtUp(id));
  // A departing leader hands over to any caught-up voter; otherwise only the preferred leader takes over.
  const isDue = surplus.length > 0 || successor === wanted[0];
  return successor !== undefined && isDue ? { kind: 'lead', id: successor } : undefined;
}
