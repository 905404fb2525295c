/**
 * The replicas that this broker hosts, each with a Raft group in the Raft thread. Controllers reach
 * partitions only through this class. replica-reconciler.ts decides when a replica is opened or dropped.
 *
 * 1. A host's partition never changes: it is xxh32 of the host id modulo the partition count, which is fixed
 *    at bootstrap.
 * 2. The hosted replicas share the log limit. Those that retain more than an equal share are truncated first.
 * 3. A partition whose log is unreadable stops without affecting the others, and `/readyz` names it.
 */
import type { ControlState, InitialCluster } from '@ringwatch/cluster';
import { Fault, type Clock, type Logger } from '@ringwatch/kernel';
import { alignedDelayMs } from '@ringwatch/kernel/internal/cadence';
import { systemRandom } from '@ringwatch/kernel/system';
import { xxh32, xxh32Bytes } from '@ringwatch/hash-ring';
import type { Selection } from '@ringwatch/metrics';
import type { PartitionSettings } from '@ringwatch/partition';
import type { NodeId } from '@ringwatch/raft';
import type { RaftThread } from '@ringwatch/raft-node';
import { EntryCache, type Missing, type Outcome } from '@ringwatch/replica';
import {
  SeriesBudget,
  StoreOutages,
  type SeriesUsage,
  PartitionReplica,
  type ReplicaOptions,
  type Target,
} from '@ringwatch/replica/internal';
import { HostedPartition } from './hosted-partition.ts';
import { bootstrapMembers, groupIdOf, initialPartitions } from './initial-replicas.ts';
import { retainedShare, snapshotEveryBytes } from './log-share.ts';
import type { PartitionHistory } from './partition-history.ts';
import { isServing, type ReplicaHost } from './replica-reconciler.ts';
import { createRouting, type Routing, type RoutingOptions } from '../routing/routing.ts';

export interface PartitionsOptions {
  /** Closed with the partitions. */
  readonly raft: RaftThread;
  readonly founding: InitialCluster;
  /** This broker's member id. */
  readonly self: string;
  /** This broker's Raft node id. */
  readonly nodeId: NodeId;
  readonly routing: Omit<RoutingOptions, 'state'> & { readonly state: () => ControlState };
  readonly logBytesMax: number;
  readonly cacheBytesMax: number;
  readonly retainedMs: number;
  readonly hostRetentionMs: number | undefined;
  readonly guardedClock?: ReplicaOptions['guardedClock'];
  readonly pastRetentionsOf?: ReplicaOptions['pastRetentionsOf'];
  readonly allowsSampleRollups?: ReplicaOptions['allowsSampleRollups'];
  readonly target: (partition: number) => Target;
  /** Returns the target for any tier except the main one. Absent if there are no other tiers. */
  readonly otherTarget?: (partition: number, cluster: string) => Target;
  /** Returns the cluster-wide settings, before quotas are divided among partitions. */
  readonly settings: () => PartitionSettings;
  readonly seriesLimits?: ReplicaOptions['seriesLimits'];
  /** Default: no budget. */
  readonly seriesBudgetBytes?: number;
  readonly peerUsages?: () => readonly SeriesUsage[];
  readonly onSampleConflict?: ReplicaOptions['onSampleConflict'];
  /** Returns a temporary gap that affects every partition, if there is one. */
  readonly clusterGap?: () => Missing | undefined;
  /** Called when a partition stops permanently on this broker. */
  readonly onFailed?: (fault: Fault) => void;
  /** Called with each new replica, before it applies an entry. */
  readonly onReplica?: (partition: number, replica: PartitionReplica) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

const MAINTAIN_EVERY_MS = 1_000;

export class Partitions implements ReplicaHost {
  readonly clusterId: string;
  readonly count: number;
  readonly directory: Routing['directory'];
  readonly channels: Routing['channels'];
  readonly writes: Routing['writes'];
  readonly poller: Routing['poller'];
  readonly seriesBudget: SeriesBudget;
  readonly #options: PartitionsOptions;
  readonly #raft: RaftThread;
  readonly #cache: EntryCache;
  readonly #outages: StoreOutages;
  /** Replaced on each change, so that callers may iterate across an await. */
  #local: ReadonlyMap<number, HostedPartition> = new Map();
  /** The replicas that were removed from {@link local}, until they have stopped. */
  readonly #stopping = new Map<number, HostedPartition>();
  /** The served partitions, as listeners last saw them. */
  #announced = '';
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
    this.#cache = new EntryCache(options.cacheBytesMax);
    this.#outages = new StoreOutages(options.logger);
    this.seriesBudget = new SeriesBudget({
      clock: options.clock,
      budgetBytes: options.seriesBudgetBytes ?? Infinity,
      replicas: () => this.replicas,
      peers: options.peerUsages ?? (() => []),
    });
    this.clusterId = options.founding.clusterId;
    this.count = options.founding.partitions;
    ({
      directory: this.directory,
      channels: this.channels,
      writes: this.writes,
      poller: this.poller,
    } = createRouting(this, options));
  }

  /**
   * Opens the replicas that this broker holds. On a single broker, they have applied their logs and accept
   * reports when this resolves.
   * @throws {Fault} if a partition cannot be opened. Raft is then closed.
   */
  static async open(options: PartitionsOptions): Promise<Partitions> {
    const partitions = new Partitions(options);
    let opened: readonly Promise<void>[] = [];
    try {
      const { logs, retired } = await options.raft.stored();
      const held = initialPartitions(options.routing.state(), options.self, logs);
      opened = held.map((partition) => partitions.#open(partition, retired));
      await Promise.all(opened);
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

  get replicas(): readonly PartitionReplica[] {
    return Array.from(this.#local.values(), ({ replica }) => replica);
  }

  /** The replicas that this broker has open, by partition number in ascending order. */
  get local(): ReadonlyMap<number, HostedPartition> {
    return this.#local;
  }

  /** Whether the partition's replica is open on this broker and fit to serve reads. */
  serves(partition: number): boolean {
    const hosted = this.#local.get(partition);
    const { routing, self } = this.#options;
    return hosted !== undefined && isServing(routing.state(), partition, self, hosted.isInGroup);
  }

  async openReplica(partition: number): Promise<void> {
    await this.#open(partition, (await this.#raft.stored()).retired);
  }

  async stopReplica(partition: number): Promise<void> {
    const hosted = this.#local.get(partition) ?? this.#stopping.get(partition);
    if (hosted === undefined) return;
    this.#stopping.set(partition, hosted);
    this.#failed.delete(partition);
    this.#setLocal([...this.#local].filter(([open]) => open !== partition));
    await hosted.stop(0);
    await this.#raft.stop(groupIdOf(partition));
    this.#stopping.delete(partition);
  }

  deleteLog(partition: number): Promise<void> {
    return this.#raft.retire(groupIdOf(partition));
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

  /** The hosted partitions without a known leader, apart from copies that are arriving or leaving. */
  get leaderless(): readonly number[] {
    return [...this.#local].flatMap(([partition, { leader }]) =>
      leader === 0 && this.serves(partition) ? [partition] : [],
    );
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
  replica(partition: number): PartitionReplica {
    const fault = this.#failed.get(partition);
    if (fault !== undefined)
      throw new Fault('unavailable', 'this partition has stopped on this broker', { cause: fault });
    const hosted = this.#local.get(partition);
    if (hosted !== undefined) return hosted.replica;
    const detail = `this broker has no replica of partition ${partition}; retry on another broker`;
    throw new Fault('unavailable', detail, { reason: 'partition_not_hosted' });
  }

  /** Stores reports if this broker is the partition's leader. {@link writes} finds the leader. */
  async submitHere(partition: number, selection: Selection): Promise<Outcome> {
    return this.replica(partition).writer.submit(selection);
  }

  replicaOf(hostId: string): PartitionReplica {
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
    await Promise.allSettled(Array.from(this.#local.values(), (hosted) => hosted.handOver()));
  }

  /** Flushes for at most `drainMs`, then stops the replicas and Raft. */
  async close(drainMs: number): Promise<void> {
    this.#isClosing = true;
    this.#cancelMaintenance();
    await Promise.all(this.replicas.map((replica) => replica.stop(drainMs)));
    await this.#raft.close();
  }

  /** Stops the partitions that did open, because the log and the store are about to close. */
  async #abortOpen(opened: readonly Promise<void>[]): Promise<void> {
    this.#isClosing = true;
    await this.#raft.close();
    await Promise.allSettled(opened);
    await Promise.all(this.replicas.map((replica) => replica.stop(0)));
  }

  /**
   * Returns the end of the gaps that this broker is still copying, in Unix seconds, or the current time until
   * the state of each assigned copy is known. A gap that no other copy can fill does not count.
   */
  lacksUntil(history: Pick<PartitionHistory, 'isComplete'>): number | undefined {
    const { self, routing } = this.#options;
    const { copies, members, placements } = routing.state();
    const isAwaited = (partition: number): boolean =>
      !this.#local.has(partition) && (!members.has(self) || copies?.isAssigned(partition, self) === true);
    const isKnown =
      ![...placements.keys()].some(isAwaited) && this.replicas.every(({ flush }) => flush.knowsTarget);
    if (!isKnown) return this.#options.clock.nowMs() / 1_000;
    const ends = [...this.#local].flatMap(([partition, { replica }]) =>
      history.isComplete(partition) ? [] : (replica.flush.lostUntil ?? []),
    );
    return ends.length === 0 ? undefined : Math.max(...ends);
  }

  /**
   * Waits until this broker has applied every report acknowledged before the call, in one partition or in
   * all that it serves.
   * @returns a gap for each partition where that cannot be confirmed.
   */
  async catchUp(partition?: number): Promise<readonly Missing[]> {
    if (partition !== undefined && !this.#local.has(partition))
      return [
        { what: 'recent', why: `this broker has no replica of partition ${partition}`, cause: 'unavailable' },
      ];
    const asked = [...this.#local].flatMap(([open, hosted]) =>
      (partition === undefined ? this.serves(open) : open === partition) ? [hosted] : [],
    );
    // Checked first: once the gap is closed, the wait below covers the reports that closed it.
    const gap = this.#options.clusterGap?.();
    const behind = await Promise.all(asked.map((hosted) => hosted.catchUp()));
    await Promise.all(asked.map(({ replica }) => replica.reader.awaitStores()));
    return [...behind, gap].filter((missing) => missing !== undefined);
  }

  /** True if this broker has applied every acknowledged entry of its replicas, without any wait. */
  areCurrent(): boolean {
    for (const { isCurrent } of this.#local.values()) if (!isCurrent) return false;
    return this.#options.clusterGap?.() === undefined;
  }

  /** @param retired the ids of the groups that have a tombstone. */
  async #open(partition: number, retired: readonly number[]): Promise<void> {
    const { target, otherTarget, logger, clock, retainedMs, hostRetentionMs, logBytesMax, nodeId } =
      this.#options;
    const members = bootstrapMembers(this.#options.founding, partition, nodeId);
    const settings = (): PartitionSettings => partOf(this.#options.settings(), this.count);
    const hosted = await HostedPartition.open(this.#raft, {
      isRejoining: retired.includes(groupIdOf(partition)),
      onChange: () => this.#announce(),
      partition,
      nodeId,
      clusterId: this.clusterId,
      clock,
      settings: settings(),
      group: {
        id: groupIdOf(partition),
        holds: true,
        ...(members && { members }),
        snapshotEveryBytes: snapshotEveryBytes(logBytesMax, this.count),
      },
      onFailed: (fault) => {
        if (this.#isClosing || this.#stopping.has(partition)) return;
        this.#failed.set(partition, fault);
        logger.error({ partition, fault: fault.message }, 'a partition has stopped');
        this.#options.onFailed?.(fault);
      },
      replicaOf: (state, log) => {
        const replica = new PartitionReplica({
          clock,
          logger,
          random: systemRandom,
          state,
          log,
          cache: this.#cache,
          outages: this.#outages,
          target: target(partition),
          ...(otherTarget && { otherTarget: (cluster) => otherTarget(partition, cluster) }),
          defer: (run) => this.#defer(run),
          settings,
          seriesLimits: this.#options.seriesLimits,
          seriesBudget: this.seriesBudget,
          onSampleConflict: this.#options.onSampleConflict,
          retainedMs,
          hostRetentionMs,
          guardedClock: this.#options.guardedClock,
          pastRetentionsOf: this.#options.pastRetentionsOf,
          allowsSampleRollups: this.#options.allowsSampleRollups,
        });
        this.#options.onReplica?.(partition, replica);
        return replica;
      },
    });
    this.#setLocal([...this.#local, [partition, hosted]]);
  }

  #setLocal(replicas: readonly (readonly [number, HostedPartition])[]): void {
    this.#local = new Map(replicas.toSorted(([a], [b]) => a - b));
    this.#announce();
  }

  /** Calls the listeners if the open or the served partitions have changed. */
  #announce(): void {
    const current = Array.from(this.#local.keys(), (open) => `${open}:${this.serves(open)}`).join();
    if (current === this.#announced) return;
    this.#announced = current;
    for (const listener of this.#listeners) listener();
  }

  /** Runs all partitions' work in one event-loop tick, so their proposals share a message and an fsync. */
  #defer(run: () => void): void {
    if (this.#deferred.push(run) > 1) return;
    setImmediate(() => {
      for (const deferred of this.#deferred.splice(0)) deferred();
    });
  }

  #scheduleMaintenance(): void {
    this.#cancelMaintenance = this.#options.clock.after(
      alignedDelayMs(this.#options.clock, MAINTAIN_EVERY_MS),
      () => {
        this.#announce();
        const sizes = this.replicas.map(({ flush }) => flush.retainedBytes);
        const shareBytes = retainedShare(this.#logBytes, this.#options.logBytesMax, sizes);
        for (const replica of this.replicas) void replica.maintain(shareBytes);
        this.#raft.stats().then(
          ({ wal, isDiskFull }) => {
            this.#logBytes = wal.sizeBytes;
            this.#isDiskFull = isDiskFull;
          },
          () => undefined, // A stalled disk is reported elsewhere.
        );
        this.#scheduleMaintenance();
      },
    );
  }
}

/** Returns a partition's share of the cluster's quotas, with headroom for uneven hashing of hosts. */
export function partOf(all: PartitionSettings, partitions: number): PartitionSettings {
  const { newHostsPerHourMax: max } = all;
  return { ...all, newHostsPerHourMax: Math.min(max, Math.ceil((1.25 * max) / partitions) + 64) };
}
