/**
 * The safety invariants of one Raft group (figure 3 of the Raft paper, and etcd's TLA+ specification),
 * checked against a shadow copy of each node's writes.
 *
 * 1. Election safety: a term has one leader, elected by that term's votes, and followers follow only it.
 * 2. Log matching: entries with the same index and term are identical, and so are all earlier entries.
 * 3. Leader completeness: a new leader has every entry that was ever committed.
 * 4. State machine safety: nodes at the same applied index have the same state.
 * 5. A committed entry is durable on a majority of the committing leader's voters, and on every node that
 *    could be elected afterwards.
 * 6. A node's last acknowledgement and its vote survive every crash. Its vote also survives the deletion
 *    of its log.
 * 7. Terms, commit indices and applied indices never decrease; applied <= committed <= last; applied entries
 *    are durable; a leader's `next` exceeds `match`; there is no gap between snapshot and log.
 * 8. A read is served at or after the index that was committed when it began.
 * 9. Nodes at the same applied index have the same membership.
 */
import { majorityVote, NONE, type ConfState, type Entry, type Message, type NodeId } from '@ringwatch/raft';
import type { GroupLog, RaftGroup } from '@ringwatch/raft-node';
import { hasDurably, makeDurable, mayLead, type Shadow } from './node-shadow.ts';

/** A violated invariant: the run has found a bug. */
export class Violation extends Error {
  override readonly name = 'Violation';
}

interface Known {
  readonly termBefore: number | undefined;
  readonly data: Uint8Array;
}

const TERMS_MAX = 2 ** 20;
/** Every group starts at this index, so no earlier entry can be lost. */
const FIRST_INDEX = 1;

export class RaftInvariants {
  readonly #shadows = new Map<NodeId, Shadow>();
  readonly #leaders = new Map<number, NodeId>();
  /** Each node's vote, by term. */
  readonly #votes = new Map<number, Map<NodeId, NodeId>>();
  /** The last vote of each node that has deleted its log. */
  readonly #votesAtRemoval = new Map<NodeId, Shadow['voted']>();
  /** Every entry that was ever written anywhere, by index and term. */
  readonly #entries = new Map<number, Known>();
  /** Terms of the committed entries, by index, and the terms in which they were committed. */
  readonly #committed: number[] = [];
  readonly #committedIn: number[] = [];
  readonly #states = new Map<number, number>();
  /** The configurations, as text, by index. */
  readonly #members = new Map<number, string>();
  /** Event counts, which show whether a run exercised anything. */
  truncations = 0;
  leaders = 0;
  installs = 0;
  configurations = 0;

  /** Hash of all applied states. Identical runs have the same fingerprint. */
  get fingerprint(): number {
    let hash = 0;
    for (const [index, state] of this.#states) hash = (Math.imul(hash, 31) + index + state) >>> 0;
    return hash;
  }

  /** Last index that any node has committed. */
  get committed(): number {
    return Math.max(0, this.#committed.length - 1);
  }

  /** Checks that a restarted node kept its acknowledgements and vote, then observes its writes. */
  watch(id: NodeId, log: GroupLog): void {
    const before = this.#shadows.get(id);
    const terms: number[] = [];
    for (let index = log.firstIndex - 1; index <= log.lastIndex; index++) terms[index] = log.term(index) ?? 0;
    const shadow: Shadow = {
      terms,
      last: log.lastIndex,
      durableTerms: terms.slice(),
      durableLast: log.lastIndex,
      staged: [],
      flushingFrom: Infinity,
      stagedFrom: Infinity,
      received: FIRST_INDEX,
      acknowledged: before?.acknowledged ?? { index: 0, term: 0 },
      voted: before?.voted ?? { term: 0, vote: NONE },
      term: log.hardState.term,
      committed: FIRST_INDEX,
      applied: FIRST_INDEX,
      confState: undefined,
      members: undefined,
      deletedLog: before?.deletedLog,
    };
    if (before !== undefined) checkDurability(id, log, shadow);
    this.#shadows.set(id, shadow);
    this.#intercept(log, shadow);
  }

  isWatching(id: NodeId): boolean {
    return this.#shadows.has(id);
  }

  /** Called when a node has opened the group. A node that deleted its log must still know its last vote. */
  opened(id: NodeId, log: GroupLog, deletedLog: Shadow['deletedLog']): void {
    this.#of(id).deletedLog = deletedLog;
    const voted = this.#votesAtRemoval.get(id);
    if (voted !== undefined) checkVote(id, log, voted);
  }

  /** Records that a node deletes its log. */
  removed(id: NodeId): void {
    const { voted } = this.#of(id);
    if (voted.term > 0) this.#votesAtRemoval.set(id, voted);
    this.#shadows.delete(id);
  }

  /** Starts a flush of the staged changes. The returned function records whether they became durable. */
  flushBegins(id: NodeId): (durable: boolean) => void {
    const shadow = this.#of(id);
    const { staged, stagedFrom } = shadow;
    shadow.staged = [];
    shadow.flushingFrom = stagedFrom;
    shadow.stagedFrom = Infinity;
    return (durable) => {
      shadow.flushingFrom = Infinity;
      if (durable) {
        for (const change of staged) makeDurable(shadow, change);
      } else {
        shadow.staged = [...staged, ...shadow.staged];
        shadow.stagedFrom = Math.min(stagedFrom, shadow.stagedFrom);
      }
    };
  }

  /** Marks all writes durable, because a flush may include changes that were staged after it began. */
  allDurable(id: NodeId): void {
    this.flushBegins(id)(true);
  }

  /** Checks an outgoing message. Acknowledgements and votes must be durable before they are sent. */
  sent(message: Message): void {
    const shadow = this.#shadows.get(message.from);
    if (shadow === undefined || message.reject) return;
    if (message.type === 'MsgAppResp' && message.index > 0) this.#acknowledged(message, shadow);
    if (message.type === 'MsgVoteResp') {
      const { term, to } = message;
      const { voted } = shadow;
      if (term > voted.term) shadow.voted = { term, vote: to };
      const votes = this.#votes.get(term) ?? new Map<NodeId, NodeId>();
      if ((votes.get(message.from) ?? to) !== to) fail(`${message.from} voted twice in term ${term}`);
      this.#votes.set(term, votes.set(message.from, to));
    }
  }

  /** A response to a deposed leader may refer to entries that have since been replaced. */
  #acknowledged({ from, index, term }: Message, shadow: Shadow): void {
    if (index <= shadow.durableLast) {
      const known = shadow.durableTerms[index];
      const { acknowledged } = shadow;
      // A late duplicate of an earlier acknowledgement retracts nothing, unless the entry was replaced since.
      if (index < acknowledged.index && hasDurably(shadow, acknowledged.index, acknowledged.term)) return;
      if (known !== undefined) shadow.acknowledged = { index, term: known };
    } else if (term === shadow.term) {
      fail(`${from} acknowledged entry ${index} before it was durable`);
    }
  }

  /** Starts a read. Call the returned function with the index at which the read was served. */
  readBegins(): (index: number) => void {
    const { committed } = this;
    return (index) => {
      if (index < committed)
        fail(`a read that began after ${committed} was committed was served at ${index}`);
    };
  }

  /** A state machine has applied up to `index`. */
  applied(id: NodeId, index: number, hash: number): void {
    const known = this.#states.get(index);
    if (known === undefined) this.#states.set(index, hash);
    else if (known !== hash) fail(`${id} has a different state at ${index}`);
  }

  /** Checks a node after each of its steps. */
  check(id: NodeId, group: RaftGroup): void {
    const shadow = this.#of(id);
    const { term, committed, applied, lastIndex } = group;
    if (term < shadow.term) fail(`the term of ${id} went back from ${shadow.term} to ${term}`);
    if (committed < shadow.committed && committed > 0)
      fail(`the commit index of ${id} went back to ${committed}`);
    if (applied < shadow.applied && applied > 0) fail(`the applied index of ${id} went back to ${applied}`);
    if (applied > committed || committed > lastIndex) {
      fail(`${id} has applied ${applied}, committed ${committed}, and ends at ${lastIndex}`);
    }
    if (applied > Math.max(shadow.durableLast, shadow.received)) {
      fail(`${id} has applied ${applied} before it was durable`);
    }
    const writtenFrom = Math.min(shadow.flushingFrom, shadow.stagedFrom);
    if (applied >= writtenFrom && writtenFrom > shadow.received) {
      fail(`${id} has applied ${applied} while entry ${writtenFrom} was being written`);
    }
    if (applied !== shadow.applied || shadow.members === undefined) this.#checkMembers(id, group, shadow);
    if (group.isLeader) this.#checkLeader(id, group);
    else if (group.lead !== NONE && (this.#leaders.get(term) ?? group.lead) !== group.lead)
      fail(`${id} follows ${group.lead}, but ${this.#leaders.get(term)} leads term ${term}`);
    if (committed > shadow.committed) this.#checkCommitted(id, group, shadow);
    shadow.term = term;
    shadow.committed = committed;
    shadow.applied = applied;
  }

  #checkLeader(id: NodeId, group: RaftGroup): void {
    const { term } = group;
    const leader = this.#leaders.get(term);
    if (leader === undefined) {
      this.#leaders.set(term, id);
      this.leaders++;
      this.#checkElected(id, group);
      this.#checkComplete(id, group);
    } else if (leader !== id) {
      fail(`${leader} and ${id} both led in term ${term}`);
    }
  }

  #checkElected(id: NodeId, group: RaftGroup): void {
    const votes = new Map([[id, true]]);
    for (const [voter, vote] of this.#votes.get(group.term) ?? []) votes.set(voter, vote === id);
    if (!isWon(group.status().confState, votes)) fail(`${id} leads term ${group.term} without a majority`);
  }

  #checkMembers(id: NodeId, group: RaftGroup, shadow: Shadow): void {
    const { applied } = group;
    shadow.members = group.status().confState;
    const members = JSON.stringify(shadow.members);
    const known = this.#members.get(applied);
    if (known === undefined) this.#members.set(applied, members);
    else if (known !== members) fail(`at ${applied} the members are ${members} on ${id}, expected ${known}`);
  }

  /** A leader of an obsolete term need not have the entries that later terms committed. */
  #checkComplete(id: NodeId, group: RaftGroup): void {
    for (let index = this.committed; index > 0; index--) {
      const committed = this.#committed[index];
      const earlier = (this.#committedIn[index] ?? Infinity) < group.term;
      if (committed === undefined || !earlier) continue;
      const own = group.entryTerm(index);
      if (own === undefined && index <= group.lastIndex) return;
      if (own !== committed) fail(`${id} leads term ${group.term} without entry ${index} of ${committed}`);
    }
  }

  #checkCommitted(id: NodeId, group: RaftGroup, shadow: Shadow): void {
    const { confState, progress } = group.status();
    for (let index = shadow.committed + 1; index <= group.committed; index++) {
      const term = group.entryTerm(index);
      if (term === undefined) continue;
      const known = this.#committed[index];
      if (known === undefined) {
        this.#committed[index] = term;
        this.#committedIn[index] = group.term;
        // The configuration may change in the same tick, right after the commit.
        const before = shadow.confState ?? confState;
        if (!this.#isDurable(index, term, confState) && !this.#isDurable(index, term, before)) {
          fail(`${id} committed ${index}, which is not durable on a majority`);
        }
        const electable = this.#electableWithout(index, term);
        if (electable !== undefined) {
          fail(`${id} committed ${index} of term ${term}, and ${electable} could be elected without it`);
        }
      } else if (known !== term) {
        fail(`${id} committed an entry of term ${term} at ${index}, where one of ${known} was`);
      }
    }
    if (shadow.confState !== undefined && shadow.confState !== confState) this.configurations++;
    shadow.confState = confState;
    for (const [member, { match, next }] of progress) {
      if (next <= match) fail(`${id} would send ${member} entry ${next}, which it has up to ${match}`);
    }
  }

  #isDurable(index: number, term: number, confState: ConfState): boolean {
    const votes = new Map<NodeId, boolean>();
    for (const [id, shadow] of this.#shadows) votes.set(id, hasDurably(shadow, index, term));
    return isWon(confState, votes);
  }

  /**
   * Returns a node that lacks the entry but could win an election among the voters it knows. A node with
   * unapplied committed entries does not campaign, because they may change its voters.
   */
  #electableWithout(index: number, term: number): NodeId | undefined {
    for (const [id, candidate] of this.#shadows) {
      const { members, applied, committed } = candidate;
      if (members === undefined || applied < committed || !isVoter(members, id)) continue;
      if (hasDurably(candidate, index, term)) continue;
      const votes = new Map<NodeId, boolean>();
      for (const [voter, shadow] of this.#shadows) votes.set(voter, mayLead(candidate, shadow));
      if (isWon(members, votes)) return id;
    }
    return undefined;
  }

  #intercept(log: GroupLog, shadow: Shadow): void {
    const append = log.append.bind(log);
    log.append = (entries, isTaken) => {
      append(entries, isTaken);
      this.#appended(shadow, entries);
    };
    const applySnapshot = log.applySnapshot.bind(log);
    log.applySnapshot = (meta) => {
      applySnapshot(meta);
      if (meta.index > FIRST_INDEX) this.installs++;
      if (meta.index > shadow.last) shadow.terms = [];
      shadow.terms.length = meta.index;
      shadow.terms[meta.index] = meta.term;
      shadow.last = meta.index;
      shadow.received = meta.index;
      shadow.staged.push({ kind: 'snapshot', index: meta.index, term: meta.term });
    };
  }

  #appended(shadow: Shadow, entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    if (first.index <= shadow.last) this.truncations++;
    for (const { index, term, data } of entries) {
      const termBefore = shadow.terms[index - 1];
      const key = index * TERMS_MAX + term;
      const known = this.#entries.get(key);
      if (known === undefined) this.#entries.set(key, { termBefore, data });
      else if (
        known.termBefore !== termBefore &&
        known.termBefore !== undefined &&
        termBefore !== undefined
      ) {
        fail(`logs with entry ${index} of term ${term} differ before it`);
      } else if (!equal(known.data, data)) fail(`there are two entries ${index} of term ${term}`);
      shadow.terms[index] = term;
      shadow.last = index;
    }
    shadow.terms.length = shadow.last + 1;
    shadow.staged.push({ kind: 'append', entries });
    shadow.stagedFrom = Math.min(shadow.stagedFrom, first.index);
  }

  #of(id: NodeId): Shadow {
    const shadow = this.#shadows.get(id);
    if (shadow === undefined) throw new Error(`node ${id} is not watched`);
    return shadow;
  }
}

/** A log may lack acknowledged entries only if a newer leader truncated it. */
function checkDurability(id: NodeId, log: GroupLog, { acknowledged, voted }: Shadow): void {
  const lastTerm = log.term(log.lastIndex) ?? 0;
  const own = log.term(acknowledged.index);
  const compacted = acknowledged.index < log.firstIndex;
  if (!compacted && own !== acknowledged.term && lastTerm <= acknowledged.term) {
    fail(`${id} has lost entry ${acknowledged.index} of term ${acknowledged.term}, which it acknowledged`);
  }
  checkVote(id, log, voted);
}

function checkVote(id: NodeId, log: GroupLog, voted: Shadow['voted']): void {
  const { term, vote } = log.hardState;
  if (term < voted.term || (term === voted.term && vote !== voted.vote)) {
    fail(`${id} has lost its vote for ${voted.vote} in term ${voted.term}`);
  }
}

function equal(a: Uint8Array, b: Uint8Array): boolean {
  return a === b || Buffer.compare(a, b) === 0;
}

function fail(message: string): never {
  throw new Violation(message);
}

function isWon({ voters, votersOutgoing }: ConfState, votes: ReadonlyMap<NodeId, boolean>): boolean {
  return majorityVote(voters, votes) === 'VoteWon' && majorityVote(votersOutgoing, votes) === 'VoteWon';
}

function isVoter({ voters, votersOutgoing }: ConfState, id: NodeId): boolean {
  return voters.includes(id) || votersOutgoing.includes(id);
}
