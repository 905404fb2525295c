/** A group whose Raft runs in the worker and whose state machine runs in the main thread. */
import { Fault } from '@ringwatch/kernel';
import type { ConfState, Entry, NodeId, SoftState } from '@ringwatch/raft';
import { ApplyQueue } from '../group/apply-queue.ts';
import { notBytes } from '../group/group-refusals.ts';
import type { GroupId, SnapshotSource } from '../peers/peer-transport.ts';
import type { LogPosition } from '../group/proposals.ts';
import type { StateMachine } from '../group/state-machine.ts';
import {
  CHUNKS_PER_SLICE,
  type CommandBody,
  type SentChange,
  type SentGroupOptions,
  type ThreadStatus,
} from './thread-protocol.ts';

/** Options for opening a group in a {@link RaftThread}. */
export interface ThreadGroupOptions extends SentGroupOptions {
  readonly machine: StateMachine;
  readonly onRole?: (group: ThreadGroup) => void;
  /** Called when the membership changes, by an entry or a snapshot. See {@link ThreadGroup.members}. */
  readonly onMembers?: (group: ThreadGroup) => void;
  readonly onFailed?: (fault: Fault) => void;
}

/** Applied bytes are reported to the worker in batches of this size, below half of its in-flight limits. */
const REPORT_EVERY_BYTES = 128 * 1024;

/** The operations that a group needs from its RaftThread. */
export interface GroupLink {
  propose(data: Uint8Array, relieves: boolean): Promise<LogPosition>;
  read(): Promise<number>;
  command(command: CommandBody): Promise<unknown>;
  /** Returns false if the worker is so late that another node may have been elected. */
  isHeard(): boolean;
  entries(from: number, bytesMax: number): Promise<readonly Entry[]>;
  hold(index: number): void;
  taken(bytes: number): void;
  state(job: number, chunk: Uint8Array): void;
  /** Calls `run` in a later event-loop tick that runs no other snapshot work. */
  inTurn(run: () => void): void;
}

export class ThreadGroup {
  readonly id: GroupId;
  readonly #options: ThreadGroupOptions;
  readonly #link: GroupLink;
  readonly #applies: ApplyQueue;
  #restoring: Uint8Array[] = [];
  /** Applied bytes that are not yet reported to the worker. */
  #unreportedBytes = 0;
  /** The reason why the group no longer accepts calls. */
  #failure: Fault | undefined;
  #soft: SoftState = { lead: 0, role: 'StateFollower' };
  #term = 0;
  #members: ConfState | undefined;

  /** Called by `RaftThread.open`. */
  constructor(options: ThreadGroupOptions, link: GroupLink) {
    this.id = options.id;
    this.#options = options;
    this.#link = link;
    this.#applies = new ApplyQueue(options.machine);
  }

  /** Also false if the worker has been silent for so long that another node may have been elected. */
  get isLeader(): boolean {
    return this.#soft.role === 'StateLeader' && this.#link.isHeard();
  }

  /** The leader known to this node, or 0 if there is none. */
  get lead(): NodeId {
    return this.#soft.lead;
  }

  get term(): number {
    return this.#term;
  }

  /** The membership after the last change applied on this node. Undefined until the group is open. */
  get members(): ConfState | undefined {
    return this.#members;
  }

  /** See `RaftGroup.propose`. The state machine receives this same buffer, so it must not be modified. */
  propose(data: Uint8Array, relieves = false): Promise<LogPosition> {
    if (!((data as unknown) instanceof Uint8Array)) return Promise.reject(notBytes(data));
    return this.#failure === undefined ? this.#link.propose(data, relieves) : Promise.reject(this.#failure);
  }

  /** See `RaftGroup.readIndex`. */
  readIndex(): Promise<number> {
    return this.#failure === undefined ? this.#link.read() : Promise.reject(this.#failure);
  }

  /** See `RaftGroup.read`. The result may include entries that the main thread has not applied yet. */
  read(from: number, bytesMax: number): Promise<readonly Entry[]> {
    return this.#failure === undefined ? this.#link.entries(from, bytesMax) : Promise.reject(this.#failure);
  }

  /** See `RaftGroup.hold`. */
  hold(index: number): void {
    if (this.#failure === undefined) this.#link.hold(index);
  }

  /** See `RaftGroup.changeMembers`. */
  async changeMembers(change: SentChange): Promise<LogPosition> {
    return (await this.#link.command({ kind: 'change', group: this.id, change })) as LogPosition;
  }

  /** Requests a leadership transfer. Watch the role to see whether it succeeded. */
  async transferLeadership(to: NodeId): Promise<void> {
    await this.#link.command({ kind: 'transfer', group: this.id, to });
  }

  /** See `RaftGroup.campaign`. */
  async campaign(without: readonly NodeId[] = []): Promise<void> {
    await this.#link.command({ kind: 'campaign', group: this.id, without });
  }

  /** Requests a snapshot, which is taken and written asynchronously. */
  async takeSnapshot(): Promise<void> {
    await this.#link.command({ kind: 'snapshot', group: this.id });
  }

  /** Compacts the log up to `index`. See `RaftGroup.compact`. */
  async compact(index: number): Promise<void> {
    await this.#link.command({ kind: 'compact', group: this.id, index });
  }

  /** @throws {Fault} `unavailable`, reason `raft_stuck`, if the worker does not respond within 2 s. */
  async status(): Promise<ThreadStatus> {
    return (await this.#link.command({ kind: 'status', group: this.id })) as ThreadStatus;
  }

  /** Called by RaftThread with entries to apply. */
  apply(entries: readonly Entry[]): void {
    let bytes = 0;
    for (const { data } of entries) bytes += data.length;
    this.#applies.apply(entries, () => this.#reportApplied(bytes));
  }

  /** Reports applied bytes to the worker in batches, because its flow control needs no precision. */
  #reportApplied(bytes: number): void {
    this.#unreportedBytes += bytes;
    if (this.#unreportedBytes < REPORT_EVERY_BYTES || this.#failure !== undefined) return;
    this.#link.taken(this.#unreportedBytes);
    this.#unreportedBytes = 0;
  }

  /** Called by RaftThread. Calls `run` once all entries received so far are applied. */
  afterApplied(run: () => void): void {
    this.#applies.apply([], run);
  }

  /** Called by RaftThread with a chunk of a snapshot to restore. An empty chunk marks the end. */
  restore(index: number, chunk: Uint8Array): void {
    if (chunk.length > 0) {
      this.#restoring.push(chunk);
      return;
    }
    const chunks = this.#restoring;
    this.#restoring = [];
    const source = { next: () => chunks.shift(), close: () => void chunks.splice(0) };
    this.#applies.restore(
      index,
      () => source,
      () => undefined,
    );
  }

  /** Called by RaftThread to take a snapshot, which is read in slices so that other work can run. */
  snapshot(job: number): void {
    this.#applies.snapshot((source) => this.#link.inTurn(() => this.#sendState(job, source)));
  }

  #sendState(job: number, source: SnapshotSource): void {
    for (let i = 0; i < CHUNKS_PER_SLICE; i++) {
      const chunk = this.#failure === undefined ? source.next() : undefined;
      if (chunk === undefined) {
        source.close();
        if (this.#failure === undefined) this.#link.state(job, new Uint8Array(0));
        return;
      }
      if (chunk.length > 0) this.#link.state(job, chunk);
    }
    this.#link.inTurn(() => this.#sendState(job, source));
  }

  /** Called by RaftThread when the role or the leader changes. */
  roleChanged(soft: SoftState, term: number, members: ConfState): void {
    this.#soft = soft;
    this.#term = term;
    this.#members = members;
    this.#options.onRole?.(this);
  }

  /** Called by RaftThread when the membership changes. */
  membersChanged(members: ConfState): void {
    this.#members = members;
    this.#options.onMembers?.(this);
  }

  /**
   * Called by RaftThread when the group stops. It then sends nothing more to the worker, because another
   * group may be opened with the same id.
   */
  ended(why: Fault): void {
    this.#failure ??= why;
    this.#soft = { lead: 0, role: 'StateFollower' };
  }

  /** Called by RaftThread when the group has failed permanently. */
  failed(fault: Fault): void {
    this.#options.onFailed?.(fault);
  }
}
