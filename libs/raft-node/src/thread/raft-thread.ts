/**
 * The main thread's handle to Raft running in a worker thread: it opens groups, proposes and reads. The state
 * machines run in the main thread, on entries that the worker sends.
 *
 * 1. Each direction transfers one buffer per turn, shared by many proposals, entries and responses.
 * 2. A proposal or read resolves after all earlier entries are applied in the main thread. Rejections and
 *    timeouts do not wait for that.
 * 3. The folder is locked before any file is read or a port is bound, and until the worker exits.
 * 4. If the log fails or the worker exits, all pending calls fail with an unknown outcome and `onBroken` is
 *    called once. The process should then exit.
 *
 * Tested by apps/e2e/src/raft/raft-thread.e2e.spec.ts.
 */
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { assert, Fault, silentLogger, type Logger } from '@ringwatch/kernel';
import { acquireFileLock, systemClock } from '@ringwatch/kernel/system';
import { NO_DATA, type Entry, type NodeId } from '@ringwatch/raft';
import { ByteReader } from '../byte-reader.ts';
import type { GroupId } from '../peers/peer-transport.ts';
import type { LogPosition } from '../group/proposals.ts';
import { groupStopped } from '../group/group-refusals.ts';
import type { StoredGroups } from '../group/tombstone.ts';
import type { WorkerData, WorkerOptions } from './raft-worker.ts';
import { TickQueue } from './tick-queue.ts';
import { ThreadGroup, type ThreadGroupOptions } from './thread-group.ts';
import {
  faultOf,
  Pulse,
  readEntries,
  readJson,
  readSized,
  RecordWriter,
  TO_MAIN,
  TO_WORKER,
  type CommandBody,
  type SentFault,
  type ThreadStats,
  type TurnMessage,
  type WorkerEvent,
} from './thread-protocol.ts';
import { withDefaults } from '../timing.ts';
import { KIND_OF, TICK_MS, WaitingCalls, type Call, type CallKind } from './waiting-calls.ts';
import { nodeLogDisk } from '../wal/node-log-disk.ts';

const LOCK_NAME = 'lock';

export interface RaftThreadOptions extends WorkerOptions {
  readonly logger?: Logger;
  /** Called once when nothing can be acknowledged any more. The process should then exit. */
  readonly onBroken: (fault: Fault) => void;
  /** Called when a peer is rejected because of its certificate, with the reason and log fields. */
  readonly onRefused?: ((why: string, what: object) => void) | undefined;
  /** The worker's entry file, for bundled applications. Default: raft-worker.js next to this file. */
  readonly workerUrl?: URL;
}

/** Timeout of status queries, to which the worker responds immediately unless its disk hangs. */
const QUERY_TIMEOUT_MS = 2_000;
/** Added to the proposal timeout for commands, so that the worker's own timeouts fire first. */
const COMMAND_SLACK_MS = 5_000;
const HUNG_TICKS = 2;

export class RaftThread {
  readonly #worker: Worker;
  readonly #exited: Promise<void>;
  readonly #options: RaftThreadOptions;
  readonly #logger: Logger;
  readonly #writer: RecordWriter;
  readonly #waiting: WaitingCalls;
  /** No other node can have been elected while the worker is overdue by less than this time. */
  readonly #leaseMs: number;
  /** The other members have elected leaders once the worker is overdue by this time. */
  readonly #hungMs: number;
  readonly #groups = new Map<GroupId, ThreadGroup>();
  /** Shared by all groups, because their snapshots may coincide. */
  readonly #snapshotSlices = new TickQueue();
  readonly #pulse = new Pulse();
  /** Undefined while no call waits. */
  #stopTicks: (() => void) | undefined;
  #hungTicks = 0;
  #address = '';
  #failure: Fault | undefined;
  #isAbandoned = false;
  #closing: Promise<void> | undefined;
  /** The promise of {@link RaftThread.start}, while it is pending. */
  #starting:
    | { readonly resolve: (address: string) => void; readonly reject: (fault: Fault) => void }
    | undefined;

  private constructor(options: RaftThreadOptions, unlock: () => void) {
    const { logger = silentLogger, onBroken: _, onRefused: _refused, workerUrl, ...sent } = options;
    const workerData: WorkerData = { ...sent, pulse: this.#pulse.memory };
    this.#options = options;
    this.#logger = logger;
    const { proposalTimeoutMs, leaderlessTimeoutMs, readTimeoutMs, electionMs, heartbeatMs } =
      withDefaults(options);
    // The heartbeats of a group that falls quiet are up to a quarter of the timeout and an interval apart.
    this.#leaseMs = electionMs - heartbeatMs - (electionMs > 9 * heartbeatMs ? electionMs / 4 : heartbeatMs);
    this.#hungMs = Math.max(2 * electionMs, leaderlessTimeoutMs);
    this.#waiting = new WaitingCalls({
      propose: proposalTimeoutMs,
      read: readTimeoutMs,
      command: proposalTimeoutMs + COMMAND_SLACK_MS,
      query: QUERY_TIMEOUT_MS,
      long: Infinity,
    });
    try {
      this.#worker = new Worker(workerUrl ?? new URL('./raft-worker.js', import.meta.url), { workerData });
    } catch (error) {
      unlock();
      throw error;
    }
    this.#exited = new Promise((resolve) => {
      this.#worker.on('exit', () => {
        unlock();
        resolve();
      });
    });
    this.#writer = new RecordWriter((message) => this.#worker.postMessage(message, [message.buffer]));
    this.#worker.on('message', (bytes: TurnMessage) => this.#receive(bytes));
    this.#worker.on('error', (error) =>
      this.#end(new Fault('internal', 'the Raft worker failed', { cause: error })),
    );
    this.#worker.on('exit', () => this.#end(new Fault('unavailable', 'the Raft worker exited')));
  }

  /**
   * Starts the worker, which locks the folder, listens for peers and opens the log.
   * @throws {Fault} `failed_precondition`, reason `store_locked`, if the folder is in use (the message names
   * the process); `unavailable` if the address cannot be bound; `data_loss` if the log is corrupt;
   * `invalid_argument`. `onBroken` is not called for these faults.
   */
  static async start(options: RaftThreadOptions): Promise<RaftThread> {
    nodeLogDisk.makeFolder(options.folder);
    const thread = new RaftThread(options, acquireFileLock(join(options.folder, LOCK_NAME)));
    try {
      thread.#address = await new Promise<string>((resolve, reject) => {
        thread.#starting = { resolve, reject };
      });
    } catch (error) {
      // Wait for the exit, which unlocks the folder, so that the caller can retry immediately.
      await thread.#exited;
      throw error;
    }
    thread.#starting = undefined;

    return thread;
  }

  /** The address at which peers reach this process, as `host:port`. */
  get address(): string {
    return this.#address;
  }

  /** The time by which the worker is overdue, as during a sync. It is negative while the worker rests. */
  get silentMs(): number {
    return this.#pulse.overdueMs;
  }

  /** Sets the addresses of the other nodes. */
  async setPeers(addresses: ReadonlyMap<NodeId, string>): Promise<void> {
    await this.#command({ kind: 'peers', addresses: [...addresses] });
  }

  /** Starts a group on this node. See `MultiRaft.open`, which also lists the faults. */
  async open(options: ThreadGroupOptions): Promise<ThreadGroup> {
    if (this.#groups.has(options.id))
      throw new Fault('already_exists', `group ${options.id} is already open`);
    const { machine: _machine, onRole: _onRole, onMembers: _, onFailed: _onFailed, ...sent } = options;
    const group = new ThreadGroup(options, {
      propose: (data, relieves) => this.#propose(group, data, relieves),
      read: () => this.#read(group),
      command: (command) => this.#command(command),
      isHeard: () => this.silentMs <= this.#leaseMs,
      entries: (from, bytesMax) => this.#entries(options.id, from, bytesMax),
      hold: (index) => this.#record(TO_WORKER.hold, [options.id, index]),
      taken: (bytes) => this.#record(TO_WORKER.taken, [options.id, bytes]),
      state: (job, chunk) => this.#record(TO_WORKER.state, [options.id, job], chunk),
      inTurn: (run) => this.#snapshotSlices.add(run),
    });
    this.#groups.set(options.id, group);
    try {
      await this.#command({ kind: 'open', options: sent });
    } catch (error) {
      this.#groups.delete(options.id);
      throw error;
    }
    return group;
  }

  /** Stops a group on this node and keeps its log. Pending proposals and reads are rejected. */
  stop(id: GroupId): Promise<void> {
    return this.#endGroup('stop', id);
  }

  /** Stops a group on this node and durably deletes its log and snapshots. See `MultiRaft.remove`. */
  remove(id: GroupId): Promise<void> {
    return this.#endGroup('remove', id);
  }

  /** Like {@link remove}, but the node may rejoin the group. See `MultiRaft.retire`. */
  retire(id: GroupId): Promise<void> {
    return this.#endGroup('retire', id);
  }

  async #endGroup(kind: 'stop' | 'remove' | 'retire', id: GroupId): Promise<void> {
    await this.#command({ kind, group: id });
    this.#groups.get(id)?.ended(groupStopped(id));
    this.#groups.delete(id);
  }

  async stored(): Promise<StoredGroups> {
    return (await this.#command({ kind: 'stored' })) as StoredGroups;
  }

  /**
   * Without `hasGroups` the list of groups is empty, which makes the call several times cheaper.
   * @throws {Fault} `unavailable`, reason `raft_stuck`, if the worker does not respond within 2 s.
   */
  async stats({ hasGroups = true } = {}): Promise<ThreadStats> {
    return (await this.#command({ kind: 'stats', hasGroups })) as ThreadStats;
  }

  /**
   * Writes a consistent copy of the log and snapshots to `folder`. Raft is paused during the copy.
   * @returns the last index of each group's log.
   */
  async copyTo(folder: string): Promise<ReadonlyMap<GroupId, number>> {
    return new Map((await this.#command({ kind: 'copy', folder })) as [GroupId, number][]);
  }

  /** Stops the worker. New calls are rejected, and pending calls fail, possibly with an unknown outcome. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    if (this.#failure !== undefined) return;
    const closed = this.#command({ kind: 'close' });
    this.#failure = new Fault('unavailable', 'Raft was closed', { reason: 'closed' });
    // A worker that exits before it responds also counts as closed.
    await closed.catch(() => undefined);
    await this.#exited;
    this.#failPending(this.#failure);
  }

  #propose(group: ThreadGroup, data: Uint8Array, relieves: boolean): Promise<LogPosition> {
    const kind = relieves ? TO_WORKER.relieve : TO_WORKER.propose;
    const send = (id: number): void => this.#record(kind, [group.id, id], data);
    return this.#call<LogPosition>('propose', group, send, data);
  }

  #read(group: ThreadGroup): Promise<number> {
    return this.#call<number>('read', group, (id) => this.#record(TO_WORKER.read, [group.id, id]));
  }

  /** Reads entries back. The response does not wait for entries that the main thread has yet to apply. */
  #entries(group: GroupId, from: number, bytesMax: number): Promise<readonly Entry[]> {
    return this.#call<readonly Entry[]>('query', undefined, (id) =>
      this.#record(TO_WORKER.entries, [group, id, from, bytesMax]),
    );
  }

  #command(command: CommandBody): Promise<unknown> {
    return this.#call<unknown>(KIND_OF[command.kind], undefined, (id) => {
      this.#writer.begin(TO_WORKER.command);
      this.#writer.json({ ...command, id });
    });
  }

  #call<T>(
    kind: CallKind,
    group: ThreadGroup | undefined,
    send: (id: number) => void,
    data = NO_DATA,
  ): Promise<T> {
    const refusal = this.#failure ?? this.#waiting.refusal(kind, data.length);
    if (refusal !== undefined) return Promise.reject(refusal);
    if (this.#stopTicks === undefined) this.#armTick();
    return new Promise<T>((resolve, reject) => {
      send(this.#waiting.add(kind, { resolve: resolve as Call['resolve'], reject, group, data }));
    });
  }

  #armTick(): void {
    this.#stopTicks = systemClock.after(TICK_MS, () => {
      this.#stopTicks = undefined;
      if (this.#waiting.size > 0) this.#armTick();
      this.#waiting.tick();
      // After a pause of the whole process, the worker is overdue until it has run.
      this.#hungTicks = this.silentMs > this.#hungMs ? this.#hungTicks + 1 : 0;
      if (this.#hungTicks > HUNG_TICKS) this.#waiting.expireReplicated();
    });
  }

  #record(kind: number, numbers: readonly number[], data?: Uint8Array): void {
    this.#writer.begin(kind);
    for (const number of numbers) this.#writer.varint(number);
    if (data !== undefined) this.#writer.sized(data);
  }

  #receive(bytes: Uint8Array): void {
    const reader = new ByteReader(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
    while (reader.left > 0 && !this.#isAbandoned) this.#handleRecord(reader.u8(), reader);
    this.#hungTicks = 0;
    if (this.#waiting.size > 0) return;
    this.#stopTicks?.();
    this.#stopTicks = undefined;
  }

  #handleRecord(kind: number, reader: ByteReader): void {
    switch (kind) {
      case TO_MAIN.apply: {
        const [group, entries] = [reader.varint(), this.#readApplied(reader)];
        return this.#groups.get(group)?.apply(entries);
      }
      case TO_MAIN.proposed:
        this.#resolve(reader.varint(), { index: reader.varint(), term: reader.varint() });
        return;
      case TO_MAIN.read:
        this.#resolve(reader.varint(), reader.varint());
        return;
      case TO_MAIN.entries:
        this.#resolve(reader.varint(), readEntries(reader));
        return;
      case TO_MAIN.refused: {
        const id = reader.varint();
        const fault = faultOf(readJson(reader) as SentFault);
        this.#waiting.take(id)?.reject(fault);
        return;
      }
      case TO_MAIN.done:
        this.#resolve(reader.varint(), readJson(reader));
        return;
      case TO_MAIN.restore: {
        const [group, index, chunk] = [reader.varint(), reader.varint(), readSized(reader)];
        return this.#groups.get(group)?.restore(index, chunk);
      }
      case TO_MAIN.snapshot: {
        const [group, job] = [reader.varint(), reader.varint()];
        return this.#groups.get(group)?.snapshot(job);
      }
      case TO_MAIN.event:
        this.#event(readJson(reader) as WorkerEvent);
        return;
      default:
        assert(false, `the worker sent an unknown record kind ${kind}`);
    }
  }

  #readApplied(reader: ByteReader): Entry[] {
    const entries: Entry[] = [];
    for (let count = reader.varint(); count > 0; count--) {
      const [index, term, proposal] = [reader.varint(), reader.varint(), reader.varint()];
      const data = proposal === 0 ? readSized(reader) : this.#waiting.dataOf(proposal - 1);
      entries.push({ index, term, type: 'EntryNormal', data });
    }
    return entries;
  }

  /** Resolves a call in stream order, after the entries that precede its response are applied. */
  #resolve(id: number, result: unknown): void {
    const resolve = (): void => this.#waiting.take(id)?.resolve(result);
    const group = this.#waiting.groupOf(id);
    if (group === undefined) resolve();
    else group.afterApplied(resolve);
  }

  #event(event: WorkerEvent): void {
    switch (event.kind) {
      case 'listening':
        this.#starting?.resolve(event.address);
        return;
      case 'not-started':
        this.#end(faultOf(event.fault));
        return;
      case 'role':
        this.#groups.get(event.group)?.roleChanged(event.soft, event.term, event.members);
        return;
      case 'members':
        this.#groups.get(event.group)?.membersChanged(event.members);
        return;
      case 'failed':
        this.#groups.get(event.group)?.failed(faultOf(event.fault));
        return;
      case 'broken':
        this.#end(faultOf(event.fault));
        return;
      case 'refused':
        this.#options.onRefused?.(event.why, event.what);
        return;
      case 'log':
        this.#logger[event.level](event.fields, event.message);
    }
  }

  #end(fault: Fault): void {
    this.#failPending(this.#failure ?? fault);
    if (this.#failure !== undefined) return;
    this.#failure = fault;
    if (this.#starting === undefined) this.#options.onBroken(fault);
    else this.#starting.reject(fault);
  }

  /** Fails all pending calls and groups, because the worker will not respond any more. */
  #failPending(fault: Fault): void {
    this.#isAbandoned = true;
    this.#stopTicks?.();
    this.#waiting.fail(fault);
    for (const group of this.#groups.values()) group.ended(fault);
  }
}
