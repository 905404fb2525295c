/**
 * `ringwatch store backups prune`.
 *
 * 1. Manifests are deleted before data, so an interruption leaves no backup without its data.
 * 2. No data is deleted while a backup runs, because that backup may reuse any block.
 * 3. An unreadable manifest stops the pruning, because its blocks are unknown.
 */
import { Lease } from './lease.ts';
import { findMissing, objectsOf, type Repository, type StoredBackup } from './repository.ts';

export interface Pruned {
  /** The ids of the backups. */
  readonly removed: readonly string[];
  readonly freedBytes: number;
  /** True if a backup was running, so the next pruning frees the space. */
  readonly isDeferred: boolean;
}

/** Keeps the newest `keep` backups, and the newest backup that has no gap and all its objects. */
export async function pruneBackups(repository: Repository, keep: number, isDryRun = false): Promise<Pruned> {
  // A mistyped destination must not get a lease.
  await repository.findBackups();
  if (isDryRun) return prune(repository, keep, false, async () => undefined);
  return Lease.hold(repository, 'prune', async (lease) => {
    const remove = (name: string): Promise<void> => {
      lease.check();
      return repository.bucket.delete(name);
    };
    return prune(repository, keep, await lease.isRunning('backup'), remove);
  });
}

async function prune(
  repository: Repository,
  keep: number,
  isDeferred: boolean,
  remove: (name: string) => Promise<void>,
): Promise<Pruned> {
  const inventory = await repository.listData();
  const unused = new Map(isDeferred ? [] : inventory);
  const newestFirst = (await repository.findBackups()).toReversed();
  const removed: StoredBackup[] = [];
  let hasComplete = false;
  for (const [position, backup] of newestFirst.entries()) {
    const manifest = await repository.readManifest(backup);
    const isComplete =
      manifest.index.lacks.length === 0 && findMissing(backup.id, manifest, inventory) === undefined;
    const isKept = position < keep || (isComplete && !hasComplete);
    if (isComplete) hasComplete = true;
    if (isKept) for (const name of objectsOf(backup.id, manifest)) unused.delete(name);
    else removed.unshift(backup);
  }
  for (const { name } of removed) await remove(name);
  for (const name of unused.keys()) await remove(name);
  const freedBytes = [...unused.values()].reduce((sum, bytes) => sum + bytes, 0);
  return { removed: removed.map(({ id }) => id), freedBytes, isDeferred };
}
