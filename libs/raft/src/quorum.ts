/**
 * Commit index and vote result of a majority quorum (Raft §5.2, §5.4) or a joint quorum (§6). An empty half
 * of a joint configuration imposes no constraint.
 */
import type { NodeId } from './message.ts';

/** Outcome of a vote. `VotePending` means that the missing votes can still decide it. */
export type VoteResult = 'VotePending' | 'VoteLost' | 'VoteWon';

/** The voters of a configuration. `votersOutgoing` is empty unless the configuration is joint. */
export interface Electorate {
  readonly voters: readonly NodeId[];
  readonly votersOutgoing: readonly NodeId[];
}

/** Returns the last index that a voter has acknowledged, or undefined if it is unknown. */
export interface AckedIndexer {
  ackedIndex(id: NodeId): number | undefined;
}

const INSERTION_SORTED_MAX = 16;
/** Reusable sort buffer for small groups. Elements beyond the group size are left over from earlier calls. */
const scratch = new Float64Array(INSERTION_SORTED_MAX);

/** Returns the highest index acknowledged by a majority of `voters`, or Infinity if there are no voters. */
export function majorityIndex(voters: readonly NodeId[], acked: AckedIndexer): number {
  const count = voters.length;
  if (count === 0) return Infinity;
  const indexes = count > INSERTION_SORTED_MAX ? new Float64Array(count) : scratch;
  for (let i = 0; i < count; i++) indexes[i] = acked.ackedIndex(voters[i] as NodeId) ?? 0;
  sortAscending(indexes, count);
  return indexes[count - ((count >> 1) + 1)] as number;
}

/** Returns the highest index acknowledged by a majority of both halves. */
export function committedIndex({ voters, votersOutgoing }: Electorate, acked: AckedIndexer): number {
  const incoming = majorityIndex(voters, acked);
  if (votersOutgoing.length === 0) return incoming;
  return Math.min(incoming, majorityIndex(votersOutgoing, acked));
}

/** Returns the result of a simple majority vote. A voter that is absent from `votes` has not voted. */
export function majorityVote(voters: readonly NodeId[], votes: ReadonlyMap<NodeId, boolean>): VoteResult {
  if (voters.length === 0) return 'VoteWon';
  let granted = 0;
  let missing = 0;
  for (const id of voters) {
    const vote = votes.get(id);
    if (vote === undefined) missing++;
    else if (vote) granted++;
  }
  const needed = (voters.length >> 1) + 1;
  if (granted >= needed) return 'VoteWon';
  return granted + missing >= needed ? 'VotePending' : 'VoteLost';
}

/** Returns the result of a joint vote, which is lost as soon as either half is lost. */
export function voteResult(
  { voters, votersOutgoing }: Electorate,
  votes: ReadonlyMap<NodeId, boolean>,
): VoteResult {
  const incoming = majorityVote(voters, votes);
  const outgoing = majorityVote(votersOutgoing, votes);
  if (incoming === outgoing) return incoming;
  return incoming === 'VoteLost' || outgoing === 'VoteLost' ? 'VoteLost' : 'VotePending';
}

/** Sorts the first `count` values in place. For small groups insertion sort is faster than `sort`. */
function sortAscending(values: Float64Array, count: number): void {
  if (count > INSERTION_SORTED_MAX) {
    values.sort();
    return;
  }
  for (let i = 1; i < count; i++) {
    const value = values[i] as number;
    let at = i;
    for (; at > 0 && (values[at - 1] as number) > value; at--) values[at] = values[at - 1] as number;
    values[at] = value;
  }
}
