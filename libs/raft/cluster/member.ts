/** A test cluster node: the core, in-memory storage, and a state machine that records its commands. */
import { Fault } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import {
  decodeConfChange,
  isStorageThread,
  MemoryStorage,
  NONE,
  RawNode,
  type ConfState,
  type Entry,
  type HardState,
  type Message,
  type NodeId,
  type RaftOptions,
  type Snapshot,
} from '../src/index.ts';

/** The options that a test may set. The cluster supplies the others. */
export type MemberOptions = Partial<Omit<RaftOptions, 'id' | 'storage' | 'random' | 'applied'>>;

/** Initial state of a member. */
export interface MemberSetup {
  readonly id: NodeId;
  /** Initial membership, or undefined for a node that joins later. */
  readonly confState: ConfState | undefined;
  /** Terms of the entries already in the log, from index 2. None of them is known to be committed. */
  readonly log: readonly number[];
  readonly options: MemberOptions;
  readonly seed: number;
}

/** Receives the events that the invariant checks need. */
export interface Observer {
  /** `entries` are about to be written to the member's storage, after `snapshot` if there is one. */
  writing(member: Member, entries: readonly Entry[], snapshot: Snapshot | undefined): void;
  applied(member: Member, entry: Entry): void;
  /** The member has rebuilt its in-memory state from storage. */
  started(member: Member): void;
}

const text = new TextDecoder();

export class Member {
  readonly id: NodeId;
  readonly storage: MemoryStorage;
  /** Work queued for {@link Member.append} and {@link Member.apply}; only used with asynchronous writes. */
  readonly appendWork: Message[] = [];
  readonly applyWork: Message[] = [];
  /** State machine contents: the data of the applied normal entries, in order. */
  state: string[] = [];
  /** Contexts and indexes of reads that were granted, oldest first. */
  readonly reads: string[] = [];
  up = true;
  readonly #options: MemberOptions;
  readonly #observer: Observer;
  readonly #random: SeededRandom;
  #node: RawNode;

  constructor({ id, confState, log, options, seed }: MemberSetup, observer: Observer) {
    this.id = id;
    this.storage = confState === undefined ? new MemoryStorage() : MemoryStorage.of(confState, encode([]));
    this.#options = options;
    this.#observer = observer;
    this.#random = new SeededRandom(seed);
    if (log.length > 0) {
      const entry = (term: number, i: number): Entry => {
        return { term, index: 2 + i, type: 'EntryNormal', data: Buffer.from(`of term ${term}`) };
      };
      this.#write({ term: Math.max(...log), vote: NONE, commit: 1 }, log.map(entry), undefined);
    }
    this.#node = this.#start();
  }

  get node(): RawNode {
    return this.#node;
  }

  /** The stored log, each entry as `term/index data`. A membership change has the data `change`. */
  get log(): string[] {
    const { storage } = this;
    const entries = storage.entries(storage.firstIndex(), storage.lastIndex() + 1, Infinity) ?? [];
    return entries.map(({ term, index, type, data }) => {
      return `${term}/${index} ${type === 'EntryNormal' ? text.decode(data) : 'change'}`.trimEnd();
    });
  }

  /** Simulates a crash: all state that is not in storage is lost. */
  crash(): void {
    this.up = false;
    this.appendWork.length = 0;
    this.applyWork.length = 0;
  }

  restart(): void {
    this.crash();
    this.up = true;
    this.#node = this.#start();
  }

  /** Processes a `Ready`, or queues its work if writes are asynchronous. Returns the outgoing messages. */
  work(): Message[] {
    const ready = this.#node.ready();
    for (const { context, index } of ready.readStates) this.reads.push(`${text.decode(context)}@${index}`);
    if (this.#options.asyncStorageWrites === true) {
      for (const message of ready.messages) {
        if (message.type === 'MsgStorageAppend') this.appendWork.push(message);
        if (message.type === 'MsgStorageApply') this.applyWork.push(message);
      }
      return ready.messages.filter(({ to }) => !isStorageThread(to));
    }
    this.#write(ready.hardState, ready.entries, ready.snapshot);
    this.#apply(ready.committedEntries);
    this.#node.advance();
    return [...ready.messages];
  }

  /** Performs the next write and crashes before any dependent message is sent or entry is applied. */
  writeAndCrash(): void {
    if (this.#options.asyncStorageWrites === true) {
      this.append();
    } else if (this.#node.hasReady()) {
      const { hardState, entries, snapshot } = this.#node.ready();
      this.#write(hardState, entries, snapshot);
    }
    this.crash();
  }

  /** Performs the oldest queued write. Returns the outgoing messages that depended on it. */
  append(): Message[] {
    const message = this.appendWork.shift();
    if (message === undefined) return [];
    const { term, vote, commit, entries, snapshot, responses } = message;
    this.#write(term === 0 ? undefined : { term, vote, commit }, entries, snapshot);
    return this.#respond(responses);
  }

  /** Applies the oldest batch. */
  apply(): void {
    const message = this.applyWork.shift();
    if (message === undefined) return;
    this.#apply(message.entries);
    this.#respond(message.responses);
  }

  /** Snapshots the state and compacts the log, retaining `keep` entries up to the snapshot index. */
  compact(keep = 0): void {
    const { applied: index, confState } = this.#node.status();
    const term = this.storage.term(index);
    if (term === undefined || index <= this.storage.snapshot().index) return;
    this.storage.saveSnapshot({ index, term, confState, data: encode(this.state) });
    this.storage.compact(index - keep);
  }

  #start(): RawNode {
    const { storage } = this;
    const { index, data } = storage.snapshot();
    this.state = decode(data);
    this.#observer.started(this);
    const timing = { electionTicks: 10, heartbeatTicks: 1 };
    const own = { id: this.id, storage, random: this.#random, applied: index };
    return new RawNode({ ...timing, ...this.#options, ...own });
  }

  #write(hardState: HardState | undefined, entries: readonly Entry[], snapshot: Snapshot | undefined): void {
    if (snapshot !== undefined) {
      this.storage.applySnapshot(snapshot);
      this.state = decode(snapshot.data);
    }
    this.#observer.writing(this, entries, snapshot);
    this.storage.append(entries);
    if (hardState !== undefined) this.storage.setHardState(hardState);
  }

  #apply(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const change = decodeConfChange(entry);
      if (change === undefined && entry.data.length > 0) this.state.push(text.decode(entry.data));
      if (change !== undefined) this.#change(() => this.#node.applyConfChange(change));
      this.#observer.applied(this, entry);
    }
  }

  #change(apply: () => void): void {
    try {
      apply();
    } catch (error) {
      if (!(error instanceof Fault) || error.code !== 'failed_precondition') throw error;
    }
  }

  #respond(responses: readonly Message[]): Message[] {
    for (const message of responses) if (message.to === this.id) this.#node.step(message);
    return responses.filter(({ to }) => to !== this.id);
  }
}

function encode(state: readonly string[]): Uint8Array {
  return Buffer.from(JSON.stringify(state));
}

function decode(data: Uint8Array): string[] {
  return data.length === 0 ? [] : (JSON.parse(text.decode(data)) as string[]);
}
