/**
 * `ringwatch store backups prune` and `delete`.
 *
 * 1. Manifests are deleted before data, so an interruption leaves no backup without its data.
 * 2. No data is deleted while a backup runs, because that backup may reuse any block.
 * 3. An unreadable manifest stops the pruning, because its blocks are unknown.
 * 4. One pruning removes the backups of one cluster. The other clusters may be lost, and wait for a restore.
 */
import { EXIT, Failure } from '@ringwatch/operator-client';
import { countServerFiles } from '../server/encrypted-part.ts';
import { listBackups } from './inspect-backups.ts';
import { Lease } from './lease.ts';
import { findMissing, objectsOf, type Repository } from './repository.ts';

export interface Pruned {
  /** The ids of the backups. */
  readonly removed: readonly string[];
  readonly freedBytes: number;
  /** True if a backup was running, so the next pruning frees the space. */
  readonly isDeferred: boolean;
  /** The number of untouched backups, by the id of their cluster. */
  readonly otherClusters: Readonly<Record<string, number>>;
}

/** A backup, as a selection sees it. */
interface Candidate {
  readonly id: string;
  readonly clusterId: string;
  readonly isComplete: boolean;
  readonly hasServer: boolean;
}

/** Receives all backups, newest first. @returns the ids to remove, oldest first. */
type Selector = (backups: readonly Candidate[]) => Pick<Pruned, 'removed' | 'otherClusters'>;

/**
 * Keeps a cluster's newest `keep` backups and, unless `keep` is 0, its newest complete backup and its
 * newest backup of the whole server, which a backup from another machine cannot replace.
 * @param clusterId default: the cluster of the newest backup.
 */
export function pruneBackups(
  repository: Repository,
  keep: number,
  isDryRun = false,
  clusterId?: string,
): Promise<Pruned> {
  return removeBackups(repository, isDryRun, (backups) => selectOld(backups, keep, clusterId));
}

/**
 * Deletes the named backups.
 * @throws {Failure} for an unknown id, or if a cluster would lose its last backup or its last complete one.
 */
export function deleteBackups(
  repository: Repository,
  ids: readonly string[],
  isDryRun = false,
): Promise<Pruned> {
  return removeBackups(repository, isDryRun, (backups) => selectNamed(backups, ids));
}

function selectOld(backups: readonly Candidate[], keep: number, given?: string): ReturnType<Selector> {
  const prunedCluster = given ?? backups[0]?.clusterId;
  const removed: string[] = [];
  const others = new Map<string, number>();
  let kept = 0;
  let needsComplete = keep > 0;
  let needsServer = keep > 0;
  for (const { id, clusterId, isComplete, hasServer } of backups) {
    if (clusterId !== prunedCluster) {
      others.set(clusterId, (others.get(clusterId) ?? 0) + 1);
    } else if (kept < keep || (isComplete && needsComplete) || (hasServer && needsServer)) {
      kept++;
      if (isComplete) needsComplete = false;
      if (hasServer) needsServer = false;
    } else {
      removed.unshift(id);
    }
  }
  return { removed, otherClusters: Object.fromEntries(others) };
}

function selectNamed(backups: readonly Candidate[], ids: readonly string[]): ReturnType<Selector> {
  const unknown = ids.find((id) => !backups.some((backup) => backup.id === id));
  if (unknown !== undefined)
    throw new Failure(`no backup has the id "${unknown}"; "ringwatch store backups list" shows the ids`);
  const named = backups.filter(({ id }) => ids.includes(id));
  const remaining = backups.filter(({ id }) => !ids.includes(id));
  for (const { id, clusterId, isComplete } of named) {
    if (remaining.some((other) => other.clusterId === clusterId && (other.isComplete || !isComplete)))
      continue;
    const kind = isComplete ? 'complete backup' : 'backup';
    throw new Failure(
      `cannot delete the backup ${id}: its cluster would have no ${kind} left; ` +
        `take another first, or delete all with "store backups prune --keep 0 --cluster ${clusterId}"`,
    );
  }
  return { removed: named.map(({ id }) => id).toReversed(), otherClusters: {} };
}

async function removeBackups(repository: Repository, isDryRun: boolean, select: Selector): Promise<Pruned> {
  // A mistyped destination must not get a lease.
  await repository.findBackups();
  if (isDryRun) return prune(repository, select, false, async () => undefined);
  return Lease.hold(repository, 'prune', async (lease) => {
    const remove = (name: string): Promise<void> => {
      lease.check();
      return repository.bucket.delete(name);
    };
    const isDeferred = await lease.isRunning('backup');
    return prune(repository, select, isDeferred, remove);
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
  select: Selector,
  isDeferred: boolean,
  remove: (name: string) => Promise<void>,
): Promise<Pruned> {
  const inventory = await repository.listData();
  const stored = await repository.findBackups();
  const candidates: Candidate[] = [];
  for (const backup of stored.toReversed()) {
    const manifest = await repository.readManifest(backup);
    const isComplete =
      manifest.index.lacks.length === 0 && findMissing(backup.id, manifest, inventory) === undefined;
    const hasServer = countServerFiles(manifest.index) !== undefined;
    candidates.push({ id: backup.id, clusterId: manifest.clusterId, isComplete, hasServer });
  }
  const { removed, otherClusters } = select(candidates);
  const unused = new Map(isDeferred ? [] : inventory);
  // The kept manifests are read again, so that only one is in memory at a time.
  for (const backup of stored.filter(({ id }) => !removed.includes(id)))
    for (const name of objectsOf(backup.id, await repository.readManifest(backup))) unused.delete(name);
  for (const { name } of stored.filter(({ id }) => removed.includes(id))) await remove(name);
  for (const name of unused.keys()) await remove(name);
  const freedBytes = [...unused.values()].reduce((sum, bytes) => sum + bytes, 0);
  return { removed, freedBytes, isDeferred, otherClusters };
}
