/**
 * Restores the data of corrupt history blocks. Replicas cut their blocks differently, so a repair copies all
 * that another replica has and this one lacks, and then removes the corrupt blocks.
 */
import type { LiveBlock } from '@ringwatch/history-blocks';
import { toFault, type Logger } from '@ringwatch/kernel';
import { overlap, type SealedStore } from '@ringwatch/sealing';
import type { CopyTarget } from './copy-target.ts';
import { SourceCopy } from './source-copy.ts';

export interface BlockRepair extends CopyTarget {
  readonly sealed: SealedStore;
  readonly logger: Logger;
}

export function corruptBlocksOf(sealed: SealedStore, partition: number): LiveBlock[] {
  return sealed.history.blocksOf(partition).filter(({ corruption }) => corruption !== undefined);
}

/** Tries each source until no corrupt block is left. Never rejects. */
export async function repairBlocks(repair: BlockRepair, addresses: readonly string[]): Promise<void> {
  const { sealed, partition, logger, signal } = repair;
  for (const address of addresses) {
    if (corruptBlocksOf(sealed, partition).length === 0 || signal.aborted) return;
    const resume = sealed.pause(partition);
    try {
      const names = await repairFrom(repair, address);
      if (names.length > 0)
        logger.info({ partition, names, from: address }, 'repaired corrupt history blocks');
    } catch (error) {
      if (!signal.aborted)
        logger.warn(
          { partition, from: address, problem: toFault(error).detail },
          'cannot repair history blocks; retrying',
        );
    } finally {
      resume();
    }
  }
}

/** @returns the names of the removed blocks. */
async function repairFrom(repair: BlockRepair, address: string): Promise<string[]> {
  const { sealed, store, partition, replica, signal } = repair;
  const corrupt = corruptBlocksOf(sealed, partition);
  const copy = new SourceCopy(repair, address, replica.flush.flusher.flushed);
  await copy.run();
  await store.sync();
  signal.throwIfAborted();
  const failed = copy.blocks.filter((block) => !sealed.transfer.hasIntact(block));
  const isRestored = (block: LiveBlock): boolean =>
    sealed.transfer.hasIntact(block) ||
    (!copy.hasCorrupt &&
      copy.gapUntil * 1_000 < block.startMs &&
      !failed.some((other) => overlap(other, block)));
  const names = corrupt.filter(isRestored).map(({ name }) => name);
  await sealed.history.commit(partition, { kind: 'remove', names });
  return names;
}
