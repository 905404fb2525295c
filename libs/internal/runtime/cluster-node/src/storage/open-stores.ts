/** Opens the broker's stores, and connects them to the shared buckets and the metrics. */
import { MAIN_STORAGE_KEY, type BucketDocument } from '@ringwatch/config-store';
import { systemClock } from '@ringwatch/kernel/system';
import { ReadFailureLog, type StorageClusters } from '@ringwatch/metrics-store';
import { ownerOfBucket } from '@ringwatch/partition';
import type { PartitionReplica, Target } from '@ringwatch/replica';
import {
  buildTarget,
  openSharedHistory,
  redisTargetParts,
  type TargetParts,
  type SealedHistory,
  type SealedStore,
  type SharedHistory,
} from '@ringwatch/sealing';
import { CorruptionLog } from '../losses/corruption-log.ts';
import { resolveBucket } from '../settings/resolve-bucket.ts';
import { deleteStoreFolder, storeFolderIn, StoreRecord } from '../store-switch/store-record.ts';
import type { SwitchedStores } from '../store-switch/store-switch.ts';
import type { LogGuards } from './log-guards.ts';
import { openBackends } from './open-backends.ts';
import { describeClaimant } from './redis-claimant.ts';
import type { StorageOptions } from './storage-options.ts';
import type { StoreBackend, StoreContext } from './store-driver.ts';

export interface OpenedStores extends Pick<StoreBackend, 'clusters' | 'lifetimesOf'> {
  /** Returns the store that serves reads. It changes at the cut-over to Redis. */
  readonly current: () => Pick<StoreBackend, 'store' | 'sealed'>;
  /** The local and the shared history blocks. */
  readonly blocks: SealedHistory;
  readonly shared: SharedHistory;
  readonly corruption: CorruptionLog;
  readonly switched: SwitchedStores;
  /** Call it with each new replica, before that replica reads or writes its targets. */
  readonly attach: (partition: number, replica: PartitionReplica) => void;
  /** Returns a partition's target in a storage tier, by default the main tier. */
  readonly targetAt: (partition: number, tier?: string) => Target;
  /** Returns a Redis target without blocks. Undefined without Redis. */
  readonly mirrorAt: ((partition: number, tier: string) => Target) | undefined;
  readonly closeStores: () => Promise<void>;
}

/** @throws {Fault} `unavailable` if a store cannot be opened. */
export async function openStores(options: StorageOptions, guards: LogGuards): Promise<OpenedStores> {
  const { config, membership, settings, storageMetrics, logger } = options;
  const { founding, before, others } = membership;
  const { clusterId, partitions } = founding;
  const { clock } = options.clockGuard;
  const scope = { partitions, clusterId, logBytesMax: config.logBytesMax, settings, before };
  const record = await StoreRecord.open(config.dataDir);
  // A store may report corruption while it opens.
  let backend: StoreBackend | undefined = undefined;
  const corruption = new CorruptionLog('embedded', systemClock, (detail, isNew) => {
    if (isNew) logger.error({ detail }, 'found corrupt history');
    backend?.sealed?.suspect(detail);
  });
  const onCorrupt = (detail: string): void => corruption.record(detail);
  const countBrokersOnDisk = (): number => 1 + others.neighbours;
  const claimant = describeClaimant(options, guards);
  const context = { ...options, ...scope, clock, guards, claimant, onCorrupt, countBrokersOnDisk };
  const { first, next, embeddedFault } = await openBackends(context, record, {
    isNewLog: membership.hasBootstrapped || options.legacyFolder !== undefined,
    hasEmbeddedPeer: others.hasEmbeddedPeer,
  });
  const { clusters } = next ?? first;
  const current = (): StoreBackend => backend ?? first;
  const use = (opened: StoreBackend): void => {
    backend = opened;
    corruption.storage = opened.store.kind;
    others.readsEmbedded = opened.clusters === undefined;
    settings.setShared(opened.clusters !== undefined);
  };
  use(first);
  // Beside Redis, the embedded store may be stale, so its end says nothing about the clock.
  await options.clockGuard.checkStore(() => (next ?? first).sealed?.findEndMs());
  const { history: blocks, buckets, shared } = openBuckets(first.sealed ?? clusters, next?.clusters, context);
  const readFailures = new ReadFailureLog(logger, systemClock, onCorrupt);
  const build = (partition: number, parts: TargetParts): Target => {
    const knownGaps = () => guards.control?.state.movedGapOf(partition);
    const isShared = parts.windows.scope === 'shared';
    const windows = { ...parts.windows, trailMs: config.trimDelayMs, ...(isShared && { knownGaps }) };
    const restartedAtMs = (): number | undefined => guards.restartedAtMs(partition);
    return buildTarget({ ...parts, windows }, { readFailures, metrics: storageMetrics, restartedAtMs });
  };
  const targetAt = (partition: number, tier: string = MAIN_STORAGE_KEY): Target =>
    build(partition, current().targetParts({ ...scope, partition }, tier, blocks));
  const replicas = new Map<number, WeakRef<PartitionReplica>>();
  let firstClosed: Promise<void> | undefined;
  const closeFirst = (): Promise<void> => (firstClosed ??= first.close());
  const switched: SwitchedStores = {
    record,
    embeddedFault,
    readsEmbedded: () => current().clusters === undefined,
    identifyRedis: clusters && (() => clusters.get(MAIN_STORAGE_KEY).store.identity(true)),
    cutOver: () => {
      use(next ?? first);
      blocks.ignoreLocalBlocks();
      const ended = blocks.partitions.map(async (at) =>
        replicas
          .get(at)
          ?.deref()
          ?.cutOver((tier) => targetAt(at, tier)),
      );
      return Promise.all([...ended, first.sealed?.stop()]);
    },
    deleteEmbedded: async () => {
      if (next !== undefined) await closeFirst();
      await deleteStoreFolder(storeFolderIn(config.dataDir));
    },
  };
  return {
    current,
    blocks,
    shared,
    clusters,
    corruption,
    switched,
    attach: (partition, replica) => {
      replicas.set(partition, new WeakRef(replica));
      shared.attach(partition, replica);
    },
    targetAt,
    mirrorAt:
      clusters &&
      ((partition, tier) =>
        build(partition, redisTargetParts(undefined, clusters, tier, { ...scope, partition }))),
    lifetimesOf: (tier) => current().lifetimesOf(tier),
    closeStores: async () => {
      await closeFirst();
      await next?.close();
      await buckets.close();
    },
  };
}

function openBuckets(
  store: SealedStore | StorageClusters | undefined,
  nextStore: StorageClusters | undefined,
  context: StoreContext,
): ReturnType<typeof openSharedHistory> {
  const { config, settings, s3Variables, workerUrls, clusterId, partitions, clock, logger, onCorrupt } =
    context;
  const environment = {
    s3Variables,
    ...config,
    storageCluster: (name: string) => settings.storageCluster(name),
  };
  return openSharedHistory(store, {
    nextStore,
    clusterId,
    onCorrupt,
    partitionCount: partitions,
    clock,
    logger,
    windowSeconds: config.historyWindowSeconds,
    workerUrl: workerUrls.block,
    documentOf: (bucket) => {
      const storageCluster = ownerOfBucket(bucket);
      return storageCluster === undefined ? settings.bucket(bucket) : { kind: 'redis', storageCluster };
    },
    addressOf: ({ bucket, document }) => resolveBucket(bucket, document as BucketDocument, environment),
  });
}
