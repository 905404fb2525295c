import { listSystemProblems, listSystemWarnings } from '@ringwatch/alerting';
import type { ControlState } from '@ringwatch/cluster';
import {
  Capacity,
  type CapacitySources,
  type LogSpace,
  type ReplicaSet,
  type StoreSwitch,
  type WriteAvailability,
} from '@ringwatch/cluster-node';
import { systemClock } from '@ringwatch/kernel/system';
import {
  EmbeddedStore,
  estimateRetention,
  type EffectiveRetention,
  type MetricsStore,
} from '@ringwatch/metrics-store';
import { MAIN_CLUSTER, packedTierOf, statusOf } from '@ringwatch/partition';
import type { PartitionReplica } from '@ringwatch/replica';
import { BUILD, type Check, type Metrics, type Readiness } from '@ringwatch/service';
import type { StatusAnswer } from '../rest-schemas.ts';
import type { BrokerHealth } from './broker-health.ts';
import type { SettingsHolder } from '../settings.ts';
import { describeShortHostRetention } from '../retention/host-retention-warning.ts';

const PACKED = packedTierOf(MAIN_CLUSTER);

interface StatusOptions extends Pick<CapacitySources, 'head' | 'series' | 'diskNeed'> {
  readonly health: BrokerHealth;
  readonly hostRetentionMs?: number | undefined;
  readonly readDefaults?: () => StatusAnswer['defaults'];
}

/** Exposes the broker's state as a status document, metrics and readiness checks. */
export class BrokerStatus {
  readonly #capacity: Capacity;

  constructor(
    private readonly name: string,
    private readonly partitions: Pick<ReplicaSet, 'clusterId' | 'local' | 'failed' | 'leaderless'>,
    private readonly logSpace: LogSpace,
    private readonly stores: {
      readonly store: MetricsStore;
      readonly storeSwitch?: Pick<StoreSwitch, 'describe' | 'phase'>;
      readonly clusters?: { readonly refusal: string | undefined } | undefined;
    },
    private readonly settings: SettingsHolder,
    private readonly readAlerts: () => ControlState['alerts'],
    private readonly options: StatusOptions,
  ) {
    const bytesPerMs = (): number => this.#sum(({ flush }) => flush.bytesPerMs);
    this.#capacity = new Capacity({
      ...options,
      clock: systemClock,
      storeNeed: () => this.#retention.neededFraction,
      redis: () => options.health.forecastRedis(),
      log: { bytesMax: () => logSpace.bytesMax, retainedMs: logSpace.retainedMs, bytesPerMs },
      busyMs: () => performance.eventLoopUtilization().active,
    });
  }

  /** Like {@link read}, after an update of the parts that need I/O. */
  async readCurrent(): Promise<StatusAnswer> {
    await this.options.health.refresh();
    return this.read();
  }

  read(): StatusAnswer {
    const { local, clusterId } = this.partitions;
    const { logBytes } = this.logSpace;
    const partitions = Array.from(local, ([partition, { replica, group }]) => {
      const { state, targets, isLeading } = replica;
      const { hostRetention } = replica.reader;
      const { flushed, retainedBytes, unflushedBytes } = replica.flush;
      const { firstIndex, appliedIndex } = state;
      const packed = state.routes.tiers.includes(PACKED) ? targets.markOf(PACKED) : undefined;
      const bytes = { retainedBytes, unflushedBytes };
      return {
        partition,
        isLeading,
        term: group.term,
        hosts: hostRetention.listedCount,
        firstIndex,
        appliedIndex,
        flushedIndex: flushed,
        ...(packed && { packedIndex: packed.flushed }),
        ...bytes,
      };
    });
    return {
      name: this.name,
      build: BUILD,
      problems: listSystemProblems(this.readAlerts()),
      warnings: listSystemWarnings(this.readAlerts()),
      store: this.stores.store.kind,
      storeSwitch: this.stores.storeSwitch?.describe(),
      effectiveRetentionMs: this.#retention.effectiveMs,
      capacity: this.#capacity.read(),
      ...this.#readEvidence(),
      defaults: this.options.readDefaults?.(),
      storeState: this.#failing.size === 0 ? 'ok' : 'failing',
      hosts: this.#sum(({ reader }) => reader.hostRetention.listedCount),
      log: {
        id: clusterId,
        sizeBytes: logBytes,
        retainedBytes: this.#sum(({ flush }) => flush.retainedBytes),
        unflushedBytes: this.#sum(({ flush }) => flush.unflushedBytes),
      },
      partitions,
      settings: this.settings.describe(),
    };
  }

  /** Registers the gauges, which aggregate the hosted replicas, and the readiness checks. */
  publish(metrics: Metrics, readiness: Readiness, availability: WriteAvailability): void {
    const gauge = (name: string, help: string, read: () => number): unknown =>
      metrics.gauge(name, help, [], read);
    const sum = (of: (replica: PartitionReplica) => number) => (): number => this.#sum(of);
    gauge(
      'ringwatch_hosts',
      'Hosts in the listings',
      sum(({ reader }) => reader.hostRetention.listedCount),
    );
    metrics.gauges('ringwatch_hosts_by_status', 'Hosts in the listings by status', ['status'], () =>
      this.#hostsByStatus(),
    );
    gauge('ringwatch_log_bytes', 'Bytes of the log on disk', () => this.logSpace.logBytes);
    gauge(
      'ringwatch_log_retained_bytes',
      'Bytes of reports in the retained log',
      sum(({ flush }) => flush.retainedBytes),
    );
    gauge(
      'ringwatch_log_reach_seconds',
      'Shortest time span that the retained log of any partition covers, capped at ' +
        '--retained-ms (RINGWATCH_RETAINED_MS)',
      () => Math.min(this.logSpace.retainedMs, ...this.#replicas.map(({ flush }) => flush.reachMs)) / 1_000,
    );
    gauge(
      'ringwatch_log_unflushed_bytes',
      'Bytes of the log that are not flushed to the store',
      sum(({ flush }) => flush.unflushedBytes),
    );
    gauge(
      'ringwatch_log_unflushed_entries',
      'Unflushed log entries of the partition with the largest flush lag',
      () => {
        const flushing = this.#replicas.filter(({ flush }) => flush.isFlushing);
        return Math.max(0, ...flushing.map(({ state, flush }) => state.appliedIndex - flush.flushed));
      },
    );
    gauge(
      'ringwatch_report_conflicts',
      'Reports rejected because a different report has the same host and timestamp',
      sum((one) => one.state.conflicts),
    );
    gauge(
      'ringwatch_store_refused_reports',
      'Late reports that conflict with a stored report, and reports that the store cannot hold',
      sum(({ reader }) => reader.refused.count),
    );
    gauge(
      'ringwatch_retention_seconds',
      'Configured retention of history',
      () => this.settings.current.historyRetentionMs / 1_000,
    );
    gauge(
      'ringwatch_retention_effective_seconds',
      'Estimated retention within the size limit of the store',
      () => this.#retention.effectiveMs / 1_000,
    );
    gauge(
      'ringwatch_store_evicting',
      'Whether the size limit removes history before its retention ends',
      () => Number(this.#retention.isEvicting),
    );
    metrics.gauges(
      'ringwatch_capacity_used_ratio',
      'Estimated part of a limit that the current load needs',
      ['limit'],
      () => this.#capacity.read().map(({ limit, used }) => [{ limit }, used] as const),
    );
    readiness.watch('settings', () => this.settings.check());
    readiness.watch('partitions', () => this.#partitionsCheck(availability.canCommit));
    readiness.watch('store', () => this.#storeCheck());
    readiness.watch('log', () => this.#logCheck());
    this.options.health.publish(() => this.#readEvidence());
  }

  /** The fields of the status that the health checks read. */
  #readEvidence(): Partial<StatusAnswer> {
    const hostRetentionWarning = describeShortHostRetention(this.settings, this.options.hostRetentionMs);
    return {
      ...this.options.health.read(),
      hostRetentionWarning,
      keySpaceWarning: this.stores.clusters?.refusal,
    };
  }

  /** A full Redis refuses writes instead of shortening the retention. */
  get #retention(): EffectiveRetention {
    const retentionMs = this.settings.current.historyRetentionMs;
    const { store } = this.stores;
    if (store instanceof EmbeddedStore) return estimateRetention(store.parts, retentionMs);
    return { effectiveMs: retentionMs, isEvicting: false };
  }

  get #replicas(): readonly PartitionReplica[] {
    return Array.from(this.partitions.local.values(), ({ replica }) => replica);
  }

  /** Write errors by storage cluster. Covers only the partitions that this broker flushes. */
  get #failing(): ReadonlyMap<string, string> {
    const failing = this.#replicas.flatMap((replica) => replica.flush.failing);
    return new Map(failing.map(([cluster, { detail }]) => [cluster, detail]));
  }

  #sum(of: (replica: PartitionReplica) => number): number {
    return this.#replicas.reduce((sum, replica) => sum + of(replica), 0);
  }

  #hostsByStatus(): readonly (readonly [{ readonly status: string }, number])[] {
    const counts = { online: 0, late: 0, offline: 0 };
    const nowMs = systemClock.nowMs();
    for (const { state, reader } of this.#replicas)
      for (const host of state.hosts.values())
        if (reader.hostRetention.isListed(host)) counts[statusOf(host, nowMs)]++;
    return Object.entries(counts).map(([status, count]) => [{ status }, count]);
  }

  #partitionsCheck(canCommit: boolean): Check {
    const { failed, leaderless } = this.partitions;
    if (canCommit && failed.size + leaderless.length === 0) return { state: 'ok' };
    const reasons = Array.from(
      failed,
      ([partition, fault]) => `partition ${partition} has stopped: ${fault.detail}`,
    );
    if (leaderless.length > 0) reasons.push(`partitions without a leader: ${leaderless.join(', ')}`);
    if (reasons.length === 0) reasons.push('this broker reaches the leader of no partition');
    return { state: canCommit ? 'degraded' : 'failed', detail: reasons.join('; ') };
  }

  /** With a full disk, a single broker rejects reports. In a cluster, another broker becomes the leader. */
  #logCheck(): Check {
    const { isDiskFull, lacksFreeSpace } = this.logSpace;
    if (!isDiskFull && !lacksFreeSpace) return { state: 'ok' };
    const effect = isDiskFull ? 'cannot append reports' : 'will soon refuse reports; free some space';
    return { state: 'degraded', detail: `the log's disk is full: this broker ${effect}` };
  }

  #storeCheck(): Check {
    const { kind, caveat } = this.stores.store;
    const written = this.stores.storeSwitch?.phase === 'both' ? 'redis or the embedded store' : kind;
    if (this.#replicas.some(({ flush }) => flush.isFull))
      return { state: 'failed', detail: `${written} is too far behind the log; reports are rejected` };
    const failing = Array.from(this.#failing, ([cluster, why]) => {
      return `${cluster === MAIN_CLUSTER ? kind : `the storage cluster ${cluster}`}: ${why}`;
    });
    if (failing.length > 0) {
      const detail = `flushing fails, and the log retains the reports; ${failing.join('; ')}`;
      return { state: 'degraded', detail };
    }
    return caveat === undefined ? { state: 'ok', detail: kind } : { state: 'degraded', detail: caveat };
  }
}
