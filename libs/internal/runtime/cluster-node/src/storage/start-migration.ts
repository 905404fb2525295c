/** Starts importing a legacy data folder into this broker's partitions. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { LeaderCheck } from '@ringwatch/ingest';
import type { Clock, Logger } from '@ringwatch/kernel';
import { EmbeddedStore, RedisStore, type MetricsStore } from '@ringwatch/metrics-store';
import { Migration, type ImportTarget, type LegacyFolder } from '@ringwatch/migration';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import type { WriteRouter } from '../routing/write-router.ts';
import { storeFolderIn } from '../store-switch/store-record.ts';
import type { StorageConfig } from './storage-options.ts';

export interface StartMigrationOptions {
  readonly config: StorageConfig;
  readonly partitions: Pick<ReplicaSet, 'partitionOf'>;
  readonly writes: Pick<WriteRouter, 'submit' | 'stateOf'>;
  /** The broker's main store. */
  readonly store: MetricsStore;
  readonly clock: Clock;
  readonly logger: Logger;
}

export async function startMigration(
  folder: LegacyFolder,
  options: StartMigrationOptions,
): Promise<Migration> {
  const { config, partitions, writes, store, clock, logger } = options;
  const { redisUrl: url } = config;
  const opened: MetricsStore[] = [];
  if (url !== undefined) {
    const embedded = storeFolderIn(config.dataDir);
    if (existsSync(join(embedded, 'data.mdb')))
      opened.push(await EmbeddedStore.open({ folder: embedded, logger }));
    // The legacy broker wrote to --redis-url, whatever the configuration said about storage clusters.
    opened.push(new RedisStore({ url, logger }));
  }
  const target: ImportTarget = {
    partitionOf: (hostId) => partitions.partitionOf(hostId),
    // The leader skips deleted hosts if this broker has no replica to check.
    submit: (partition, selection) =>
      writes.submit(
        partition,
        selection,
        writes.stateOf(partition) === undefined ? LeaderCheck.notDeleted : 0,
      ),
    isDeleted: (hostId) => writes.stateOf(partitions.partitionOf(hostId))?.forgotten.has(hostId) === true,
  };
  const stores = url === undefined ? [store] : opened;
  const migration = new Migration({ folder, stores, target, clock, logger });
  void migration.ended.then(() => Promise.allSettled(opened.map((source) => source.close())));
  return migration;
}
