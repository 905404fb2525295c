/**
 * Opens and stops the replicas of this broker, each with a Raft group in the Raft thread.
 * replica-reconciler.ts decides when a replica is opened or dropped. Other code finds them in `ReplicaSet`.
 */
import { alignedDelayMs, type Clock, type Fault, type Logger } from '@ringwatch/kernel';
import { systemRandom } from '@ringwatch/kernel/system';
import type { PartitionSettings } from '@ringwatch/partition';
import type { NodeId } from '@ringwatch/raft';
import type { RaftThread } from '@ringwatch/raft-node';
import {
  EntryCache,
  PartitionReplica,
  SeriesBudget,
  StoreOutages,
  type NextStore,
  type ReplicaOptions,
  type SeriesUsage,
  type Target,
} from '@ringwatch/replica';
import { HostedPartition } from './hosted-partition.ts';
import { bootstrapMembers, groupIdOf, initialPartitions } from './initial-replicas.ts';
import { snapshotEveryBytes } from './log-share.ts';
import { LogSpace } from './log-space.ts';
import type { ReplicaHost } from './replica-reconciler.ts';
import { ReplicaSet, type ReplicaSetOptions } from './replica-set.ts';

export interface PartitionHostOptions extends ReplicaSetOptions {
  /** Closed with the partitions. */
  readonly raft: RaftThread;
  /** This broker's Raft node id. */
  readonly nodeId: NodeId;
  readonly logBytesMax: number;
  readonly clusterLogBytes?: () => number;
  readonly freeBytes?: () => Promise<number>;
  readonly cacheBytesMax: number;
  readonly retainedMs: number;
  readonly hostRetentionMs: number | undefined;
  readonly guardedClock?: ReplicaOptions['guardedClock'];
  readonly pastRetentionsOf?: ReplicaOptions['pastRetentionsOf'];
  readonly target: (partition: number) => Target;
  /** Returns the target for any tier except the main one. Absent if there are no other tiers. */
  readonly otherTarget?: (partition: number, cluster: string) => Target;
  /** Returns the shared store to which a local target may switch. */
  readonly nextStore?: (partition: number) => NextStore | undefined;
  /** Returns the cluster-wide settings, before quotas are divided among partitions. */
  readonly settings: (logged?: PartitionSettings) => PartitionSettings;
  readonly seriesLimits?: ReplicaOptions['seriesLimits'];
  /** Default: no budget. */
  readonly seriesBudgetBytes?: number;
  readonly peerUsages?: () => readonly SeriesUsage[];
  readonly onSampleConflict?: ReplicaOptions['onSampleConflict'];
  /** Called when a partition stops permanently on this broker. */
  readonly onFailed?: (fault: Fault) => void;
  /** Called with each new replica, before it applies an entry. */
  readonly onReplica?: (partition: number, replica: PartitionReplica) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

const MAINTAIN_EVERY_MS = 1_000;

export class PartitionHost implements ReplicaHost {
  readonly partitions: ReplicaSet;
  readonly logSpace: LogSpace;
  readonly seriesBudget: SeriesBudget;
  readonly #options: PartitionHostOptions;
  readonly #raft: RaftThread;
  readonly #cache: EntryCache;
  readonly #outages: StoreOutages;
  /** The replicas that were removed from {@link local}, until they have stopped. */
  readonly #stopping = new Map<number, HostedPartition>();
  #isClosing = false;
  readonly #deferred: (() => void)[] = [];
  #cancelMaintenance = (): void => undefined;

  private constructor(options: PartitionHostOptions) {
    this.#options = options;
    this.#raft = options.raft;
    this.partitions = new ReplicaSet(options);
    this.logSpace = new LogSpace(this.partitions, options);
    this.#cache = new EntryCache(options.cacheBytesMax);
    this.#outages = new StoreOutages(options.logger);
    this.seriesBudget = new SeriesBudget({
      clock: options.clock,
      budgetBytes: options.seriesBudgetBytes ?? Infinity,
      replicas: () => this.partitions.replicas,
      peers: options.peerUsages ?? (() => []),
    });
  }

  /**
   * Opens the replicas that this broker holds. On a single broker, they have applied their logs and accept
   * reports when this resolves.
   * @throws {Fault} if a partition cannot be opened. Raft is then closed.
   */
  static async open(options: PartitionHostOptions): Promise<PartitionHost> {
    const host = new PartitionHost(options);
    let opened: readonly Promise<void>[] = [];
    try {
      const { logs, retired } = await options.raft.stored();
      const held = initialPartitions(options.state(), options.self, logs);
      opened = held.map((partition) => host.#open(partition, retired));
      await Promise.all(opened);
    } catch (error) {
      await host.#abortOpen(opened);
      throw error;
    }
    host.#scheduleMaintenance();
    return host;
  }

  get local(): ReadonlyMap<number, HostedPartition> {
    return this.partitions.local;
  }

  get isDiskFull(): boolean {
    return this.logSpace.isDiskFull;
  }

  async openReplica(partition: number): Promise<void> {
    await this.#open(partition, (await this.#raft.stored()).retired);
  }

  async stopReplica(partition: number): Promise<void> {
    const hosted = this.local.get(partition) ?? this.#stopping.get(partition);
    if (hosted === undefined) return;
    this.#stopping.set(partition, hosted);
    this.partitions.remove(partition);
    await hosted.stop(0);
    await this.#raft.stop(groupIdOf(partition));
    this.#stopping.delete(partition);
  }

  deleteLog(partition: number): Promise<void> {
    return this.#raft.retire(groupIdOf(partition));
  }

  /** Transfers the leadership of all partitions to other active brokers. */
  async handOver(): Promise<void> {
    // A failed transfer only costs an election.
    await Promise.allSettled(Array.from(this.local.values(), (hosted) => hosted.handOver()));
  }

  /** Flushes for at most `drainMs`, then stops the replicas and Raft. */
  async close(drainMs: number): Promise<void> {
    this.#isClosing = true;
    this.#cancelMaintenance();
    await Promise.all(this.partitions.replicas.map((replica) => replica.stop(drainMs)));
    await this.#raft.close();
  }

  /** Stops the partitions that did open, because the log and the store are about to close. */
  async #abortOpen(opened: readonly Promise<void>[]): Promise<void> {
    this.#isClosing = true;
    await this.#raft.close();
    await Promise.allSettled(opened);
    await Promise.all(this.partitions.replicas.map((replica) => replica.stop(0)));
  }

  /** @param retired the ids of the groups that have a tombstone. */
  async #open(partition: number, retired: readonly number[]): Promise<void> {
    const { target, otherTarget, logger, clock, retainedMs, hostRetentionMs, logBytesMax, nodeId } =
      this.#options;
    const members = bootstrapMembers(this.#options.founding, partition, nodeId);
    const settings = (logged?: PartitionSettings): PartitionSettings =>
      partOf(this.#options.settings(logged), this.partitions.count);
    const hosted = await HostedPartition.open(this.#raft, {
      isRejoining: retired.includes(groupIdOf(partition)),
      onChange: () => this.partitions.announce(),
      partition,
      nodeId,
      clusterId: this.partitions.clusterId,
      clock,
      settings: settings(),
      group: {
        id: groupIdOf(partition),
        holds: true,
        ...(members && { members }),
        snapshotEveryBytes: snapshotEveryBytes(logBytesMax, this.partitions.count),
      },
      onFailed: (fault) => {
        if (this.#isClosing || this.#stopping.has(partition)) return;
        this.partitions.markFailed(partition, fault);
        logger.error({ partition, fault: fault.message }, 'a partition has stopped');
        this.#options.onFailed?.(fault);
      },
      replicaOf: (state, log) => {
        const options: ReplicaOptions = {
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
        };
        const replica = new PartitionReplica(options, this.#options.nextStore?.(partition));
        this.#options.onReplica?.(partition, replica);
        return replica;
      },
    });
    this.partitions.add(partition, hosted);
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
        this.partitions.announce();
        this.logSpace.maintain();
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
