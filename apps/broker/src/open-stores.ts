/** Opens the broker's embedded store or its Redis storage clusters, and makes the partitions' targets. */
import { mkdir } from 'node:fs/promises';
import { CorruptionLog, resolveBucket, type ClockGuard, type Membership } from '@ringwatch/cluster-node';
import { MAIN_STORAGE_KEY, type BucketDocument } from '@ringwatch/config-store';
import { Semaphore, type Fault, type Logger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { EmbeddedStore, type MetricsStore } from '@ringwatch/metrics-store';
import { adoptMarks, ReadFailureLog, StorageClusters, WRITES_MAX } from '@ringwatch/metrics-store/internal';
import type { Target } from '@ringwatch/replica/internal';
import {
  openSharedHistory,
  redisTargetOf,
  SealedStore,
  type SealedHistory,
  type SharedHistory,
} from '@ringwatch/sealing';
import { s3Variables } from '@ringwatch/service/internal';
import { foldersOf, type BrokerConfig } from './config.ts';
import type { SettingsHolder } from './settings.ts';
import type { StorageMetrics } from './status/storage-metrics.ts';

const PACK_WORKER = new URL('./pack-worker.js', import.meta.url);
const BLOCK_WORKER = new URL('./block-worker.js', import.meta.url);

export interface OpenStoresOptions {
  readonly config: BrokerConfig;
  readonly membership: Membership;
  readonly settings: SettingsHolder;
  readonly storageMetrics: Pick<StorageMetrics, 'observe'>;
  readonly clockGuard: ClockGuard;
  readonly logger: Logger;
  /** Called when the log or the embedded store can no longer be written. The process should exit. */
  readonly onBroken: (fault: Fault) => void;
}

export interface OpenedStores {
  /** The main store. */
  readonly store: MetricsStore;
  /** Undefined if the broker uses the embedded store. */
  readonly clusters: StorageClusters | undefined;
  /** The embedded store with its history blocks. Undefined with Redis. */
  readonly sealed: SealedStore | undefined;
  /** The local and the shared history blocks, with either store. */
  readonly blocks: SealedHistory;
  readonly shared: SharedHistory;
  readonly corruption: CorruptionLog;
  /** Returns a partition's target in a storage tier, by default the main tier. */
  readonly targetAt: (partition: number, tier?: string) => Target;
  readonly closeStores: () => Promise<void>;
}

/** @throws {Fault} `unavailable` if the embedded store cannot be opened. */
export async function openStores(options: OpenStoresOptions): Promise<OpenedStores> {
  const { config, membership, settings, storageMetrics } = options;
  const { founding, before } = membership;
  const { clusterId, partitions } = founding;
  const clusters = openClusters(options);
  const main = clusters?.get(MAIN_STORAGE_KEY) ?? {
    store: await openEmbedded(options),
    slots: new Semaphore(WRITES_MAX),
  };
  const { store } = main;
  if (before !== undefined && store instanceof EmbeddedStore) adoptMarks(store, before, clusterId);
  const scope = { partitions, clusterId, logBytesMax: config.logBytesMax, settings, before };
  const corruption = new CorruptionLog(store.kind, systemClock, (detail, isNew) => {
    if (isNew) options.logger.error({ detail }, 'found corrupt history');
    sealed?.suspect(detail);
  });
  const onCorrupt = (detail: string): void => corruption.record(detail);
  const retentionMs = (hostId: string): number => settings.historyRetentionMsOf(hostId);
  const sealed: SealedStore | undefined =
    store instanceof EmbeddedStore
      ? await SealedStore.open({
          store,
          partitionCount: partitions,
          workerUrl: BLOCK_WORKER,
          retentionMs,
          onCorrupt,
        })
      : undefined;
  await options.clockGuard.checkStore(() => sealed?.findEndMs());
  const environment = {
    s3Variables: s3Variables(),
    ...config,
    storageCluster: (name: string) => settings.storageCluster(name),
  };
  const {
    history: blocks,
    buckets,
    shared,
  } = openSharedHistory(sealed ?? (clusters as StorageClusters), {
    clusterId,
    onCorrupt,
    partitionCount: partitions,
    clock: options.clockGuard.clock,
    logger: options.logger,
    windowSeconds: config.historyWindowSeconds,
    workerUrl: BLOCK_WORKER,
    documentOf: (bucket) => settings.bucket(bucket),
    addressOf: ({ bucket, document }) => resolveBucket(bucket, document as BucketDocument, environment),
  });
  const readFailures = new ReadFailureLog(options.logger, systemClock, onCorrupt);
  const targetAt = (partition: number, tier: string = MAIN_STORAGE_KEY): Target => {
    const target =
      sealed?.targetOf(main.slots, { ...scope, partition }) ??
      redisTargetOf(blocks, clusters as StorageClusters, tier, { ...scope, partition });
    return storageMetrics.observe({ ...readFailures.observe(target), trailMs: config.trimDelayMs });
  };
  const closeStores = async (): Promise<void> => {
    await sealed?.stop();
    await (clusters ?? store).close();
    await buckets.close();
  };
  return { store, sealed, blocks, shared, clusters, corruption, targetAt, closeStores };
}

/** Returns undefined if the broker uses the embedded store. */
function openClusters({
  config,
  settings,
  clockGuard,
  logger,
}: OpenStoresOptions): StorageClusters | undefined {
  const { redisUrl: url, redisCodec: codec, historyWindowSeconds: windowSeconds } = config;
  if (url === undefined) return undefined;
  return new StorageClusters({
    url,
    credentialsDir: config.credentialsDir,
    codec,
    windowSeconds,
    settings,
    clock: clockGuard.clock,
    logger,
  });
}

async function openEmbedded(options: OpenStoresOptions): Promise<EmbeddedStore> {
  const { config, logger, onBroken } = options;
  const { clock } = options.clockGuard;
  const folder = foldersOf(config.dataDir).store;
  await mkdir(folder, { recursive: true });
  const { historyWindowSeconds: windowSeconds, storeBytesMax: bytesMax } = config;
  return EmbeddedStore.open({
    folder,
    clock,
    logger,
    onBroken,
    windowSeconds,
    bytesMax,
    workerUrl: PACK_WORKER,
  });
}
