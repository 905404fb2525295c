/** Converts between the blocks of a replicated catalogue and the blocks that readers and jobs see. */
import { addTombstones, type LiveBlock } from '@ringwatch/history-blocks';
import type { BucketFolder, ListedBlock } from '@ringwatch/partition';

/** Its `tombstones` are only those that it had before it was listed. */
export type SharedBlock = LiveBlock & ListedBlock;

const views = new WeakMap<BucketFolder, readonly LiveBlock[]>();

export function toSharedBlock(block: LiveBlock): SharedBlock {
  return { ...block, deletions: [] };
}

export function unsettledDeletions({ deletions, settledIndex }: BucketFolder): BucketFolder['deletions'] {
  return deletions.filter(({ index }) => index > settledIndex);
}

/** Returns the blocks of a folder, each with all of its tombstones. */
export function liveBlocksOf(folder: BucketFolder): readonly LiveBlock[] {
  const known = views.get(folder);
  if (known !== undefined) return known;
  const byIndex = new Map(folder.deletions.map(({ index, tombstones }) => [index, tombstones]));
  const settled = (folder.blocks as readonly SharedBlock[]).map(({ deletions, ...block }) => ({
    ...block,
    tombstones: [...block.tombstones, ...deletions.flatMap((index) => byIndex.get(index) ?? [])],
  }));
  const blocks = addTombstones(
    settled,
    unsettledDeletions(folder).flatMap(({ tombstones }) => tombstones),
  );
  views.set(folder, blocks);
  return blocks;
}
