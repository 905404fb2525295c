/**
 * Moves blocks out of the own bucket of a storage cluster that their hosts have left.
 *
 * 1. A host's rows leave a block only after their copy is verified and listed. A repeated move copies only
 *    the rows that the destination lacks.
 * 2. The destination settles its deletions before a block is chosen, so each deletion covers the block or
 *    its copy.
 */
import type { LiveBlock } from '@ringwatch/history-blocks';
import { Fault } from '@ringwatch/kernel';
import { ownBucketOf, ownerOfBucket, packedTierOf, type BucketFolder } from '@ringwatch/partition';
import { sharesKeys } from '@ringwatch/replica';
import { overlap } from '../block-transfer.ts';
import { liveBlocksOf } from './folder-blocks.ts';
import type { FolderWriter } from './folder-writer.ts';
import { locate, type PartitionWriter } from './partition-writer.ts';

/** A step ends after the first block that exceeds this time, so that its request does not time out. */
const STEP_MS = 10_000;

export interface BlockMove {
  /** The storage cluster that the hosts are routed to. */
  readonly cluster: string;
  readonly isSelected: (hostId: string) => boolean;
}

/** Moves some blocks. @returns their number, which is 0 if none are left. */
export async function moveBlocks(
  writer: PartitionWriter,
  { cluster, isSelected }: BlockMove,
): Promise<number> {
  const { routes, catalogue } = writer.state;
  const bucketOf = (hostId: string): string => routes.bucketOf(hostId) ?? ownBucketOf(cluster);
  const isMoving = (hostId: string): boolean =>
    routes.clusterAt(hostId, Infinity) === cluster && isSelected(hostId);
  for (const folder of catalogue.folders) {
    const from = ownerOfBucket(folder.bucket);
    if (from === undefined || isSameRedis(writer, from, cluster)) continue;
    const first = (await listFolderHosts(writer, folder)).find(isMoving);
    if (first === undefined) continue;
    const target = await writer.open(bucketOf(first));
    const source = writer.writerOf(folder.id);
    if (!(await source.prepare()))
      throw new Fault('unavailable', `the folder ${folder.id} waits for its adoption; retry`);
    return moveStep(
      writer,
      source,
      target,
      (hostId) => isMoving(hostId) && bucketOf(hostId) === bucketOf(first),
    );
  }
  return 0;
}

async function moveStep(
  writer: PartitionWriter,
  source: FolderWriter,
  target: FolderWriter,
  isMoving: (hostId: string) => boolean,
): Promise<number> {
  const untilMs = source.clock.monotonicMs() + STEP_MS;
  const moved: { block: LiveBlock; hostIds: string[]; isWhole: boolean }[] = [];
  const copies: LiveBlock[] = [];
  for (const block of source.blocksOf()) {
    const all = await listHosts(writer, block);
    const { true: hostIds = [], false: staying = [] } = Object.groupBy(
      all,
      (id) => `${isMoving(id)}` as const,
    );
    if (hostIds.length === 0) continue;
    const tombstones = staying.length === 0 ? block.tombstones : [...block.tombstones, { hostIds: staying }];
    const others = target
      .blocksOf()
      .filter((other) => overlap(other, block) && other.corruption === undefined)
      .filter(({ lifetimeSeconds }) => lifetimeSeconds >= block.lifetimeSeconds);
    const job = { kind: 'upload', block: { ...block, tombstones }, others, rank: block.rank } as const;
    const { blocks } = await target.run(job);
    copies.push(...blocks.map((info) => ({ ...info, tombstones: [], isRolledUp: block.isRolledUp })));
    moved.push({ block, hostIds, isWhole: staying.length === 0 });
    if (source.clock.monotonicMs() >= untilMs) break;
  }
  await target.commit(writer.partition, { kind: 'add', blocks: copies });
  const names = moved.flatMap(({ block, isWhole }) => (isWhole ? block.name : []));
  for (const { block, hostIds, isWhole } of moved) {
    // The previous commit may have settled a deletion.
    const current = source.blocksOf().find(({ name }) => name === block.name) as LiveBlock;
    if (!isWhole && !(await source.compactor.dropHosts(current, hostIds)))
      throw new Fault('data_loss', `cannot move the history block ${block.name}: it is corrupt`);
  }
  if (names.length > 0) await source.commit(writer.partition, { kind: 'remove', names });
  return moved.length;
}

/**
 * Ends the use of the own buckets that hosts have left, so that their servers can stop or change.
 * @throws {Fault} `failed_precondition` (`history_unmoved`) while one has blocks of such a host.
 */
export async function detachBuckets(writer: PartitionWriter): Promise<void> {
  const { context, state } = writer;
  const clusterOfHost = (hostId: string): string => state.routes.clusterAt(hostId, Infinity);
  for (const folder of state.catalogue.folders) {
    const from = ownerOfBucket(folder.bucket);
    if (from === undefined) continue;
    const hostIds = await listFolderHosts(writer, folder);
    const unmoved = hostIds.find((hostId) => !isSameRedis(writer, from, clusterOfHost(hostId)));
    if (unmoved !== undefined) {
      const remedy = `run ringwatch store move --cluster ${clusterOfHost(unmoved)} first`;
      const detail = `cannot detach "${from}": it still has history blocks of "${unmoved}"; ${remedy}`;
      throw new Fault('failed_precondition', detail, { reason: 'history_unmoved' });
    }
    const [first] = hostIds;
    if (first === undefined) await dropEmpty(writer.writerOf(folder.id));
    else if (!hostIds.some((hostId) => clusterOfHost(hostId) === from))
      await writer.relocate(folder.id, locate(context, ownBucketOf(clusterOfHost(first))));
  }
}

async function dropEmpty(folder: FolderWriter): Promise<void> {
  while (folder.folder.retired.length > 0) await folder.deleteRetired(true);
  await folder.drop();
}

function isSameRedis({ claim }: PartitionWriter, one: string, other: string): boolean {
  return one === other || sharesKeys(claim.replica.targets, packedTierOf(one), packedTierOf(other));
}

async function listFolderHosts(writer: PartitionWriter, folder: BucketFolder): Promise<string[]> {
  const hostIds = new Set<string>();
  for (const block of liveBlocksOf(folder))
    for (const hostId of await listHosts(writer, block)) hostIds.add(hostId);
  return [...hostIds];
}

async function listHosts({ context }: PartitionWriter, block: LiveBlock): Promise<string[]> {
  const { imported, reported } = await context.history.reader.hosts(block);
  return [...new Set([...imported.keys(), ...reported.keys()])];
}
