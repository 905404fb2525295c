/**
 * Keeps a partition's catalogue in step with the own buckets of its storage clusters.
 *
 * 1. The owner of a Redis database owns its blocks, so a takeover adopts them without a further check.
 * 2. A folder that Redis has lost with the rest of its data leaves the catalogue, because the storage tier
 *    reports that gap. If the former server returns, the folder is adopted again.
 */
import { isDeepStrictEqual } from 'node:util';
import { ownerOfBucket, packedTierOf } from '@ringwatch/partition';
import type { CatalogueReplica } from '../replica-ports.ts';
import { adoptFolders } from './adoption.ts';
import { liveBlocksOf } from './folder-blocks.ts';
import { listFolder } from './folder-objects.ts';
import type { OwnerChallenges } from './owner-challenges.ts';
import { locate, type PartitionWriter } from './partition-writer.ts';
import type { SharedContext } from './shared-context.ts';

/**
 * Whether an own bucket must be left alone: its Redis is down or has another owner, or the log has not
 * recorded its latest failover yet. The storage tier reports each of these.
 */
export async function isUnsettled({ state, targets }: CatalogueReplica, bucket: string): Promise<boolean> {
  const tier = tierOf(bucket);
  if (tier === undefined || !state.routes.tiers.includes(tier)) return false;
  const identity = await targets
    .targetOf(tier)
    .identity(false)
    .catch(() => undefined);
  return identity === undefined || !isDeepStrictEqual(identity, targets.markOf(tier)?.identity);
}

/** Whether the bucket has folders that the partition must adopt, or cannot adopt. */
export async function awaitsAdoption(
  context: SharedContext,
  partition: number,
  bucket: string,
): Promise<boolean> {
  const { history, probes, clusterId } = context;
  const known = history.replicaOf(partition)?.state.catalogue.folders ?? [];
  return (await probes.check(locate(context, bucket))).some(
    (found) =>
      found.partitionCount !== history.partitions.length ||
      (found.partition === partition && known.find(({ id }) => id === found.id)?.owner !== clusterId),
  );
}

/** Call it only while the bucket is not {@link isUnsettled}. */
export async function followOwnBucket(
  writer: PartitionWriter,
  bucket: string,
  challenges: OwnerChallenges,
): Promise<void> {
  const { context, partition, claim, state } = writer;
  const tier = tierOf(bucket);
  if (tier === undefined || !state.routes.tiers.includes(tier)) return;
  const { lostUntil } = claim.replica.targets.markOf(tier) ?? {};
  for (const folder of state.catalogue.folders) {
    if (folder.bucket !== bucket || lostUntil === undefined || folder.blocks.length === 0) continue;
    if (liveBlocksOf(folder).some(({ startMs }) => startMs > lostUntil * 1_000)) continue;
    const { copies, objects } = await listFolder(context.probes.open(folder), folder.id, partition);
    if (copies.length + objects.length === 0) await writer.forget(folder.id);
  }
  if (await awaitsAdoption(context, partition, bucket))
    await adoptFolders(writer, { bucket, isForced: true, challenges });
}

function tierOf(bucket: string): string | undefined {
  const cluster = ownerOfBucket(bucket);
  return cluster === undefined ? undefined : packedTierOf(cluster);
}
