/** Takes over the folders that another log has written, and gives up the folders of a former bucket. */
import {
  addTombstones,
  readCatalogue,
  rebuildCatalogue,
  type Bucket,
  type LiveBlock,
  type Tombstone,
} from '@ringwatch/history-blocks';
import { Fault } from '@ringwatch/kernel';
import type { PartitionState } from '@ringwatch/partition';
import { mayHaveHosts } from '../block-hosts.ts';
import type { BucketLocation } from './bucket-probes.ts';
import { toSharedBlock } from './folder-blocks.ts';
import { listFolder, listFolders, type FolderListing } from './folder-objects.ts';
import type { FolderWriter } from './folder-writer.ts';
import type { OwnerChallenges } from './owner-challenges.ts';
import { locate, type PartitionWriter } from './partition-writer.ts';

/** A former owner that still runs must find the copy ahead of its own, even after further changes. */
const SERIAL_LEAP = 1_000_000;

export interface Adoption {
  readonly bucket: string;
  /** Adopts although another cluster runs, or a folder is empty. */
  readonly isForced: boolean;
  readonly challenges: OwnerChallenges;
}

type FolderLocation = BucketLocation & { readonly id: string };

/** Idempotent. @returns the blocks of the folders that it has adopted. */
export async function adoptFolders(writer: PartitionWriter, adoption: Adoption): Promise<LiveBlock[]> {
  const { context, partition, state } = writer;
  const { bucket, isForced, challenges } = adoption;
  const location = locate(context, bucket);
  const partitionCount = context.history.partitions.length;
  const found = await listFolders(context.probes.open(location));
  const unfit = found.find((folder) => folder.partitionCount !== partitionCount);
  if (unfit !== undefined) {
    const detail =
      `cannot adopt the bucket "${bucket}": ${unfit.id} needs ${unfit.partitionCount} partitions, ` +
      `and this cluster has ${partitionCount}; start a new cluster with ${unfit.partitionCount} in ` +
      '--partitions (RINGWATCH_PARTITIONS), or restore a backup instead, and delete those folders';
    throw new Fault('failed_precondition', detail);
  }
  await writer.followDocument(location);
  const known = new Set(state.catalogue.folders.map(({ id }) => id));
  const unknown = found.filter((folder) => folder.partition === partition && !known.has(folder.id));
  const unowned: FolderLocation[] = unknown.map(({ id }) => ({ ...location, id }));
  for (const folder of state.catalogue.folders.filter((one) => one.bucket === bucket)) {
    const isOwned = await writer.writerOf(folder.id).prepare();
    if (!isOwned) unowned.push(folder);
  }
  if (!isForced) for (const folder of unowned) await checkAdoptable(writer, folder, challenges);
  for (const { id } of unknown) await writer.create(id, location, '');
  const adopted: LiveBlock[] = [];
  for (const { id } of unowned) {
    const folder = writer.writerOf(id);
    await adoptFolder(writer, folder);
    adopted.push(...folder.blocksOf());
  }
  return adopted;
}

/** @throws {Fault} `failed_precondition` if the adoption could lead to the deletion of live history. */
async function checkAdoptable(
  { context, partition }: PartitionWriter,
  folder: FolderLocation,
  challenges: OwnerChallenges,
): Promise<void> {
  const bucket = context.probes.open(folder);
  const refusal = `cannot adopt the bucket "${folder.bucket}"`;
  if (await challenges.hasRunningOwner(bucket)) {
    const detail =
      `${refusal}: another cluster still uses it, and would lose history; stop that cluster for good, ` +
      'or pass --force. A rehearsal needs a bucket or prefix of its own';
    throw new Fault('failed_precondition', detail, { reason: 'bucket_in_use' });
  }
  const { copies, objects } = await listFolder(bucket, folder.id, partition);
  if (copies.length + objects.length > 0) return;
  const detail =
    `${refusal}: its folder ${folder.id} is empty, and objects that arrive later would be deleted; ` +
    'finish copying the bucket, or pass --force';
  throw new Fault('failed_precondition', detail);
}

/** Removes the folders that no route uses from the catalogue. Their objects stay. @returns their blocks. */
export async function releaseFolders(writer: PartitionWriter, bucket: string): Promise<LiveBlock[]> {
  const released: LiveBlock[] = [];
  for (const folder of writer.state.catalogue.folders) {
    if (folder.bucket !== bucket || writer.isRouted(folder)) continue;
    released.push(...writer.writerOf(folder.id).blocksOf());
    await writer.forget(folder.id);
  }
  return released;
}

async function adoptFolder(
  { context, partition, state }: PartitionWriter,
  writer: FolderWriter,
): Promise<void> {
  const { reader, id } = writer;
  const { serial, blocks: before, retired, settledIndex } = writer.folder;
  const listing = await listFolder(reader.bucket, id, partition);
  const copySerial = listing.copies[0]?.serial ?? 0;
  const fields = { owner: context.clusterId, serial: Math.max(serial, copySerial) + SERIAL_LEAP };
  // A restored snapshot may have a change that the former cluster never copied.
  const isLogCurrent = serial > 0 && serial >= copySerial;
  if (isLogCurrent && listing.copies.length > 0) return writer.change({ fields });
  // A folder that the log knows has received its deletions.
  const missed = serial === 0 && settledIndex === 0 ? listDeletions(state) : [];
  const blocks: LiveBlock[] = [];
  const objects = listing.objects.filter(({ name }) => !retired.includes(name));
  for (const block of await readBlocks(reader.bucket, { ...listing, objects }, writer.blocksOf())) {
    const own: Tombstone[] = [];
    for (const tombstone of missed)
      if (await mayHaveHosts(reader, block, tombstone.hostIds)) own.push(tombstone);
    blocks.push(...addTombstones([block], own));
  }
  await writer.change({ fields, retired: before.map(({ name }) => name), listed: blocks.map(toSharedBlock) });
}

/** Without a readable copy, the blocks describe themselves, but they do not have their tombstones. */
async function readBlocks(
  bucket: Bucket,
  { copies, objects }: FolderListing,
  known: readonly LiveBlock[],
): Promise<readonly LiveBlock[]> {
  return (await readCatalogue(bucket, copies[0])) ?? rebuildCatalogue(bucket, objects, known);
}

/** The data of another log precedes every deletion of this log. */
function listDeletions({ forgotten, seriesDeletions }: PartitionState): Tombstone[] {
  const ofHosts = Array.from(forgotten.keys(), (hostId) => ({ hostIds: [hostId] }));
  return [...ofHosts, ...seriesDeletions.tombstonesAfter(0).filter(({ isRefill }) => !isRefill)];
}
