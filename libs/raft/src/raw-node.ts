/**
 * The application's interface to the Raft core. Feed it messages, ticks and proposals, get a {@link Ready},
 * process it and confirm it. Calls never block and must not overlap.
 *
 * Without `asyncStorageWrites`, process each `Ready` in this order:
 *
 * 1. Write `snapshot` (replacing the whole log), then `entries`, then `hardState`, atomically. Sync if there
 *    is a snapshot or `mustSync` is set.
 * 2. Send `messages`.
 * 3. Apply `snapshot` and `committedEntries`. Call `applyConfChange` for each membership change.
 * 4. Call `advance`.
 *
 * With `asyncStorageWrites`, the same work arrives as messages to `APPEND_THREAD` and `APPLY_THREAD`. Process
 * each thread's messages in order, and deliver a message's `responses` once its write is durable or its batch
 * is applied. A leader then replicates entries in parallel with its own disk write.
 */
import { assert, type Fault } from '@ringwatch/kernel';
import { encodeConfChange, type ConfChange, type ConfChangeV2 } from './conf-change.ts';
import { inLease } from './election.ts';
import { encodedBytes } from './entry-size.ts';
import { applyConfChange } from './membership-change.ts';
import {
  APPEND_THREAD,
  APPLY_THREAD,
  isLocalMessage,
  isResponse,
  isStorageThread,
  newMessage,
  NONE,
  type ConfState,
  type Entry,
  type HardState,
  type Message,
  type NodeId,
  type ReadState,
  type Snapshot,
  type SoftState,
} from './message.ts';
import type { RaftOptions } from './options.ts';
import type { Progress } from './progress.ts';
import { changeRefusal } from './proposal.ts';
import { Raft, type StepOutcome } from './raft.ts';
import { step } from './step.ts';
import { tick } from './tick.ts';
import { successorOf } from './transfer.ts';

/** A batch of work for the application. All of its contents are immutable. */
export interface Ready {
  /** Leader and role, if they have changed. */
  readonly softState: SoftState | undefined;
  /** Term, vote and commit index, if they have changed. */
  readonly hardState: HardState | undefined;
  readonly readStates: readonly ReadState[];
  /** Entries to write. They replace all stored entries from their first index onward. */
  readonly entries: readonly Entry[];
  /** Snapshot that replaces the whole log. Write it before `entries`, which follow it. */
  readonly snapshot: Snapshot | undefined;
  readonly committedEntries: readonly Entry[];
  readonly messages: readonly Message[];
  /** Whether `entries` and `hardState` must be durable before `messages` are sent. */
  readonly mustSync: boolean;
}

/** The reason why a message from the network was rejected. */
export type Refusal = 'local-message' | 'peer-not-found';

/** A node's state, for monitoring. */
export interface Status {
  readonly id: NodeId;
  readonly softState: SoftState;
  readonly hardState: HardState;
  readonly applied: number;
  readonly confState: ConfState;
  readonly leadTransferee: NodeId;
  /** Replication progress of each member. Empty unless this node is the leader. */
  readonly progress: ReadonlyMap<NodeId, Readonly<Progress>>;
}

const NO_MESSAGES: readonly Message[] = [];
const NO_READ_STATES: readonly ReadState[] = [];

export class RawNode {
  readonly #raft: Raft;
  readonly #async: boolean;
  #lead: NodeId;
  #role: SoftState['role'];
  #hardState: HardState;
  #stepsOnAdvance: Message[] = [];

  /**
   * @throws {Fault} `invalid_argument` for invalid options, `data_loss` if the log lacks committed entries.
   */
  constructor(options: RaftOptions) {
    this.#raft = new Raft(options);
    this.#async = options.asyncStorageWrites ?? false;
    this.#lead = this.#raft.lead;
    this.#role = this.#raft.role;
    this.#hardState = this.#raft.hardState;
  }

  get id(): NodeId {
    return this.#raft.id;
  }

  get softState(): SoftState {
    return { lead: this.#raft.lead, role: this.#raft.role };
  }

  get isLeader(): boolean {
    return this.#raft.isLeader();
  }

  /** The ticks until the shortest election timeout since the leader's last message. 0 without a leader. */
  get leaseTicks(): number {
    const { lead, electionElapsed, options } = this.#raft;
    return lead === NONE ? 0 : Math.max(0, options.electionTicks - electionElapsed);
  }

  /** True if this node is the leader and the only member. */
  get isAlone(): boolean {
    return this.isLeader && this.#raft.tracker.ids.length === 1;
  }

  /** True if this node is the leader, and a member has not confirmed its whole log. */
  get isReplicating(): boolean {
    const { tracker, log } = this.#raft;
    return this.isLeader && tracker.ids.some((id) => tracker.ackedIndex(id) !== log.lastIndex);
  }

  get term(): number {
    return this.#raft.term;
  }

  get lastIndex(): number {
    return this.#raft.log.lastIndex;
  }

  get committed(): number {
    return this.#raft.log.committed;
  }

  /** Returns the term of the entry at `index`, or undefined if it is compacted or does not exist. */
  entryTerm(index: number): number | undefined {
    return this.#raft.log.term(index);
  }

  /** Advances the logical clock by one tick. The caller chooses the duration of a tick. */
  tick(): void {
    tick(this.#raft);
  }

  /**
   * Starts an election immediately. With `lease-based` reads the call is ignored while this node has an
   * active leader, because an election could violate that leader's lease.
   */
  campaign(): void {
    if (this.#raft.options.readOnly === 'lease-based' && inLease(this.#raft)) return;
    step(this.#raft, newMessage('MsgHup', this.id, this.id));
  }

  /**
   * Proposes one entry per argument, in order and atomically. A follower forwards the proposal to the leader.
   * A proposal that is lost in transit is not reported.
   */
  propose(...data: readonly Uint8Array[]): StepOutcome {
    return this.#propose(data.map((bytes) => ({ term: 0, index: 0, type: 'EntryNormal', data: bytes })));
  }

  /** Proposes a membership change. If the change is not allowed now, an empty entry is appended instead. */
  proposeConfChange(change: ConfChange | ConfChangeV2): StepOutcome {
    return this.#propose([{ term: 0, index: 0, ...encodeConfChange(change) }]);
  }

  /** Returns true if {@link RawNode.proposeConfChange} would replace the change with an empty entry. */
  refusesChange(change: ConfChange | ConfChangeV2): boolean {
    return this.changeRefusal(change) !== undefined;
  }

  /**
   * Returns the reason why the change would be rejected: `pending` if another change is unapplied or a joint
   * configuration has not been left, or the fault of an invalid change.
   */
  changeRefusal(change: ConfChange | ConfChangeV2): 'pending' | Fault | undefined {
    return changeRefusal(this.#raft, change);
  }

  /**
   * Must be called when a membership change is applied, unless the application rejects the change.
   * @throws {Fault} `failed_precondition` if the change is invalid for the current configuration.
   */
  applyConfChange(change: ConfChange | ConfChangeV2): ConfState {
    return applyConfChange(this.#raft, change);
  }

  /** Processes a message from the network or a response from a storage thread. */
  step(message: Message): StepOutcome | Refusal {
    if (!isStorageThread(message.from)) {
      if (isLocalMessage(message.type)) return 'local-message';
      if (isResponse(message.type) && this.#raft.tracker.get(message.from) === undefined) {
        return 'peer-not-found';
      }
    }
    return step(this.#raft, message);
  }

  /**
   * Requests the index that must be applied before a linearizable read starting now may be served. The result
   * arrives as a `ReadState` with the same `context`. A dropped request, or a request to a leader that is
   * then lost, gets no result.
   */
  readIndex(context: Uint8Array): StepOutcome {
    const message = newMessage('MsgReadIndex', NONE, this.id);
    message.entries = [{ term: 0, index: 0, type: 'EntryNormal', data: context }];
    message.logTerm = this.#raft.term;
    return step(this.#raft, message);
  }

  /** The best target for a leadership transfer: the most up-to-date active voter, or 0 if there is none. */
  get successor(): NodeId {
    return this.isLeader ? successorOf(this.#raft) : NONE;
  }

  /** Starts a leadership transfer to `to`. The transfer is aborted after an election timeout. */
  transferLeadership(to: NodeId): void {
    step(this.#raft, newMessage('MsgTransferLeader', to, this.id));
  }

  /** Makes a follower forget its leader, for use when the application knows that the leader is gone. */
  forgetLeader(): void {
    step(this.#raft, newMessage('MsgForgetLeader', NONE, this.id));
  }

  /** Reports that the last message to `id` could not be sent. */
  reportUnreachable(id: NodeId): void {
    step(this.#raft, newMessage('MsgUnreachable', id, this.id));
  }

  /**
   * Reports the result of a snapshot transfer. Must follow every `MsgSnap`, or replication to `id` stalls.
   */
  reportSnapshot(id: NodeId, received: boolean): void {
    const message = newMessage('MsgSnapStatus', id, this.id);
    message.reject = !received;
    step(this.#raft, message);
  }

  hasReady(): boolean {
    const raft = this.#raft;
    const { log } = raft;
    return (
      raft.messages.length > 0 ||
      raft.messagesAfterAppend.length > 0 ||
      log.unstable.hasNextEntries ||
      log.hasNextCommitted(!this.#async) ||
      raft.lead !== this.#lead ||
      raft.role !== this.#role ||
      this.#hardStateChanged() ||
      log.unstable.nextSnapshot() !== undefined ||
      raft.readStates.length > 0
    );
  }

  /** Returns the pending work. The caller must process it and call `advance` before calling `ready` again. */
  ready(): Ready {
    assert(this.#stepsOnAdvance.length === 0, 'call advance() before the next ready()');
    const raft = this.#raft;
    const { log } = raft;
    const entries = log.unstable.nextEntries();
    const committedEntries = log.nextCommitted(!this.#async);
    const snapshot = log.unstable.nextSnapshot();
    const soft = raft.lead !== this.#lead || raft.role !== this.#role;
    const changed = this.#hardStateChanged();
    const mustSync =
      entries.length > 0 || raft.vote !== this.#hardState.vote || raft.term !== this.#hardState.term;
    const hardState = changed ? raft.hardState : undefined;
    const { messages, readStates } = raft;
    const appendDone = this.#appendDone(snapshot);
    if (this.#async) {
      this.#toThreads(messages, { entries, hardState, snapshot, committedEntries }, appendDone);
    } else {
      this.#toCaller(messages, committedEntries, appendDone);
    }
    this.#accept(hardState, committedEntries);
    return {
      softState: soft ? this.softState : undefined,
      hardState,
      readStates: readStates.length === 0 ? NO_READ_STATES : readStates,
      entries,
      snapshot,
      committedEntries,
      messages: messages.length === 0 ? NO_MESSAGES : messages,
      mustSync,
    };
  }

  /** Confirms that the last `Ready` has been written, sent and applied. */
  advance(): void {
    assert(
      !this.#async,
      'advance() must not be called with asyncStorageWrites: deliver the responses instead',
    );
    const steps = this.#stepsOnAdvance;
    this.#stepsOnAdvance = [];
    for (const message of steps) step(this.#raft, message);
  }

  status(): Status {
    const { id, softState } = this;
    const { hardState, log, tracker, leadTransferee } = this.#raft;
    const progress = new Map<NodeId, Progress>();
    if (this.isLeader) {
      for (const member of tracker.ids) {
        const tracked = tracker.get(member);
        if (tracked !== undefined) progress.set(member, tracked);
      }
    }
    const { confState } = tracker;
    return { id, softState, hardState, applied: log.applied, confState, leadTransferee, progress };
  }

  /** Overrides the randomized election timeout until the next role change. Intended for tests. */
  setElectionTimeout(ticks: number): void {
    this.#raft.electionTimeout = ticks;
  }

  #propose(entries: readonly Entry[]): StepOutcome {
    assert(entries.length > 0, 'a proposal must have at least one entry');
    const message = newMessage('MsgProp', this.id, this.id);
    message.entries = entries;
    return step(this.#raft, message);
  }

  #hardStateChanged(): boolean {
    const { term, vote, commit } = this.#hardState;
    const raft = this.#raft;
    return raft.term !== term || raft.vote !== vote || raft.log.committed !== commit;
  }

  /**
   * Builds the message that notifies this node that all writes issued so far are durable. It refers to the
   * end of the log rather than the end of this write, so that it also covers an earlier write whose response
   * was ignored because of its term. This is safe only because writes complete in order and the message's
   * term is checked: within one term, no write in flight can overwrite the entry that it refers to.
   */
  #appendDone(snapshot: Snapshot | undefined): Message | undefined {
    const { log, term } = this.#raft;
    const unstable = log.unstable.entries.length > 0;
    if (!unstable && snapshot === undefined) return undefined;
    const done = newMessage('MsgStorageAppendResp', APPEND_THREAD, this.id, term);
    if (unstable) {
      done.index = log.lastIndex;
      done.logTerm = log.lastTerm;
    }
    done.snapshot = snapshot;
    return done;
  }

  #toThreads(
    messages: Message[],
    work: Pick<Ready, 'entries' | 'hardState' | 'snapshot' | 'committedEntries'>,
    appendDone: Message | undefined,
  ): void {
    const { entries, hardState, snapshot, committedEntries } = work;
    const { messagesAfterAppend } = this.#raft;
    const writes = entries.length > 0 || hardState !== undefined || snapshot !== undefined;
    if (writes || messagesAfterAppend.length > 0) {
      const append = newMessage('MsgStorageAppend', this.id, APPEND_THREAD, hardState?.term);
      append.entries = entries;
      append.vote = hardState?.vote ?? NONE;
      append.commit = hardState?.commit ?? 0;
      append.snapshot = snapshot;
      // Copy the list: if it is empty it stays in use, and it must not grow while the caller holds it.
      const responses = [...messagesAfterAppend];
      if (appendDone !== undefined) responses.push(appendDone);
      append.responses = responses;
      messages.push(append);
    }
    if (committedEntries.length > 0) {
      const apply = newMessage('MsgStorageApply', this.id, APPLY_THREAD);
      apply.entries = committedEntries;
      apply.responses = [this.#applyDone(committedEntries)];
      messages.push(apply);
    }
  }

  #toCaller(messages: Message[], committedEntries: readonly Entry[], appendDone: Message | undefined): void {
    for (const message of this.#raft.messagesAfterAppend) {
      if (message.to === this.id) this.#stepsOnAdvance.push(message);
      else messages.push(message);
    }
    if (appendDone !== undefined) this.#stepsOnAdvance.push(appendDone);
    if (committedEntries.length > 0) this.#stepsOnAdvance.push(this.#applyDone(committedEntries));
  }

  #applyDone(entries: readonly Entry[]): Message {
    const done = newMessage('MsgStorageApplyResp', APPLY_THREAD, this.id);
    done.entries = entries;
    return done;
  }

  #accept(hardState: HardState | undefined, committedEntries: readonly Entry[]): void {
    const raft = this.#raft;
    this.#lead = raft.lead;
    this.#role = raft.role;
    if (hardState !== undefined) this.#hardState = hardState;
    if (raft.messages.length > 0) raft.messages = [];
    if (raft.messagesAfterAppend.length > 0) raft.messagesAfterAppend = [];
    if (raft.readStates.length > 0) raft.readStates = [];
    raft.reads.close();
    raft.log.unstable.acceptInProgress();
    const last = committedEntries.at(-1);
    if (last !== undefined) raft.log.acceptApplying(last.index, encodedBytes(committedEntries), !this.#async);
  }
}
