/**
 * `ringwatch store backups prune`.
 *
 * 1. Manifests are deleted before data, so an interruption leaves no backup without its data.
 * 2. No data is deleted while a backup runs, because that backup may reuse any block.
 * 3. An unreadable manifest stops the pruning, because its blocks are unknown.
 * 4. One pruning removes the backups of one cluster. The other clusters may be lost, and wait for a restore.
 */
import { EXIT, Failure } from '@ringwatch/operator-client';
import { listBackups } from './inspect-backups.ts';
import { Lease } from './lease.ts';
import { findMissing, objectsOf, type Repository, type StoredBackup } from './repository.ts';

export interface Pruned {
  /** The ids of the backups. */
  readonly removed: readonly string[];
  readonly freedBytes: number;
  /** True if a backup was running, so the next pruning frees the space. */
  readonly isDeferred: boolean;
  /** The number of untouched backups, by the id of their cluster. */
  readonly otherClusters: Readonly<Record<string, number>>;
}

interface Selection {
  readonly keep: number;
  readonly clusterId: string | undefined;
  readonly isDeferred: boolean;
}

/**
 * Keeps a cluster's newest `keep` backups and, unless `keep` is 0, its newest complete backup.
 * @param clusterId default: the cluster of the newest backup.
 */
export async function pruneBackups(
  repository: Repository,
  keep: number,
  isDryRun = false,
  clusterId?: string,
): Promise<Pruned> {
  // A mistyped destination must not get a lease.
  await repository.findBackups();
  if (isDryRun) return prune(repository, { keep, clusterId, isDeferred: false }, async () => undefined);
  return Lease.hold(repository, 'prune', async (lease) => {
    const remove = (name: string): Promise<void> => {
      lease.check();
      return repository.bucket.delete(name);
    };
    const isDeferred = await lease.isRunning('backup');
    return prune(repository, { keep, clusterId, isDeferred }, remove);
  });
}

/** Completes a cluster id as the listing shows it. @throws {Failure} unless exactly one cluster matches. */
export async function resolveCluster(repository: Repository, prefix: string): Promise<string> {
  const { backups } = await listBackups(repository);
  const clusterIds = [...new Set(backups.map(({ clusterId }) => clusterId))];
  const [match, another] = clusterIds.filter((id) => prefix !== '' && id.startsWith(prefix));
  if (match !== undefined && another === undefined) return match;
  throw new Failure(
    `cannot prune the cluster "${prefix}": expected one of ${clusterIds.join(', ')}`,
    EXIT.usage,
  );
}

async function prune(
  repository: Repository,
  { keep, clusterId, isDeferred }: Selection,
  remove: (name: string) => Promise<void>,
): Promise<Pruned> {
  const inventory = await repository.listData();
  const unused = new Map(isDeferred ? [] : inventory);
  const newestFirst = (await repository.findBackups()).toReversed();
  const removed: StoredBackup[] = [];
  const others = new Map<string, number>();
  let prunedCluster = clusterId;
  let kept = 0;
  let needsComplete = keep > 0;
  for (const backup of newestFirst) {
    const manifest = await repository.readManifest(backup);
    const isComplete =
      manifest.index.lacks.length === 0 && findMissing(backup.id, manifest, inventory) === undefined;
    prunedCluster ??= manifest.clusterId;
    if (manifest.clusterId !== prunedCluster) {
      others.set(manifest.clusterId, (others.get(manifest.clusterId) ?? 0) + 1);
    } else if (kept < keep || (isComplete && needsComplete)) {
      kept++;
      if (isComplete) needsComplete = false;
    } else {
      removed.unshift(backup);
      continue;
    }
    for (const name of objectsOf(backup.id, manifest)) unused.delete(name);
  }
  for (const { name } of removed) await remove(name);
  for (const name of unused.keys()) await remove(name);
  const freedBytes = [...unused.values()].reduce((sum, bytes) => sum + bytes, 0);
  return {
    removed: removed.map(({ id }) => id),
    freedBytes,
    isDeferred,
    otherClusters: Object.fromEntries(others),
  };
}
