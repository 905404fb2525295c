/** Opens the broker's store, its log and its Raft groups, and applies their logs. */
import { SINCE_VERSION } from '@ringwatch/cluster';
import { statfs } from 'node:fs/promises';
import { xxh32 } from '@ringwatch/hash-ring';
import {
  EmbeddedPartitions,
  EmbeddedStore,
  type MetricsStore,
  type StorageClusters,
} from '@ringwatch/metrics-store';
import { migrationGap, migrationSettings, type Migration } from '@ringwatch/migration';
import type { RetentionHistory } from '@ringwatch/query';
import type { RaftThread, ThreadGroup } from '@ringwatch/raft-node';
import type { Missing } from '@ringwatch/replica';
import type { SealedHistory, SealedStore, SharedHistory } from '@ringwatch/sealing';
import { HistoryMover } from '../history/history-mover.ts';
import { historyCallOver } from '../history/history-rpc.ts';
import { findCopyGapEnd } from '../hosting/copy-gaps.ts';
import type { HostFinder } from '../hosting/host-finder.ts';
import { PastReader } from '../hosting/past-reader.ts';
import type { LogSpace } from '../hosting/log-space.ts';
import type { MemoryPlan } from '../hosting/memory-plan.ts';
import { PartitionHost } from '../hosting/partition-host.ts';
import { ReadIndex } from '../hosting/read-index.ts';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import { startReconciliation, type Reconciliation } from '../hosting/start-reconciliation.ts';
import { ClusterLosses } from '../losses/cluster-losses.ts';
import type { CorruptionLog } from '../losses/corruption-log.ts';
import type { ControlGroup } from '../membership/control-group.ts';
import type { PeerSilences } from '../membership/greeting-protocol.ts';
import { LinkMonitor } from '../membership/link-monitor.ts';
import { ProgressMonitor } from '../membership/progress-monitor.ts';
import { PeerChannels } from '../routing/peer-channels.ts';
import { Peers } from '../routing/peers.ts';
import { RetentionAdmin } from '../routing/retention-admin.ts';
import { createRouting, type Routing } from '../routing/routing.ts';
import { listFullStores } from '../routing/write-availability.ts';
import type { StoreSwitch } from '../store-switch/store-switch.ts';
import { withPeerNames } from '../membership/peer-logger.ts';
import { startMigration } from './start-migration.ts';
import { LogGuards } from './log-guards.ts';
import { openControlLog } from './open-control-log.ts';
import { openFinder, recordNewLog } from './open-finder.ts';
import { startRetentionApplier } from './open-retention.ts';
import { openStores } from './open-stores.ts';
import { openSwitch } from './open-switch.ts';
import { partitionSettings } from './partition-settings.ts';
import { openRetentionHistory } from './retention-file.ts';
import { RollupRetention } from './rollup-retention.ts';
import type { StorageOptions } from './storage-options.ts';

export interface OpenedPartitions {
  readonly host: PartitionHost;
  readonly partitions: ReplicaSet;
  readonly readIndex: ReadIndex;
  readonly logSpace: LogSpace;
  readonly routing: Routing;
  readonly control: ControlGroup;
  readonly reconciliation: Reconciliation;
  readonly storeSwitch: StoreSwitch;
  /** `store` and `sealed` change at the cut-over to Redis, so read them at each use. */
  readonly store: MetricsStore;
  readonly sealed: SealedStore | undefined;
  readonly blocks: SealedHistory;
  readonly shared: SharedHistory;
  readonly history: HistoryMover;
  readonly retention: RetentionHistory;
  readonly retentionAdmin: RetentionAdmin;
  /** Undefined without Redis. */
  readonly clusters: StorageClusters | undefined;
  readonly finder: Pick<HostFinder, 'listSilent'>;
  readonly pasts: Pick<PastReader, 'readAll'>;
  readonly corruption: CorruptionLog;
  readonly losses: ClusterLosses;
  readonly memory: MemoryPlan;
  readonly raft: RaftThread;
  readonly peers: Peers;
  readonly links: LinkMonitor;
  readonly progress: ProgressMonitor;
  /** Present if the data directory has the single-broker format, which must be imported. */
  readonly migration: Migration | undefined;
  /** Flushes for up to `--drain-ms`, then closes the log and the store. */
  close(): Promise<void>;
}

/**
 * @throws {Fault} `data_loss` if the log is corrupt, `unavailable` if the embedded store cannot be opened.
 */
export async function openPartitions(options: StorageOptions): Promise<OpenedPartitions> {
  const { config, membership, legacyFolder, settings, memory, credentials, clock, logger } = options;
  const guardedClock = options.clockGuard.clock;
  const { logBytesMax, retainedMs, hostRetentionMs } = config;
  const { founding, nodeId, recordLogExists, others } = membership;
  const guards = new LogGuards(settings);
  await recordNewLog(options);
  const stores = await openStores(options, guards);
  const { current, blocks, shared, clusters, corruption, targetAt, lifetimesOf, closeStores } = stores;
  const { store, sealed } = current();
  const addressOf = (node: number): string | undefined => others.addressOf(node, 'grpc');
  const peers = new Peers({ clock, addressOf, credentials });
  const channels = new PeerChannels(credentials);
  try {
    const { raft, control } = await openControlLog(options);
    guards.control = control;
    const clusterGap = (): Missing | undefined => migrationGap(control.state.members.values());
    const self = membership.member.id;
    const state = (): ControlGroup['state'] => control.state;
    const partitionOf = (hostId: string): number => xxh32(hostId) % founding.partitions;
    // It is created before any replica opens, so that an interrupted drop finishes first.
    const history = new HistoryMover({
      store: store instanceof EmbeddedStore ? new EmbeddedPartitions(store, { partitionOf }) : undefined,
      sealed,
      self,
      state,
      call: historyCallOver(channels),
      clock: guardedClock,
      logger,
    });
    const { storeSwitch, nextStore } = await openSwitch({ ...stores, raft, control, history }, options);
    const retention = await openRetentionHistory({ ...config, settings, clock: guardedClock, logger });
    const rollups = await RollupRetention.open({ ...config, settings, logger });
    retention.rollupsSinceMs = (nowMs) => rollups.keptSinceMs(nowMs);
    blocks.deletableRollupsMs = (nowMs) => rollups.deletableUntilMs(nowMs);
    const host = await PartitionHost.open({
      raft,
      freeBytes: () => measureFreeBytes(config.dataDir),
      logBytesMax,
      clusterLogBytes: () => options.logLimit.clusterBytes(others),
      cacheBytesMax: memory.logCacheBytes,
      seriesBudgetBytes: memory.seriesBytes,
      peerUsages: () => others.conditions.map(({ seriesUsage }) => seriesUsage),
      retainedMs,
      hostRetentionMs,
      guardedClock,
      clock,
      logger,
      founding,
      nodeId,
      self,
      state,
      target: (partition) => targetAt(partition),
      otherTarget: targetAt,
      nextStore,
      pastRetentionsOf: (hostId) => retention.pastOf(hostId),
      seriesLimits: () => settings.current.limits,
      onSampleConflict: options.onSampleConflict,
      settings: (logged) => {
        const { clusterVersion, members } = control.state;
        // Until its servers have responded, a storage cluster stays as the log has it.
        const seals = (cluster: string): boolean =>
          clusterVersion >= SINCE_VERSION.ownBuckets &&
          (clusters?.canSeal(cluster) ?? logged?.storage?.sealing?.includes(cluster) ?? false);
        return migrationSettings(partitionSettings(settings, storeSwitch.phase, seals), members.values());
      },
      onFailed: membership.guard.checkFault,
      onReplica: stores.attach,
    });
    const { partitions, logSpace, seriesBudget } = host;
    guards.partitions = partitions;
    const { links, progress } = monitorPeers({ raft, control, partitions, peers }, options);
    const routing = createRouting(partitions, {
      routing: { peers, channels, addressOf, state, servesQuickly: (node) => progress.servesQuickly(node) },
      nodeId,
      clock,
    });
    const { writes, poller } = routing;
    await recordLogExists();
    const migration =
      legacyFolder && (await startMigration(legacyFolder, { ...options, partitions, writes, store }));
    const reconciliation = reconcile({ control, host, history, links, progress, migration }, options);
    others.setGapSource(() => findCopyGapEnd({ partitions, history, self, state, clock }));
    const losses = new ClusterLosses({
      partitions,
      history,
      control,
      corruption,
      peerLosses: () => others.conditions.flatMap((condition) => condition.losses),
    });
    others.setConditionSource(() => ({
      seriesUsage: seriesBudget.usage,
      losses: losses.own,
      peerSilences: links.silences,
      ...progress.condition,
      fullStores: listFullStores(partitions),
      logBytesMax: options.logLimit.ownBytes(1 + others.neighbours),
      redis: storeSwitch.report,
    }));
    history.start(partitions);
    const applier = startRetentionApplier(
      { lifetimesOf, blocks, partitions, control, retention, rollups },
      options,
    );
    const hasCaughtUp = (partition: number): boolean => guards.hasCaughtUp(partition);
    sealed?.start();
    shared.start(hasCaughtUp);
    storeSwitch.start(() => [...partitions.local.keys()].every(hasCaughtUp));
    const finder = openFinder(
      {
        partitions,
        writes,
        stores,
        restartedAtMs: (partition) => guards.restartedAtMs(partition),
        isMigrating: () => clusterGap() !== undefined,
      },
      options,
    );
    const isReady = (): boolean => clusterGap() === undefined && !finder.isPending;
    const pasts = new PastReader({ partitions, isReady, clock, logger: options.logger });
    poller.start();
    const close = async (): Promise<void> => {
      links.stop();
      progress.stop();
      await storeSwitch.stop();
      // Stopping the history interrupts a drop, for which the reconciliation would wait.
      await Promise.all([reconciliation.stop(), history.stop(), shared.stop(), applier.stop()]);
      poller.stop();
      await migration?.stop();
      await Promise.all([finder.stop(), pasts.stop()]);
      peers.close();
      channels.close();
      await host.close(config.drainMs);
      await closeStores();
    };
    return {
      host,
      partitions,
      readIndex: new ReadIndex(partitions, clusterGap, finder, pasts),
      logSpace,
      routing,
      control,
      reconciliation,
      storeSwitch,
      finder,
      pasts,
      get store() {
        return current().store;
      },
      get sealed() {
        return current().sealed;
      },
      blocks,
      shared,
      history,
      retention,
      retentionAdmin: new RetentionAdmin({
        partitions,
        routing,
        control,
        settings,
        applier,
        guardedClock,
        nodeId,
      }),
      clusters,
      corruption,
      losses,
      memory,
      raft,
      peers,
      links,
      progress,
      migration,
      close,
    };
  } catch (error) {
    await closeStores();
    throw error;
  }
}

function monitorPeers(
  { raft, control, partitions, peers }: Pick<OpenedPartitions, 'raft' | 'control' | 'partitions' | 'peers'>,
  { membership: { nodeId, others }, clock, logger }: StorageOptions,
): Pick<OpenedPartitions, 'links' | 'progress'> {
  const groups = (): ThreadGroup[] => [
    control.group,
    ...Array.from(partitions.local.values(), ({ group }) => group),
  ];
  const shared = {
    nodeId,
    raft,
    others,
    peers,
    groups,
    clock,
    logger: withPeerNames(logger, () => control.state),
  };
  const progress = new ProgressMonitor({ ...shared, raftSilences: (): PeerSilences => links.silences });
  const links = new LinkMonitor({ ...shared, isSlow: (node) => progress.isSuspect(node) });
  void links.run();
  void progress.run();
  return { links, progress };
}

function reconcile(
  {
    control,
    host,
    history,
    links,
    progress,
    migration,
  }: Pick<OpenedPartitions, 'control' | 'host' | 'history' | 'links' | 'progress' | 'migration'>,
  { config, name, membership, clock, logger }: StorageOptions,
): Reconciliation {
  return startReconciliation({
    member: () => {
      const member = { ...membership.member, name };
      return migration?.isFinished === true ? { ...member, isMigrating: undefined } : member;
    },
    control,
    onControlChange: (listener) => control.onChange(listener),
    host,
    links,
    progress,
    history,
    freeBytes: () => measureFreeBytes(config.dataDir),
    // A migration reads the old history of all partitions from the store, so a drop would lose reports.
    mayDrop: () => !control.hasFailed && migration?.isFinished !== false,
    hasImported: () => migration?.isFinished === true,
    sights: () => membership.others.sights,
    offlineMs: config.offlineAfterMs,
    holdDownMs: config.holdDownMs,
    clock,
    logger,
  });
}

async function measureFreeBytes(folder: string): Promise<number> {
  const { bavail, bsize } = await statfs(folder);
  return bavail * bsize;
}
