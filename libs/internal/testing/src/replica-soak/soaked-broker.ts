/**
 * One broker process with one partition, wired as in apps/broker: the production replica over a single-member
 * Raft group on a simulated disk. Raft ticks are slow, because nothing depends on them here.
 */
import { assert, Fault, silentLogger, sleep, type Random } from '@ringwatch/kernel';
import { confStateOf } from '@ringwatch/raft';
import { MemoryHub, MultiRaft, SnapshotFiles, Wal, type RaftGroup } from '@ringwatch/raft-node';
import type { AppliedEntry, PartitionSettings, PartitionState } from '@ringwatch/partition';
import { EntryCache, PartitionReplica, ReplicaMachine, type ReplicaLog } from '@ringwatch/replica';
import { ProcessLife, SimulatedClock } from '../raft-simulation/simulated-process.ts';
import type { VirtualTime } from '../raft-simulation/virtual-time.ts';
import { SimulatedLogDisk } from '@ringwatch/raft-node/internal';
import type { SoakStore } from './soak-store.ts';

/** State shared by all processes of a run. */
export interface SoakWorld {
  readonly time: VirtualTime;
  readonly random: Random;
  readonly disk: SimulatedLogDisk;
  readonly store: SoakStore;
  readonly settings: PartitionSettings;
  readonly hostRetentionMs: number;
  readonly onApplied: (applied: AppliedEntry) => void;
  readonly onFailed: (fault: Fault) => void;
}

/** As in a broker, the partition may retain half of the log limit, and takes a snapshot after each eighth. */
export const LOG_BYTES_MAX = 512 * 1024;
const SHARE_BYTES = LOG_BYTES_MAX / 2;
const SNAPSHOT_EVERY_BYTES = LOG_BYTES_MAX / 8;
const SEGMENT_BYTES = 32 * 1024;
/** Smaller than the retained log, so that some entries are read from disk. */
const CACHE_BYTES = 32 * 1024;
const MAINTAIN_EVERY_MS = 1_000;
const HEARTBEAT_MS = 5_000;
const ELECTED_POLL_MS = 5;
const DRAIN_MS = 5_000;

export class SoakedBroker {
  readonly #life = new ProcessLife();
  readonly #clock: SimulatedClock;
  readonly #wal: Wal;
  readonly #raft: MultiRaft;
  readonly #machine: ReplicaMachine;
  readonly #group: RaftGroup;

  /** @throws {Fault} if the data on disk is corrupt or incomplete. */
  constructor(private readonly world: SoakWorld) {
    const { time, random, disk, onFailed } = world;
    const life = this.#life;
    this.#clock = new SimulatedClock(time, life, 1, () => undefined);
    const shared = { random, clock: this.#clock, onBroken: onFailed };
    this.#wal = Wal.open({
      ...shared,
      disk,
      folder: 'raft/wal',
      segmentBytes: SEGMENT_BYTES,
      limitBytes: LOG_BYTES_MAX,
      cacheBytes: CACHE_BYTES,
    });
    const defer = (run: () => void): void => void time.after(0, () => life.enter(run));
    this.#raft = new MultiRaft({
      ...shared,
      defer,
      nodeId: 1,
      wal: this.#wal,
      snapshots: new SnapshotFiles(disk, 'raft/snapshots'),
      transport: new MemoryHub(defer).join(1),
      heartbeatMs: HEARTBEAT_MS,
      electionMs: 3 * HEARTBEAT_MS,
    });
    // Entries are applied, and a snapshot restored, while the group opens.
    const log = replicaLogOf(() => this.#group);
    this.#machine = new ReplicaMachine(world.settings, onFailed, (state) =>
      this.#replicaOf(state, log, defer),
    );
    this.#group = this.#raft.open({
      id: 1,
      machine: this.#machine,
      holds: true,
      members: confStateOf([1]),
      snapshotEveryBytes: SNAPSHOT_EVERY_BYTES,
      onFailed,
    });
  }

  get replica(): PartitionReplica {
    return this.#machine.replica;
  }

  get logBytes(): number {
    return this.#wal.sizeBytes;
  }

  /** Resolves when the whole log is applied and the replica accepts reports. */
  async start(): Promise<void> {
    this.#group.campaign();
    while (!this.#group.isLeader) await sleep(this.#clock, ELECTED_POLL_MS);
    await this.#group.readIndex();
    this.replica.start();
    this.replica.lead();
    this.#group.hold(this.replica.state.firstIndex);
    this.#maintain();
  }

  /** Skews the wall clock by `ms` for `forMs`. */
  skewClock(ms: number, forMs: number): void {
    this.#clock.jumpWall(ms);
    this.#clock.after(forMs, () => this.#clock.jumpWall(-ms));
  }

  async stop(): Promise<void> {
    await this.replica.stop(DRAIN_MS);
    await this.#raft.close();
    this.world.store.close();
    this.kill();
  }

  /** Kills the process. All written data survives, synced or not. */
  kill(): void {
    this.#life.end();
    this.world.disk.restart();
  }

  #maintain(): void {
    this.#clock.after(MAINTAIN_EVERY_MS, () => {
      void this.replica.maintain(SHARE_BYTES);
      this.#maintain();
    });
  }

  #replicaOf(state: PartitionState, log: ReplicaLog, defer: (run: () => void) => void): PartitionReplica {
    const { random, store, settings, hostRetentionMs, onApplied } = this.world;
    const replica = new PartitionReplica({
      state,
      log,
      defer,
      random,
      hostRetentionMs,
      clock: this.#clock,
      logger: silentLogger,
      cache: new EntryCache(CACHE_BYTES),
      target: store.open(this.#life),
      settings: () => settings,
    });
    const apply = replica.apply.bind(replica);
    replica.apply = (index, data) => {
      const applied = apply(index, data);
      onApplied(applied);
      return applied;
    };
    return replica;
  }
}

/** Adapts a group as the broker does, but without a worker thread. */
function replicaLogOf(groupOf: () => RaftGroup | undefined): ReplicaLog {
  const open = (): RaftGroup => {
    const group = groupOf();
    assert(group !== undefined, 'the group must be open before the replica uses it');
    return group;
  };
  return {
    logId: 'soak',
    propose: async (data, relieves) => (await open().propose(data, relieves)).index,
    read: async (from, bytesMax) =>
      open()
        .read(from, bytesMax)
        .map(({ index, data }) => ({ index, data: Buffer.from(data) })),
    hold: (index) => groupOf()?.hold(index),
  };
}
