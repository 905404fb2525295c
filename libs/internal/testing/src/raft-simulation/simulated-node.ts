/**
 * One node of a simulated cluster: a disk that outlives processes and, while the node is up, a process that
 * runs the production driver.
 */
import { Fault, type Random } from '@ringwatch/kernel';
import type { ConfState, NodeId } from '@ringwatch/raft';
import {
  MultiRaft,
  SnapshotFiles,
  Wal,
  type GroupId,
  type GroupOptions,
  type RaftGroup,
  type TimingOptions,
} from '@ringwatch/raft-node';
import { SimulatedCrash, SimulatedLogDisk, TOMBSTONE_BASE } from '@ringwatch/raft-node/internal';
import { KeyValueMachine } from './key-value-machine.ts';
import { Violation, type RaftInvariants } from './raft-invariants.ts';
import { SimulatedTransport, type SimulatedNetwork } from './simulated-network.ts';
import { ProcessLife, SimulatedClock } from './simulated-process.ts';
import type { VirtualTime } from './virtual-time.ts';

/** State shared by all nodes of a run. */
export interface NodeWorld {
  readonly time: VirtualTime;
  readonly random: Random;
  readonly network: SimulatedNetwork;
  readonly invariants: ReadonlyMap<GroupId, RaftInvariants>;
  /** Counts an event. */
  readonly count: (event: 'timer' | 'disk') => void;
  /** How long a sync takes, unless the disk is slow. */
  readonly syncMs: () => number;
  /** Duration of one piece of state machine work; 0 means synchronous. */
  readonly applyMs: () => number;
  readonly limits: GroupLimits;
  /** Called when a process exits, so that the run can restart it. */
  readonly onCrash: (node: SimulatedNode) => void;
  readonly timing?: TimingOptions;
  /** Opens the groups of a new process. By default, a process opens every group with a key-value machine. */
  readonly openGroups?: (node: SimulatedNode, life: ProcessLife) => void;
}

/** The flow-control limits of a group. */
export type GroupLimits = Pick<GroupOptions, 'messageBytesMax' | 'inflightMessagesMax' | 'applyingBytesMax'>;

interface Process {
  readonly life: ProcessLife;
  readonly clock: SimulatedClock;
  readonly raft: MultiRaft;
  readonly wal: Wal;
  readonly machines: Map<GroupId, KeyValueMachine>;
  /** The invariants of the groups that have a log on this node. */
  readonly watched: Map<GroupId, RaftInvariants>;
}

const SEGMENT_BYTES = 32 * 1024;
const SNAPSHOT_EVERY_BYTES = 1_500;
const RETAINED_ENTRIES = 20;
/** Probability that the kernel evicts clean pages before a process restarts. */
const EVICTION_RATIO = 0.3;
/** Maximum delay between an event and the event-loop tick that handles it. */
const TURN_MS_MAX = 0.05;

export class SimulatedNode {
  readonly disk: SimulatedLogDisk;
  #process: Process | undefined;
  /** Extra sync latency, and when it ends. */
  #slow = { ms: 0, untilMs: 0 };
  /** True once the log was found corrupt. The node never returns under its ID. */
  isLost = false;
  kills = 0;
  /** Kills after a failed sync, when the page cache still shows data that is not on disk. */
  killsAfterFailedSync = 0;

  constructor(
    readonly id: NodeId,
    private readonly world: NodeWorld,
    private readonly members: ConfState | undefined,
  ) {
    this.disk = new SimulatedLogDisk({
      random: world.random,
      schedule: (done) => this.#schedule(done),
    });
  }

  get isUp(): boolean {
    return this.#process !== undefined;
  }

  get isPaused(): boolean {
    return this.#process?.life.isPaused ?? false;
  }

  get isDiskFull(): boolean {
    return this.#process?.raft.isDiskFull ?? false;
  }

  /** The groups that have a log. */
  get logs(): readonly GroupId[] {
    return this.#process?.raft.stored.logs ?? [];
  }

  group(id: GroupId): RaftGroup | undefined {
    return this.#process?.raft.group(id);
  }

  machine(id: GroupId): KeyValueMachine | undefined {
    return this.#process?.machines.get(id);
  }

  /** Syncs take `ms` longer until `untilMs`. */
  slowDisk(ms: number, untilMs: number): void {
    this.#slow = { ms, untilMs };
  }

  pause(): void {
    this.#process?.life.pause();
  }

  resume(): void {
    this.#process?.life.resume();
  }

  jumpClock(ms: number): void {
    this.#process?.clock.jumpWall(ms);
  }

  /** Lets a client's call reach the process, if there is one. */
  enter(run: () => void): void {
    this.#process?.life.enter(run);
  }

  /** Simulates a power loss: unsynced data survives at random. */
  crash(): void {
    this.#endProcess(() => this.disk.crash());
  }

  /** Kills the process without a power loss: all written data survives, synced or not. */
  kill(): void {
    this.#endProcess(() => {
      this.disk.restart();
      this.kills++;
      if (this.world.random.next() < EVICTION_RATIO) this.disk.evict();
    });
  }

  #endProcess(leave: () => void): void {
    const process = this.#process;
    if (process === undefined) return;
    this.#process = undefined;
    process.life.end();
    leave();
    this.world.network.reset(this.id);
    this.world.onCrash(this);
  }

  /** Starts a process on the disk's contents. A corrupt log loses the node permanently. */
  start(): void {
    if (this.#process !== undefined || this.isLost) return;
    try {
      this.#start();
    } catch (error) {
      this.#abandon();
      const isFault = error instanceof Fault;
      const isFull = isFault && error.code === 'resource_exhausted';
      if (error instanceof SimulatedCrash || isFull || (isFault && error.code === 'unavailable')) {
        this.disk.crash();
        this.world.onCrash(this);
      } else if (isFault && error.code === 'data_loss') {
        if (this.disk.counters.bitFlips === 0)
          throw new Violation(`${this.id} lost its log: ${error.message}`);
        // The node's earlier acknowledgements still count, because the entries were durable at the time.
        this.isLost = true;
      } else {
        throw error;
      }
    }
  }

  /** Ends a process that failed to start. */
  #abandon(): void {
    this.#process?.life.end();
    this.#process = undefined;
  }

  #start(): void {
    const { world, id, disk } = this;
    const life = this.#guardedLife();
    const rate = 0.95 + world.random.next() * 0.1;
    const clock = new SimulatedClock(world.time, life, rate, () => world.count('timer'));
    const wal = Wal.open({
      disk,
      folder: 'raft/wal',
      segmentBytes: SEGMENT_BYTES,
      firstSegmentBytes: SEGMENT_BYTES / 4,
      random: world.random,
      clock,
      onBroken: () => undefined,
    });
    // The logs of earlier processes are checked now, whether or not their groups are opened again.
    const watched = new Map<GroupId, RaftInvariants>();
    for (const [group, invariants] of world.invariants) {
      if (!invariants.isWatching(id)) continue;
      invariants.watch(id, wal.group(group));
      watched.set(group, invariants);
    }
    this.#watchFlushes(wal, watched);
    const transport = new SimulatedTransport(world.network, id, life, (message, group) =>
      world.invariants.get(group)?.sent(message),
    );
    const raft = new MultiRaft({
      ...world.timing,
      nodeId: id,
      wal,
      snapshots: new SnapshotFiles(disk, 'raft/snapshots'),
      transport,
      clock,
      random: world.random,
      defer: (run) => void world.time.after(world.random.next() * TURN_MS_MAX, () => life.enter(run)),
      onBroken: () => world.time.after(0, () => this.#broken(life)),
    });
    this.#process = { life, clock, raft, wal, machines: new Map(), watched };
    if (world.openGroups !== undefined) return world.openGroups(this, life);
    for (const [group, invariants] of world.invariants) {
      const onApplied = (index: number, hash: number): void => invariants.applied(id, index, hash);
      const machine = new KeyValueMachine(onApplied, (work) => this.#later(life, work));
      this.open({ id: group, machine, ...(this.members && { members: this.members }) });
    }
  }

  /** Opens a group in the running process. */
  open(options: Pick<GroupOptions, 'id' | 'machine' | 'members' | 'onRole' | 'onMembers'>): RaftGroup {
    const { raft, wal, machines, watched } = this.#process as Process;
    const { id: group, machine } = options;
    const invariants = this.world.invariants.get(group) as RaftInvariants;
    if (!watched.has(group)) invariants.watch(this.id, wal.group(group));
    watched.set(group, invariants);
    if (machine instanceof KeyValueMachine) machines.set(group, machine);
    // Every second group holds back log compaction itself, like an application that reads the log.
    const holds = group % 2 === 0;
    const open = raft.open({
      ...options,
      ...this.world.limits,
      snapshotEveryBytes: SNAPSHOT_EVERY_BYTES,
      ...(!holds && { retainFrom: (index) => index - RETAINED_ENTRIES + 1 }),
      holds,
      onApplied: (index) => {
        if (holds) open.hold(index - RETAINED_ENTRIES + 1);
      },
      onFailed: (fault) => this.#groupFailed(fault),
    });
    invariants.opened(this.id, wal.group(group), wal.group(TOMBSTONE_BASE + group).snapshotMeta);
    return open;
  }

  /** Stops a group in the running process, and keeps its log. */
  stop(group: GroupId): void {
    this.#process?.raft.stop(group);
  }

  /** Deletes a group's log in the running process. Resolves when the deletion is durable. */
  retire(group: GroupId): Promise<void> {
    const { raft, machines, watched } = this.#process as Process;
    watched.get(group)?.removed(this.id);
    watched.delete(group);
    machines.delete(group);
    return raft.retire(group);
  }

  /** Creates a process lifetime that ends on an injected crash and checks the invariants after every step. */
  #guardedLife(): ProcessLife {
    const life = new ProcessLife();
    const enter = life.enter.bind(life);
    life.enter = (run) =>
      enter(() => {
        try {
          run();
          if (!life.isOver) this.#check();
        } catch (error) {
          if (!(error instanceof SimulatedCrash)) throw error;
          this.#end(life);
        }
      });
    return life;
  }

  #later(life: ProcessLife, work: () => void): void {
    const { time, applyMs } = this.world;
    const ms = applyMs();
    if (ms === 0) work();
    else time.after(ms, () => life.enter(work));
  }

  #end(life: ProcessLife): void {
    if (this.#process?.life === life) this.crash();
  }

  /** Exits the process after a fatal log error, with or without a power loss. */
  #broken(life: ProcessLife): void {
    if (this.#process?.life !== life) return;
    if (this.world.random.next() < 0.5) {
      this.crash();
      return;
    }
    this.killsAfterFailedSync++;
    this.kill();
  }

  #check(): void {
    for (const [group, invariants] of this.#process?.watched ?? []) {
      const raft = this.group(group);
      if (raft !== undefined && raft.failed === undefined) invariants.check(this.id, raft);
    }
  }

  /** A group that fails with a lost log has lost acknowledged entries, which no simulated fault may cause. */
  #groupFailed(fault: Fault): void {
    if (fault.reason === 'raft_log_lost') throw fault;
  }

  #watchFlushes(wal: Wal, watched: ReadonlyMap<GroupId, RaftInvariants>): void {
    const flush = wal.flush.bind(wal);
    wal.flush = (done) => {
      const ends = Array.from(watched.values(), (invariants) => invariants.flushBegins(this.id));
      flush((fault) => {
        for (const end of ends) end(fault === undefined);
        if (fault === undefined && !wal.needsFlush) {
          for (const invariants of watched.values()) invariants.allDurable(this.id);
        }
        done(fault);
      });
    };
  }

  #schedule(done: () => void): void {
    const { world } = this;
    const life = this.#process?.life;
    // During startup, flushes complete immediately.
    if (life === undefined) {
      done();
      return;
    }
    const slowMs = world.time.nowMs < this.#slow.untilMs ? this.#slow.ms : 0;
    world.time.after(world.syncMs() + slowMs, () => {
      world.count('disk');
      life.enter(done);
    });
  }
}
