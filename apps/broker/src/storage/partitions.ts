/**
 * The partitions of this broker: a Raft group each, in the Raft thread. Listeners see them through this
 * object only.
 *
 * 1. A host belongs to one partition for ever: xxh32 of its id modulo their number, which is fixed when the
 *    data folder is made.
 * 2. The log's limit is shared: partitions that keep more than their even part are trimmed first.
 * 3. A partition whose log cannot be read any more stops alone; `/readyz` names it.
 */
import { membersAtFirst, type Founding } from '@ringwatch/cluster';
import { Fault, type Clock, type Logger } from '@ringwatch/kernel';
import { systemRandom } from '@ringwatch/kernel/system';
import { xxh32, xxh32Bytes } from '@ringwatch/hash-ring';
import type { Selection } from '@ringwatch/metrics';
import type { PartitionSettings } from '@ringwatch/partition';
import type { NodeId } from '@ringwatch/raft';
import type { RaftThread } from '@ringwatch/raft-node';
import { EntryCache, Replica, type Missing, type Outcome, type StorageTarget } from '@ringwatch/replica';
import { HostedPartition } from './hosted-partition.ts';
import { numberOf } from '../cluster/membership.ts';
import type { Peers } from './peers.ts';

export interface PartitionsOptions {
  /** Closed with the partitions. */
  readonly raft: RaftThread;
  readonly founding: Founding;
  /** This broker's number in Raft. */
  readonly nodeId: NodeId;
  /** The other brokers, where there are any. */
  readonly peers?: Peers;
  readonly logBytesMax: number;
  readonly cacheBytesMax: number;
  readonly retainedMs: number;
  readonly hostRetentionMs: number;
  readonly target: (partition: number) => StorageTarget;
  /** That of another storage cluster than the main one; absent: there are none. */
  readonly otherTarget?: (partition: number, cluster: string) => StorageTarget;
  /** Of all partitions together. */
  readonly settings: () => PartitionSettings;
  /** The history that every partition lacks for now, if any. */
  readonly clusterGap?: () => Missing | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

const MAINTAIN_EVERY_MS = 1_000;
/** Partitions together keep this part of the log's limit; the rest is room to move in. */
const KEPT_PART = 0.5;
/** Of what a partition may keep, the bytes between two snapshots. */
const SNAPSHOT_PART = 0.25;

/** Where in the log a host was forgotten. */
export interface HostDeletion {
  readonly partition: number;
  readonly index: number;
}

export class Partitions {
  readonly clusterId: string;
  readonly count: number;
  readonly #options: PartitionsOptions;
  readonly #raft: RaftThread;
  #hosted: readonly HostedPartition[] = [];
  readonly #failed = new Map<number, Fault>();
  #logBytes = 0;
  #isDiskFull = false;
  #isClosing = false;
  readonly #deferred: (() => void)[] = [];
  #cancelMaintenance = (): void => undefined;

  private constructor(options: PartitionsOptions) {
    this.#options = options;
    this.#raft = options.raft;
    this.clusterId = options.founding.clusterId;
    this.count = options.founding.partitions;
  }

  /**
   * Opens all partitions. When this broker is alone, they take reports and have applied all that their logs
   * hold when this resolves. @throws {Fault} why one cannot be opened; Raft is closed then.
   */
  static async open(options: PartitionsOptions): Promise<Partitions> {
    const partitions = new Partitions(options);
    const cache = new EntryCache(options.cacheBytesMax);
    const opened = Array.from({ length: partitions.count }, (_, i) => partitions.#open(i, cache));
    try {
      partitions.#hosted = await Promise.all(opened);
    } catch (error) {
      await partitions.#giveUp(opened);
      throw error;
    }
    partitions.#scheduleMaintenance();
    return partitions;
  }

  /** How far the log should reach back. */
  get retainedMs(): number {
    return this.#options.retainedMs;
  }

  /** By partition. */
  get hosted(): readonly HostedPartition[] {
    return this.#hosted;
  }

  get replicas(): readonly Replica[] {
    return this.#hosted.map(({ replica }) => replica);
  }

  /** Partitions that stopped, and why. */
  get failed(): ReadonlyMap<number, Fault> {
    return this.#failed;
  }

  /** Partitions that no broker leads, as far as this one knows. */
  get leaderless(): readonly number[] {
    return this.#hosted.flatMap(({ leader }, partition) => (leader === 0 ? [partition] : []));
  }

  /** Which partition a host belongs to. */
  partitionOf(hostId: string): number {
    return xxh32(hostId) % this.count;
  }

  /** As {@link partitionOf}, by the bytes of the host's id. */
  partitionOfBytes(hostId: Buffer): number {
    return xxh32Bytes(hostId) % this.count;
  }

  /** @throws {Fault} why the partition stopped, if it did. */
  replica(partition: number): Replica {
    const fault = this.#failed.get(partition);
    if (fault !== undefined)
      throw new Fault('unavailable', 'this partition has stopped here', { cause: fault });
    return (this.#hosted[partition] as HostedPartition).replica;
  }

  /**
   * Stores reports of one partition, by way of the broker that leads it. @throws {Fault} as {@link
   * Replica.submit}; `deadline_exceeded` when the outcome is unknown.
   */
  submit(partition: number, selection: Selection): Promise<Outcome> {
    const leader = this.#otherLeader(partition);
    return leader === undefined
      ? this.submitHere(partition, selection)
      : leader.peers.forward(leader.node, partition, selection);
  }

  /** As {@link submit}, but refused when this broker does not lead the partition. */
  async submitHere(partition: number, selection: Selection): Promise<Outcome> {
    return this.replica(partition).submit(selection);
  }

  /** Forgets a host, by way of the leader. @throws {Fault} as {@link Replica.deleteHost}. */
  deleteHost(hostId: string, by: string): Promise<HostDeletion> {
    const leader = this.#otherLeader(this.partitionOf(hostId));
    return leader === undefined
      ? this.deleteHostHere(hostId, by)
      : leader.peers.deleteHost(leader.node, hostId, by);
  }

  async deleteHostHere(hostId: string, by: string): Promise<HostDeletion> {
    const partition = this.partitionOf(hostId);
    return { partition, index: await this.replica(partition).deleteHost(hostId, by) };
  }

  replicaOf(hostId: string): Replica {
    return this.replica(this.partitionOf(hostId));
  }

  /** Bytes of the log on disk, a second ago. */
  get logBytes(): number {
    return this.#logBytes;
  }

  /** The log's disk has no room, a second ago. */
  get isDiskFull(): boolean {
    return this.#isDiskFull;
  }

  /** The other brokers lead from now on, those that are there. */
  async handOver(): Promise<void> {
    // What does not work out costs the others an election.
    await Promise.allSettled(this.#hosted.map((hosted) => hosted.handOver()));
  }

  /** Flushes for at most `drainMs`, then ends everything. */
  async close(drainMs: number): Promise<void> {
    this.#isClosing = true;
    this.#cancelMaintenance();
    await Promise.all(this.replicas.map((replica) => replica.stop(drainMs)));
    await this.#raft.close();
  }

  /** What is open already must not go on with a log and a store that close. */
  async #giveUp(opened: readonly Promise<HostedPartition>[]): Promise<void> {
    this.#isClosing = true;
    await this.#raft.close();
    for (const one of await Promise.allSettled(opened))
      if (one.status === 'fulfilled') await one.value.replica.stop(0);
  }

  /** Unix seconds: this broker's own store lacks reports up to then; undefined when it has all. */
  get lostUntil(): number | undefined {
    const lost = this.replicas.flatMap(({ lostUntil }) => lostUntil ?? []);
    return lost.length === 0 ? undefined : Math.max(...lost);
  }

  /** As {@link lostUntil}; while it is not known yet, all up to now may be lacking. */
  get lacksUntil(): number | undefined {
    const isKnown = this.replicas.every(({ knowsTarget }) => knowsTarget);
    return isKnown ? this.lostUntil : this.#options.clock.nowMs() / 1_000;
  }

  /**
   * Waits until this broker has everything of a partition, or of all, that any broker acknowledged before.
   * @returns what it may lack, where that cannot be known.
   */
  async catchUp(partition?: number): Promise<readonly Missing[]> {
    const asked = partition === undefined ? this.#hosted : [this.#hosted[partition] as HostedPartition];
    // Checked first: once the gap is closed, the wait below covers the reports that closed it.
    const gap = this.#options.clusterGap?.();
    const behind = await Promise.all(asked.map((hosted) => hosted.catchUp()));
    return [...behind, gap].filter((missing) => missing !== undefined);
  }

  /** Undefined when this broker leads, or none does as far as is known. */
  #otherLeader(partition: number): { readonly node: NodeId; readonly peers: Peers } | undefined {
    const { nodeId, peers } = this.#options;
    const node = (this.#hosted[partition] as HostedPartition).leader;
    return node === 0 || node === nodeId || peers === undefined ? undefined : { node, peers };
  }

  #open(partition: number, cache: EntryCache): Promise<HostedPartition> {
    const { target, otherTarget, logger, clock, retainedMs, hostRetentionMs, logBytesMax, nodeId } =
      this.#options;
    const { founding } = this.#options;
    const voters = (founding.replicas[partition] as readonly string[]).map((id) => numberOf(founding, id));
    const members = membersAtFirst(founding, nodeId, voters);
    const settings = (): PartitionSettings => partOf(this.#options.settings(), this.count);
    return HostedPartition.open(this.#raft, {
      partition,
      nodeId,
      clusterId: this.clusterId,
      clock,
      settings: settings(),
      group: {
        id: partition + 1,
        holds: true,
        ...(members && { members }),
        snapshotEveryBytes: Math.ceil(((logBytesMax * KEPT_PART) / this.count) * SNAPSHOT_PART),
      },
      onFailed: (fault) => {
        if (this.#isClosing) return;
        this.#failed.set(partition, fault);
        logger.error({ partition, fault: fault.message }, 'a partition has stopped');
      },
      replicaOf: (state, log) =>
        new Replica({
          clock,
          logger,
          random: systemRandom,
          state,
          log,
          cache,
          target: target(partition),
          ...(otherTarget && { otherTarget: (cluster) => otherTarget(partition, cluster) }),
          defer: (run) => this.#defer(run),
          settings,
          retainedMs,
          hostRetentionMs,
        }),
    });
  }

  /** All partitions together at the end of the turn: then what they propose shares a message and a sync. */
  #defer(run: () => void): void {
    if (this.#deferred.push(run) > 1) return;
    setImmediate(() => {
      for (const deferred of this.#deferred.splice(0)) deferred();
    });
  }

  #scheduleMaintenance(): void {
    this.#cancelMaintenance = this.#options.clock.after(MAINTAIN_EVERY_MS, () => {
      const shareBytes = this.#shareBytes();
      for (const replica of this.replicas) void replica.maintain(shareBytes);
      this.#raft.stats().then(
        ({ wal, isDiskFull }) => {
          this.#logBytes = wal.sizeBytes;
          this.#isDiskFull = isDiskFull;
        },
        () => undefined, // A disk that hangs is told elsewhere.
      );
      this.#scheduleMaintenance();
    });
  }

  /** A log beyond its limit takes no reports, and only a trim can free it: then all that is stored goes. */
  #shareBytes(): number {
    const { logBytesMax } = this.#options;
    if (this.#logBytes > logBytesMax) return 1;
    const sizes = this.replicas.map(({ retainedBytes }) => retainedBytes);
    return shareOf(logBytesMax * KEPT_PART, sizes);
  }
}

/**
 * What each partition may keep, so that together they keep at most `bytes`: those that need less leave it to
 * the others. `sizes` is what they keep now.
 */
export function shareOf(bytes: number, sizes: readonly number[]): number {
  let left = bytes;
  const ascending = sizes.toSorted((a, b) => a - b);
  for (const [i, size] of ascending.entries()) {
    const even = left / (ascending.length - i);
    if (size > even) return even;
    left -= size;
  }
  return left + (ascending.at(-1) ?? 0);
}

/** A partition's part of what a cluster admits, with headroom: hosts spread by chance. */
export function partOf(all: PartitionSettings, partitions: number): PartitionSettings {
  const { newHostsPerHourMax: max } = all;
  return { ...all, newHostsPerHourMax: Math.min(max, Math.ceil((1.25 * max) / partitions) + 64) };
}
