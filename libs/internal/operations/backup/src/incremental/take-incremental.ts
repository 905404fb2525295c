/** `ringwatch store backup --incremental`. */
import type { BrokerResponses } from '@ringwatch/contracts/internal/http';
import { VERSIONING_WARNING } from '@ringwatch/history-blocks';
import { BackupRoutes, type BrokerApi } from '@ringwatch/operator-client';
import { writeParts, type BackupOptions } from '../backup/take-backup.ts';
import { locateReplicas } from '../transfer/replica-client.ts';
import { protectDestination } from './destination.ts';
import type { BackupSummary } from './inspect-backups.ts';
import type { Repository } from './repository.ts';
import { writeBackup, type BackedUpCluster } from './write-backup.ts';

export interface IncrementalOptions extends Omit<BackupOptions, 'hosts'> {
  /** The interval of a scheduled backup. The cluster alerts when these backups stop. */
  readonly everyMs?: number | undefined;
}

export async function takeIncremental(
  broker: BrokerApi,
  repository: Repository,
  options: IncrementalOptions,
): Promise<BackupSummary> {
  const { everyMs, log } = options;
  const routes = new BackupRoutes(broker);
  const { isShared } = await routes.describe();
  // The start is recorded too, so that a schedule alerts even if it never succeeds.
  const record = async (isComplete: boolean): Promise<void> => {
    if (everyMs === undefined) return;
    await routes.recordSchedule(repository.name, everyMs, isComplete).catch(({ message }: Error) => {
      log(`cannot record the backup for the alert RingwatchBackupOverdue: ${message}`);
    });
  };
  await record(false);
  protectDestination(repository);
  const summary = await writeBackup(repository, await connectCluster(broker, options), log);
  if (summary.lacks.length === 0) await record(true);
  if (repository.bucket.keepsVersions) log(`warning: ${VERSIONING_WARNING}`);
  if (isShared && summary.blocks === 0)
    log(
      'the cluster has no blocks, so this backup has read all history; Redis has blocks only with a bucket',
    );
  return summary;
}

async function connectCluster(broker: BrokerApi, options: IncrementalOptions): Promise<BackedUpCluster> {
  const { clusterId, replicas } = await locateReplicas(broker);
  return {
    clusterId,
    partitions: replicas.length,
    async sourcesOf(partition) {
      const current = await locateReplicas(broker);
      return (current.replicas[partition] ?? []).filter(({ isDown }) => !isDown);
    },
    writeParts: (store, remainder) => writeParts(broker, store, { ...options, hosts: '*' }, remainder),
    async areLossesAccepted() {
      const { losses } = (await broker.request('GET', 'cluster/losses')) as BrokerResponses['listLosses'];
      const gaps = losses.filter(({ cause }) => cause !== 'stranded');
      return gaps.length > 0 && gaps.every(({ isAccepted }) => isAccepted);
    },
  };
}
