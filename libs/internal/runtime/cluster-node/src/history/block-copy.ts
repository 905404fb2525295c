/**
 * Copies the history blocks that a replica lacks from one source. It must follow the copy of the windows,
 * because a window that the source has removed meanwhile is then in a listed block.
 */
import type { HistoryPage, HistoryRequest } from '@ringwatch/contracts';
import { parseBlockName, createBlockName, type LiveBlock, type Tombstone } from '@ringwatch/history-blocks';
import { Fault, toFault } from '@ringwatch/kernel';
import { pace } from './copy-pace.ts';
import type { CopyTarget } from './copy-target.ts';
import { RANGE_BYTES_MAX, type BlockListing } from './history-source.ts';
import { storedIncarnation } from './moved-replica.ts';

const RANGE_BYTES_MIN = 4 * 1024;

export interface BlockCopyOptions extends CopyTarget {
  readonly request: (block: HistoryRequest['block']) => Promise<HistoryPage>;
  /** The source has flushed its log up to this index. */
  readonly flushedIndex: number;
  readonly onCopied: (bytes: number) => void;
}

/** @returns the source's blocks. */
export async function copyBlocks(options: BlockCopyOptions): Promise<readonly LiveBlock[]> {
  for (;;) {
    const { blockBytes } = await options.request({ name: '', offset: 0, size: 0 });
    const listing = JSON.parse(String(blockBytes)) as BlockListing;
    try {
      await copyListed(options, listing);
      return listing.blocks;
    } catch (error) {
      // The source has merged or expired a block.
      if (toFault(error).code !== 'not_found') throw error;
    }
  }
}

async function copyListed(options: BlockCopyOptions, listing: BlockListing): Promise<void> {
  const { partition, sealed, store, replica, isMove, signal } = options;
  const incarnations = new Map(listing.incarnations);
  const hostIds = [...incarnations.keys()];
  const accepts = (hostId: string): boolean =>
    incarnations.has(hostId) && storedIncarnation(replica, hostId) === incarnations.get(hostId);
  // All data after these steps is in this replica's own log.
  const deletions = (): Tombstone[] =>
    [...replica.state.seriesDeletions.stepsBetween(options.flushedIndex, Infinity).values()].flat();
  // A raw block may expire as soon as it arrives, so the rollups go first.
  for (const block of listing.blocks.toSorted((a, b) => a.resolution.localeCompare(b.resolution))) {
    if (sealed === undefined)
      throw new Fault('failed_precondition', 'it has history blocks, which this store cannot hold');
    if (parseBlockName(createBlockName(block))?.partition !== partition)
      throw new Fault('data_loss', `it lists a history block that does not belong to partition ${partition}`);
    const isRaw = block.resolution === 'raw';
    const isEvicted = isRaw && !isMove() && block.endMs <= store.keptSince * 1_000;
    if (isEvicted || sealed.transfer.has(block)) continue;
    // A crash between the import and the second call must leave no outdated summary.
    if (isRaw) await invalidate(options, block);
    await store.checkRoom(block.bytes, isRaw && isMove());
    await sealed.transfer.import({
      block,
      content: fetchBlock(options, block),
      hostIds,
      accepts,
      deletions,
      signal,
    });
    if (isRaw) await invalidate(options, block);
  }
}

async function* fetchBlock(
  options: BlockCopyOptions,
  { name, bytes }: LiveBlock,
): AsyncGenerator<Uint8Array> {
  const { request, bytesPerSecond, clock, signal, onCopied } = options;
  for (let offset = 0; offset < bytes;) {
    const begunMs = clock.monotonicMs();
    const paced = Math.max(RANGE_BYTES_MIN, Math.floor((bytesPerSecond() || Infinity) / 4));
    const size = Math.min(bytes - offset, paced, RANGE_BYTES_MAX);
    const { blockBytes } = await request({ name, offset, size });
    if (blockBytes?.length !== size) throw new Fault('unavailable', `it sent an incomplete part of ${name}`);
    yield blockBytes;
    offset += size;
    onCopied(size);
    await pace(options, size, begunMs, signal);
  }
}

/** Cached results and summaries of the block's time lack its rows. */
async function invalidate(
  { partition, store, replica }: CopyTarget,
  { startMs, endMs }: LiveBlock,
): Promise<void> {
  const windows = await store.invalidateSummaries(partition, startMs / 1_000, endMs / 1_000);
  replica.reader.revisions.backfilled(windows.map((timestamp) => ({ timestamp })));
}
