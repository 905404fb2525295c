/** Computes a migration plan: the hash ranges whose owner differs between two rings. */
import type { HashRing, RingMember, RingRange } from './hash-ring.ts';

/** Keys whose xxh32 is between `start` and `end`, inclusive, move from one member to another. */
export interface RingMove {
  readonly start: number;
  readonly end: number;
  /** Undefined when the ring was empty. */
  readonly from: RingMember | undefined;
  readonly to: RingMember | undefined;
}

/** Returns the moves that turn one ring into the other, in position order. */
export function movesBetween(from: HashRing, to: HashRing): readonly RingMove[] {
  const moves: RingMove[] = [];
  const [before, after] = [[...from.ranges()], [...to.ranges()]];
  let [a, b, start] = [0, 0, 0];
  while (a < before.length || b < after.length) {
    const [old, next] = [before[a], after[b]];
    const end = Math.min(endOf(old), endOf(next));
    if (old?.owner.id !== next?.owner.id) append(moves, { start, end, from: old?.owner, to: next?.owner });
    if (endOf(old) === end) a++;
    if (endOf(next) === end) b++;
    start = end + 1;
  }
  return moves;
}

function endOf(range: RingRange | undefined): number {
  return range?.end ?? Number.POSITIVE_INFINITY;
}

/** Appends a move, merging it into the previous move if they are adjacent and have the same members. */
function append(moves: RingMove[], move: RingMove): void {
  const last = moves.at(-1);
  const canMerge =
    last?.end === move.start - 1 && last.from?.id === move.from?.id && last.to?.id === move.to?.id;
  if (canMerge) moves.splice(-1, 1, { ...move, start: last.start });
  else moves.push(move);
}
