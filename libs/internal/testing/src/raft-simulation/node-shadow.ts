/** The invariant checker's record of one node: its durable log, its votes and its acknowledgements. */
import type { ConfState, Entry, NodeId } from '@ringwatch/raft';

/** A node's written and durable log, and the votes and acknowledgements that it has sent. */
export interface Shadow {
  terms: number[];
  last: number;
  durableTerms: number[];
  durableLast: number;
  staged: Change[];
  /** First index of the in-flight flush and of the next flush; Infinity if there is none. */
  flushingFrom: number;
  stagedFrom: number;
  /**
   * Index of the last snapshot received from another node. Its state may be used before it is durable here.
   */
  received: number;
  acknowledged: { readonly index: number; readonly term: number };
  voted: { readonly term: number; readonly vote: NodeId };
  term: number;
  committed: number;
  applied: number;
  /** The configuration at the last change of the commit index, and after the last applied entry. */
  confState: ConfState | undefined;
  members: ConfState | undefined;
  /** The end of a log that the node deleted. The node does not vote for a candidate that is behind it. */
  deletedLog: { readonly index: number; readonly term: number } | undefined;
}

/** A log change that is not durable yet. */
export type Change =
  | { readonly kind: 'append'; readonly entries: readonly Entry[] }
  | { readonly kind: 'snapshot'; readonly index: number; readonly term: number };

/** Records that a change has become durable. */
export function makeDurable(shadow: Shadow, change: Change): void {
  if (change.kind === 'snapshot') {
    if (change.index > shadow.durableLast) shadow.durableTerms = [];
    shadow.durableTerms.length = change.index;
    shadow.durableTerms[change.index] = change.term;
    shadow.durableLast = change.index;
    return;
  }
  for (const { index, term } of change.entries) {
    shadow.durableTerms[index] = term;
    shadow.durableLast = index;
  }
  shadow.durableTerms.length = shadow.durableLast + 1;
}

/** True if the entry would survive a crash. Compacted entries were committed, so they count as durable. */
export function hasDurably({ durableTerms, durableLast }: Shadow, index: number, term: number): boolean {
  return index <= durableLast && (durableTerms[index] ?? term) === term;
}

/** True if `voter` would vote for `candidate`, judging by their durable logs only (Raft §5.4.1). */
export function mayLead(candidate: Shadow, voter: Shadow): boolean {
  const [own, its] = [lastTerm(candidate), lastTerm(voter)];
  const { term, index } = voter.deletedLog ?? { term: 0, index: 0 };
  if (own < term || (own === term && candidate.durableLast < index)) return false;
  return own > its || (own === its && candidate.durableLast >= voter.durableLast);
}

function lastTerm({ durableTerms, durableLast }: Shadow): number {
  return durableTerms[durableLast] ?? 0;
}
