/** Opens the broker's stores, and connects them to the shared buckets and the metrics. */
import {
  CorruptionLog,
  deleteStoreFolder,
  resolveBucket,
  StoreRecord,
  type ClockGuard,
  type Membership,
  type SwitchedStores,
} from '@ringwatch/cluster-node';
import { MAIN_STORAGE_KEY, type BucketDocument } from '@ringwatch/config-store';
import type { Fault, Logger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { ReadFailureLog, targetOf, type StorageClusters } from '@ringwatch/metrics-store/internal';
import type { PartitionReplica, Target } from '@ringwatch/replica/internal';
import {
  openSharedHistory,
  type SealedHistory,
  type SealedStore,
  type SharedHistory,
} from '@ringwatch/sealing';
import { s3Variables } from '@ringwatch/service/internal';
import { foldersOf, type BrokerConfig } from './config.ts';
import type { SettingsHolder } from './settings.ts';
import type { StorageMetrics } from './status/storage-metrics.ts';
import { openBackends } from './stores/open-backends.ts';
import type { StoreBackend, StoreContext } from './stores/store-driver.ts';

const PACK_WORKER = new URL('./pack-worker.js', import.meta.url);
const BLOCK_WORKER = new URL('./block-worker.js', import.meta.url);

export interface OpenStoresOptions {
  readonly config: BrokerConfig;
  readonly membership: Membership;
  /** Present if the data directory must be migrated. */
  readonly legacyFolder: object | undefined;
  readonly settings: SettingsHolder;
  readonly storageMetrics: Pick<StorageMetrics, 'observe'>;
  readonly clockGuard: ClockGuard;
  readonly logger: Logger;
  /** Called when the log or the embedded store can no longer be written. The process should exit. */
  readonly onBroken: (fault: Fault) => void;
  /** Called when the log shows that the broker must not run. The process should exit. */
  readonly onRefused: (fault: Fault) => void;
}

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
export async function openStores(options: OpenStoresOptions): Promise<OpenedStores> {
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
  const workerUrls = { pack: PACK_WORKER, block: BLOCK_WORKER };
  const context = { ...options, ...scope, clock, workerUrls, onCorrupt };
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
  const observe = (target: Target): Target =>
    storageMetrics.observe({ ...readFailures.observe(target), trailMs: config.trimDelayMs });
  const targetAt = (partition: number, tier: string = MAIN_STORAGE_KEY): Target =>
    observe(current().targetOf({ ...scope, partition }, tier, blocks));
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
      await deleteStoreFolder(foldersOf(config.dataDir).store);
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
      clusters && ((partition, tier) => observe(targetOf(clusters.get(tier), { ...scope, partition }))),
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
  { config, settings, clusterId, partitions, clock, logger, onCorrupt }: StoreContext,
): ReturnType<typeof openSharedHistory> {
  const environment = {
    s3Variables: s3Variables(),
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
    workerUrl: BLOCK_WORKER,
    documentOf: (bucket) => settings.bucket(bucket),
    addressOf: ({ bucket, document }) => resolveBucket(bucket, document as BucketDocument, environment),
  });
}
