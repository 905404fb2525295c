/**
 * The state of one Raft node (figure 2 of the paper) and its role transitions. step.ts dispatches each
 * message to the handler of the current role in follower.ts, candidate.ts or leader.ts. The node does no I/O:
 * its inputs are messages and ticks, and its outputs are messages and writes. State is mutated in place,
 * because this is the hot path of every commit.
 *
 * Votes and append acknowledgements, including the node's own, are queued in `messagesAfterAppend`. They are
 * sent only after the current unstable entries, term and vote are durable. All other messages may be sent
 * immediately, because they promise nothing that a restart could undo.
 */
import { assert, randomBelow } from '@ringwatch/kernel';
import { payloadBytes } from './entry-size.ts';
import { RaftLog } from './log.ts';
import { normalized } from './membership.ts';
import {
  newMessage,
  NONE,
  type ConfState,
  type Entry,
  type HardState,
  type Message,
  type NodeId,
  type ReadState,
  type Role,
} from './message.ts';
import { withDefaults, type RaftOptions } from './options.ts';
import { ReadRounds } from './read-rounds.ts';
import { Tracker } from './tracker.ts';

/** Whether a message was accepted. A dropped message may be retried later or on another node. */
export type StepOutcome = 'accepted' | 'dropped';

export class Raft {
  readonly options: Required<RaftOptions>;
  readonly id: NodeId;
  readonly log: RaftLog;
  readonly tracker: Tracker;
  term = 0;
  vote: NodeId = NONE;
  role: Role = 'StateFollower';
  lead: NodeId = NONE;
  /** Target of the leadership transfer in progress, or NONE. */
  leadTransferee: NodeId = NONE;
  /** Set once MsgTimeoutNow is sent. The target may win at any time, so the lease is void for this term. */
  transferOffered = false;
  /** Upper bound on the index of a pending membership change. New changes wait until it is applied. */
  pendingConfIndex = 0;
  /** Ticks since the last message from the leader. On the leader, ticks since the last quorum check. */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  electionTimeout = 0;
  /** Ticks since the node started. */
  ticks = 0;
  messages: Message[] = [];
  messagesAfterAppend: Message[] = [];
  readStates: ReadState[] = [];
  readonly reads = new ReadRounds();
  /** Reads that arrived before the leader committed an entry in its term. */
  earlyReads: Message[] = [];
  #uncommittedBytes = 0;

  constructor(options: RaftOptions) {
    this.options = withDefaults(options);
    this.id = options.id;
    const { storage, applied, applyingBytesMax, inflightMessagesMax, inflightBytesMax } = this.options;
    this.log = new RaftLog(storage, applyingBytesMax);
    this.tracker = new Tracker({ messagesMax: inflightMessagesMax, bytesMax: inflightBytesMax });
    const { hardState, confState } = storage.initialState();
    this.adopt(confState);
    this.#load(hardState);
    if (applied > 0) this.#adoptApplied(applied);
    this.becomeFollower(this.term, NONE);
  }

  get hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.committed };
  }

  /** True if this node may become leader: it is a voter and is not installing a snapshot. */
  get promotable(): boolean {
    const progress = this.tracker.get(this.id);
    return progress !== undefined && !progress.isLearner && this.log.unstable.snapshot === undefined;
  }

  /**
   * True once an entry of the current term is committed. Until then the commit index may be stale (Raft §8).
   */
  get hasCommittedInTerm(): boolean {
    return this.log.term(this.log.committed) === this.term;
  }

  /** Adopts the membership of a snapshot, and resets the progress of every member. */
  adopt(confState: ConfState): void {
    const whole = normalized(confState);
    const fresh = new Set([...whole.voters, ...whole.votersOutgoing, ...whole.learners]);
    this.tracker.change({ confState: whole, fresh }, this.log.lastIndex);
  }

  send(message: Message): void {
    switch (message.type) {
      case 'MsgVote':
      case 'MsgPreVote':
        this.messages.push(message);
        return;
      case 'MsgVoteResp':
      case 'MsgPreVoteResp':
        this.messagesAfterAppend.push(message);
        return;
      case 'MsgAppResp':
        message.term = this.term;
        this.messagesAfterAppend.push(message);
        return;
      default:
        // Forwarded proposals and reads carry no term.
        if (message.type !== 'MsgProp' && message.type !== 'MsgReadIndex') message.term = this.term;
        assert(message.to !== this.id, 'a node must not send this message type to itself');
        this.messages.push(message);
    }
  }

  becomeFollower(term: number, lead: NodeId): void {
    this.#reset(term);
    this.lead = lead;
    this.role = 'StateFollower';
  }

  becomeCandidate(): void {
    assert(this.role !== 'StateLeader', 'a leader cannot campaign');
    this.#reset(this.term + 1);
    this.vote = this.id;
    this.role = 'StateCandidate';
  }

  /** Keeps the term and vote unchanged, because a pre-vote is non-binding (Raft thesis §9.6). */
  becomePreCandidate(): void {
    assert(this.role !== 'StateLeader', 'a leader cannot campaign');
    this.tracker.resetVotes();
    this.lead = NONE;
    this.role = 'StatePreCandidate';
  }

  becomeLeader(): void {
    assert(this.role === 'StateCandidate', 'only a candidate can become leader');
    this.#reset(this.term);
    this.lead = this.id;
    this.role = 'StateLeader';
    const own = this.tracker.get(this.id);
    assert(own !== undefined, 'a new leader must be a member of its group');
    own.becomeReplicate();
    own.recentActive = true;
    // The uncommitted entries may include a membership change. Assume so, because a scan could be slow.
    this.pendingConfIndex = this.log.lastIndex;
    this.appendOwn([{ type: 'EntryNormal', data: EMPTY }]);
  }

  /**
   * Appends entries as leader. Returns false if they would exceed `uncommittedBytesMax`. Empty entries are
   * always accepted, because starting a term and leaving a joint configuration must not be blocked.
   */
  appendOwn(proposed: readonly Pick<Entry, 'type' | 'data'>[]): boolean {
    const from = this.log.lastIndex + 1;
    const entries: Entry[] = new Array<Entry>(proposed.length);
    for (let i = 0; i < proposed.length; i++) {
      const { type, data } = proposed[i] as Entry;
      entries[i] = { term: this.term, index: from + i, type, data };
    }
    const bytes = payloadBytes(entries);
    const waiting = this.#uncommittedBytes;
    if (waiting > 0 && bytes > 0 && waiting + bytes > this.options.uncommittedBytesMax) return false;
    this.#uncommittedBytes += bytes;
    this.log.append(entries);
    // Like a follower's acknowledgement, the leader's own counts only once the entries are durable.
    const ack = newMessage('MsgAppResp', this.id, this.id);
    ack.index = from + entries.length - 1;
    this.send(ack);
    return true;
  }

  /**
   * Makes a node campaign immediately. From now on it may be elected while this node still acts as leader.
   */
  sendTimeoutNow(to: NodeId): void {
    this.transferOffered = true;
    this.send(newMessage('MsgTimeoutNow', this.id, to));
  }

  /** Releases applied entries from the `uncommittedBytesMax` budget. */
  freeUncommitted(entries: readonly Entry[]): void {
    this.#uncommittedBytes = Math.max(0, this.#uncommittedBytes - payloadBytes(entries));
  }

  /**
   * A method rather than a getter, so that TypeScript does not narrow it across calls that change the role.
   */
  isLeader(): boolean {
    return this.role === 'StateLeader';
  }

  /** An applied entry was committed, even if the persisted commit index is lower. */
  #adoptApplied(index: number): void {
    this.log.commitTo(index);
    this.log.appliedTo(index, 0);
  }

  #load({ term, vote, commit }: HardState): void {
    if (term === 0 && vote === NONE && commit === 0) return;
    this.log.commitTo(commit);
    this.term = term;
    this.vote = vote;
  }

  #reset(term: number): void {
    if (this.term !== term) {
      this.term = term;
      this.vote = NONE;
    }
    this.lead = NONE;
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    const { electionTicks, random } = this.options;
    this.electionTimeout = electionTicks + randomBelow(random, electionTicks);
    this.leadTransferee = NONE;
    this.transferOffered = false;
    this.tracker.resetVotes();
    this.tracker.resetProgress(this.log.lastIndex + 1);
    const own = this.tracker.get(this.id);
    if (own !== undefined) own.match = this.log.lastIndex;
    this.pendingConfIndex = 0;
    this.#uncommittedBytes = 0;
    this.reads.reset();
    this.earlyReads = [];
  }
}

const EMPTY = new Uint8Array(0);
