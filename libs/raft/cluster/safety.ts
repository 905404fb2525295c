/**
 * Checks Raft's safety properties (figure 3 of the paper) across a cluster after every step. The checker
 * reads each node's own status, and records every write and applied entry so that it also detects conflicts
 * with much earlier events.
 *
 * 1. Election safety: there is at most one leader per term.
 * 2. Log matching: a term and an index identify the same entry, with the same predecessor, in every log.
 * 3. Leader completeness: a new leader's log has every entry that was committed before its term.
 * 4. State machine safety: no two members apply different entries at the same index.
 * 5. Durability: an entry that a leader commits is stored on a quorum (both quorums if joint).
 * 6. The term and commit index never decrease, the vote never changes within a term, and applied <= committed
 *    <= last index.
 */
import { assert } from '@ringwatch/kernel';
import {
  describeEntry,
  majorityVote,
  type ConfState,
  type Entry,
  type HardState,
  type NodeId,
  type Snapshot,
} from '../src/index.ts';
import type { Member, Observer } from './member.ts';

export class Safety implements Observer {
  /** Event counts across all members. */
  readonly events = { elections: 0, truncations: 0, snapshots: 0, changes: 0, commits: 0 };
  readonly #members: () => Iterable<Member>;
  readonly #leaders = new Map<number, NodeId>();
  /** Description of each written entry and its predecessor's term, keyed by term and index. */
  readonly #written = new Map<string, string>();
  readonly #appliedAt = new Map<number, string>();
  /** Term of the entry committed at an index, and the term in which it was committed. */
  readonly #committed: { readonly term: number; readonly during: number }[] = [];
  readonly #seen = new Map<NodeId, HardState>();
  readonly #confStates = new Map<NodeId, ConfState>();

  constructor(members: () => Iterable<Member>) {
    this.#members = members;
  }

  /** Highest index that any node has committed. */
  get committed(): number {
    return this.#committed.length - 1;
  }

  /** Checks the invariants after `member` has taken a step. */
  check(member: Member): void {
    if (!member.up) return;
    const { id, node } = member;
    const { hardState, applied, confState } = node.status();
    assert(applied <= hardState.commit, `${id} has applied ${applied}, committed ${hardState.commit}`);
    assert(hardState.commit <= node.lastIndex, `${id} has a commit index beyond its last log index`);
    const before = this.#seen.get(id);
    if (before !== undefined) checkOrder(id, before, hardState);
    if (node.isLeader) this.#checkLeader(member, hardState.term);
    if (hardState.commit > (before?.commit ?? 0)) this.#checkCommit(member, before?.commit ?? 0, confState);
    this.#seen.set(id, hardState);
    this.#confStates.set(id, confState);
  }

  started(member: Member): void {
    // A restart may lose in-memory state, but not stored state.
    this.#seen.set(member.id, member.storage.initialState().hardState);
    this.#confStates.delete(member.id);
  }

  writing({ storage }: Member, entries: readonly Entry[], snapshot: Snapshot | undefined): void {
    if (snapshot !== undefined) this.events.snapshots++;
    const [first] = entries;
    if (first === undefined) return;
    if (first.index <= storage.lastIndex()) this.events.truncations++;
    let before = storage.term(first.index - 1);
    for (const entry of entries) {
      const at = `${entry.term}/${entry.index}`;
      const found = `${describeEntry(entry)} after term ${before}`;
      const known = this.#written.get(at);
      assert(known === undefined || known === found, `log mismatch at ${at}: ${known} versus ${found}`);
      this.#written.set(at, found);
      before = entry.term;
    }
  }

  applied({ id }: Member, entry: Entry): void {
    if (entry.type !== 'EntryNormal') this.events.changes++;
    const found = describeEntry(entry);
    const known = this.#appliedAt.get(entry.index);
    assert(
      known === undefined || known === found,
      `${id} applies ${found}, but another node applied ${known}`,
    );
    this.#appliedAt.set(entry.index, found);
  }

  #checkLeader({ id, node }: Member, term: number): void {
    const leader = this.#leaders.get(term);
    assert(leader === undefined || leader === id, `${id} and ${leader} lead in term ${term}`);
    if (leader !== undefined) return;
    this.#leaders.set(term, id);
    this.events.elections++;
    for (const [index, committed] of this.#committed.entries()) {
      if (committed === undefined || committed.during >= term) continue;
      const own = node.entryTerm(index);
      // A compacted entry was committed, and was already compared at that time.
      const complete = own === undefined ? index < node.lastIndex : own === committed.term;
      assert(complete, `leader ${id} of term ${term} lacks the committed entry at ${index}`);
    }
  }

  #checkCommit({ id, node, storage }: Member, from: number, confState: ConfState): void {
    const { commit, term } = node.status().hardState;
    for (let index = from + 1; index <= commit; index++) {
      const own = node.entryTerm(index);
      if (own === undefined) continue;
      const known = this.#committed[index]?.term;
      assert(
        known === undefined || known === own,
        `${id} commits term ${own} at ${index}, but another node committed term ${known}`,
      );
      if (known === undefined) this.events.commits++;
      this.#committed[index] ??= { term: own, during: term };
    }
    if (!node.isLeader || storage.snapshot().index >= commit) return;
    const entryTerm = node.entryTerm(commit);
    assert(entryTerm === term, `leader ${id} counted replicas for an entry of term ${entryTerm} in ${term}`);
    const before = this.#confStates.get(id) ?? confState;
    assert(
      this.#isDurable(confState, commit, term) || this.#isDurable(before, commit, term),
      `leader ${id} committed ${commit}, which is not on a majority's disks`,
    );
  }

  #isDurable({ voters, votersOutgoing }: ConfState, index: number, term: number): boolean {
    const has = new Map<NodeId, boolean>();
    for (const { id, storage } of this.#members()) {
      has.set(id, storage.term(index) === term || storage.snapshot().index >= index);
    }
    return majorityVote(voters, has) === 'VoteWon' && majorityVote(votersOutgoing, has) === 'VoteWon';
  }
}

function checkOrder(id: NodeId, before: HardState, now: HardState): void {
  assert(now.term >= before.term, `the term of ${id} decreased`);
  assert(now.commit >= before.commit, `the commit index of ${id} decreased`);
  const sameVote = now.term > before.term || before.vote === 0 || now.vote === before.vote;
  assert(sameVote, `${id} voted for ${before.vote} and ${now.vote} in term ${now.term}`);
}
