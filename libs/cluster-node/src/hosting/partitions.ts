/**
 * The partitions of this broker, each with a Raft group in the Raft thread. Controllers reach partitions only
 * through this class.
 *
 * 1. A host's partition never changes: it is xxh32 of the host id modulo the partition count, which is fixed
 *    at bootstrap.
 * 2. Partitions share the log limit. Those that retain more than an equal share are truncated first.
 * 3. A partition whose log is unreadable stops without affecting the others, and `/readyz` names it.
 */
import { initialGroupMembers, type Founding } from '@ringwatch/cluster';
import { Fault, type Clock, type Logger } from '@ringwatch/kernel';
import { systemRandom } from '@ringwatch/kernel/system';
import { xxh32, xxh32Bytes } from '@ringwatch/hash-ring';
import type { Selection } from '@ringwatch/metrics';
import type { PartitionSettings } from '@ringwatch/partition';
import type { NodeId } from '@ringwatch/raft';
import type { RaftThread } from '@ringwatch/raft-node';
import { EntryCache, Replica, type Missing, type Outcome, type StorageTarget } from '@ringwatch/replica';
import { HostedPartition } from './hosted-partition.ts';
import { numberOf } from '../node-id.ts';
import { createRouting, type Routing, type RoutingOptions } from '../routing/routing.ts';

export interface PartitionsOptions {
  /** Closed with the partitions. */
  readonly raft: RaftThread;
  readonly founding: Founding;
  /** This broker's Raft node id. */
  readonly nodeId: NodeId;
  readonly routing: RoutingOptions;
  readonly logBytesMax: number;
  readonly cacheBytesMax: number;
  readonly retainedMs: number;
  readonly hostRetentionMs: number | undefined;
  readonly target: (partition: number) => StorageTarget;
  /** Returns the target for any tier except the main one. Absent if there are no other tiers. */
  readonly otherTarget?: (partition: number, cluster: string) => StorageTarget;
  /** Returns the cluster-wide settings, before quotas are divided among partitions. */
  readonly settings: () => PartitionSettings;
  /** Returns a temporary gap that affects every partition, if there is one. */
  readonly clusterGap?: () => Missing | undefined;
  /** Called when a partition stops permanently on this broker. */
  readonly onFailed?: (fault: Fault) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

const MAINTAIN_EVERY_MS = 1_000;
/** The fraction of the log limit that partitions retain together. The rest is headroom. */
const RETAINED_FRACTION = 0.5;
/** The bytes between two snapshots, as a fraction of a partition's retained share. */
const SNAPSHOT_FRACTION = 0.25;

/** The log position of a host's deletion. */
export interface HostDeletion {
  readonly partition: number;
  readonly index: number;
}

export class Partitions {
  readonly clusterId: string;
  readonly count: number;
  readonly directory: Routing['directory'];
  readonly channels: Routing['channels'];
  readonly writes: Routing['writes'];
  readonly #options: PartitionsOptions;
  readonly #raft: RaftThread;
  #hosted: readonly HostedPartition[] = [];
  readonly #failed = new Map<number, Fault>();
  readonly #listeners = new Set<() => void>();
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
    ({
      directory: this.directory,
      channels: this.channels,
      writes: this.writes,
    } = createRouting(this, options));
  }

  /**
   * Opens all partitions. On a single broker, they have applied their logs and accept reports when this
   * resolves.
   * @throws {Fault} if a partition cannot be opened. Raft is then closed.
   */
  static async open(options: PartitionsOptions): Promise<Partitions> {
    const partitions = new Partitions(options);
    const cache = new EntryCache(options.cacheBytesMax);
    const opened = Array.from({ length: partitions.count }, (_, i) => partitions.#open(i, cache));
    try {
      partitions.#hosted = await Promise.all(opened);
    } catch (error) {
      await partitions.#abortOpen(opened);
      throw error;
    }
    partitions.#scheduleMaintenance();
    return partitions;
  }

  /** The target time span of the retained log. */
  get retainedMs(): number {
    return this.#options.retainedMs;
  }

  /** Indexed by partition number. */
  get hosted(): readonly HostedPartition[] {
    return this.#hosted;
  }

  get replicas(): readonly Replica[] {
    return this.#hosted.map(({ replica }) => replica);
  }

  /** The replicas that this broker has open, by partition number. */
  get local(): ReadonlyMap<number, HostedPartition> {
    return new Map(this.#hosted.entries());
  }

  /** Whether the partition's replica is open on this broker and fit to serve reads. */
  serves(partition: number): boolean {
    return this.#hosted[partition] !== undefined;
  }

  /**
   * Calls `listener` after a replica was opened or dropped, or {@link serves} changed.
   * @returns a function that removes the listener.
   */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Partitions that stopped, and why. */
  get failed(): ReadonlyMap<number, Fault> {
    return this.#failed;
  }

  /** Partitions without a known leader. */
  get leaderless(): readonly number[] {
    return this.#hosted.flatMap(({ leader }, partition) => (leader === 0 ? [partition] : []));
  }

  /** Returns a host's partition. */
  partitionOf(hostId: string): number {
    return xxh32(hostId) % this.count;
  }

  /** As {@link partitionOf}, by the bytes of the host's id. */
  partitionOfBytes(hostId: Buffer): number {
    return xxh32Bytes(hostId) % this.count;
  }

  /** @throws {Fault} `unavailable` if the partition has stopped, or (`partition_not_hosted`) is not open. */
  replica(partition: number): Replica {
    const fault = this.#failed.get(partition);
    if (fault !== undefined)
      throw new Fault('unavailable', 'this partition has stopped on this broker', { cause: fault });
    const hosted = this.#hosted[partition];
    if (hosted !== undefined) return hosted.replica;
    const detail = `this broker has no replica of partition ${partition}; retry on another broker`;
    throw new Fault('unavailable', detail, { reason: 'partition_not_hosted' });
  }

  /** Stores reports if this broker is the partition's leader. {@link writes} finds the leader. */
  async submitHere(partition: number, selection: Selection): Promise<Outcome> {
    return this.replica(partition).submit(selection);
  }

  async deleteHostHere(hostId: string, by: string): Promise<HostDeletion> {
    const partition = this.partitionOf(hostId);
    return { partition, index: await this.replica(partition).deleteHost(hostId, by) };
  }

  replicaOf(hostId: string): Replica {
    return this.replica(this.partitionOf(hostId));
  }

  /** The size of the log on disk, sampled once per second. */
  get logBytes(): number {
    return this.#logBytes;
  }

  /** Whether the log's disk is full, sampled once per second. */
  get isDiskFull(): boolean {
    return this.#isDiskFull;
  }

  /** Transfers the leadership of all partitions to other active brokers. */
  async handOver(): Promise<void> {
    // A failed transfer only costs an election.
    await Promise.allSettled(this.#hosted.map((hosted) => hosted.handOver()));
  }

  /** Flushes for at most `drainMs`, then stops the replicas and Raft. */
  async close(drainMs: number): Promise<void> {
    this.#isClosing = true;
    this.#cancelMaintenance();
    await Promise.all(this.replicas.map((replica) => replica.stop(drainMs)));
    await this.#raft.close();
  }

  /** Stops the partitions that did open, because the log and the store are about to close. */
  async #abortOpen(opened: readonly Promise<HostedPartition>[]): Promise<void> {
    this.#isClosing = true;
    await this.#raft.close();
    for (const one of await Promise.allSettled(opened))
      if (one.status === 'fulfilled') await one.value.replica.stop(0);
  }

  /** The end of the gap in this broker's embedded store, in Unix seconds; undefined if it has no gap. */
  get lostUntil(): number | undefined {
    const lost = this.replicas.flatMap(({ lostUntil }) => lostUntil ?? []);
    return lost.length === 0 ? undefined : Math.max(...lost);
  }

  /** Like {@link lostUntil}, but returns the current time until the state of the store is known. */
  get lacksUntil(): number | undefined {
    const isKnown = this.replicas.every(({ knowsTarget }) => knowsTarget);
    return isKnown ? this.lostUntil : this.#options.clock.nowMs() / 1_000;
  }

  /**
   * Waits until this broker has applied every report acknowledged before the call, in one partition or in
   * all.
   * @returns a gap for each partition where that cannot be confirmed.
   */
  async catchUp(partition?: number): Promise<readonly Missing[]> {
    const asked = partition === undefined ? this.#hosted : [this.#hosted[partition] as HostedPartition];
    // Checked first: once the gap is closed, the wait below covers the reports that closed it.
    const gap = this.#options.clusterGap?.();
    const behind = await Promise.all(asked.map((hosted) => hosted.catchUp()));
    await Promise.all(asked.map(({ replica }) => replica.awaitStores()));
    return [...behind, gap].filter((missing) => missing !== undefined);
  }

  #open(partition: number, cache: EntryCache): Promise<HostedPartition> {
    const { target, otherTarget, logger, clock, retainedMs, hostRetentionMs, logBytesMax, nodeId } =
      this.#options;
    const { founding } = this.#options;
    const voters = (founding.replicas[partition] as readonly string[]).map((id) => numberOf(founding, id));
    const members = initialGroupMembers(founding, nodeId, voters);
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
        snapshotEveryBytes: Math.ceil(((logBytesMax * RETAINED_FRACTION) / this.count) * SNAPSHOT_FRACTION),
      },
      onFailed: (fault) => {
        if (this.#isClosing) return;
        this.#failed.set(partition, fault);
        logger.error({ partition, fault: fault.message }, 'a partition has stopped');
        this.#options.onFailed?.(fault);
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

  /** Runs all partitions' work in one event-loop tick, so their proposals share a message and an fsync. */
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
        () => undefined, // A stalled disk is reported elsewhere.
      );
      this.#scheduleMaintenance();
    });
  }

  /** A log over its limit rejects reports until it is truncated, so all flushed entries are then dropped. */
  #shareBytes(): number {
    const { logBytesMax } = this.#options;
    if (this.#logBytes > logBytesMax) return 1;
    const sizes = this.replicas.map(({ retainedBytes }) => retainedBytes);
    return shareOf(logBytesMax * RETAINED_FRACTION, sizes);
  }
}

/**
 * Returns the max-min fair share: the bytes that each partition may retain so that the total is at most
 * `bytes`. `sizes` holds the bytes that they retain now.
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

/** Returns a partition's share of the cluster's quotas, with headroom for uneven hashing of hosts. */
export function partOf(all: PartitionSettings, partitions: number): PartitionSettings {
  const { newHostsPerHourMax: max } = all;
  return { ...all, newHostsPerHourMax: Math.min(max, Math.ceil((1.25 * max) / partitions) + 64) };
}
