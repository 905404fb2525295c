/**
 * Copies the blocks that a repository lacks.
 *
 * 1. A partition's blocks and unsealed ranges come from one listing of one replica. If a listed block
 *    is replaced before it is copied, the partition is listed again.
 * 2. The first replica without a gap is the source, or else the replica with the fewest gaps.
 */
import {
  bodyBytesOf,
  isCorruption,
  readWholeBlock,
  totalBytes,
  type LiveBlock,
} from '@ringwatch/history-blocks';
import { EXIT, Failure } from '@ringwatch/operator-client';
import { PIECE_BYTES, type Listing, type ReplicaClient } from '../transfer/replica-client.ts';
import { blockNameOf, type Inventory, type Repository } from './repository.ts';

const LISTINGS_MAX = 50;

export type BlockSource = Pick<ReplicaClient, 'name' | 'list' | 'read'>;

/** The repository has all of its blocks. */
export interface PartitionCopy extends Listing {
  /** Describes the blocks that could not be copied, although the broker lists them as intact. */
  readonly unreadable: readonly string[];
}

export class BlockCollector {
  copiedBytes = 0;

  /** @param onProgress receives the finished fraction of the current partition. */
  constructor(
    private readonly repository: Repository,
    private readonly inventory: Inventory,
    private readonly onProgress: (fraction: number) => void,
  ) {}

  /** @throws {Failure} if no replica responds. @throws {Fault} if the repository cannot be written. */
  async copyPartition(partition: number, sources: readonly BlockSource[]): Promise<PartitionCopy> {
    const copies: PartitionCopy[] = [];
    const problems: string[] = [];
    let exitCode: number = EXIT.failed;
    for (const source of sources) {
      try {
        const copy = await this.#copyFrom(source);
        if (countGaps(copy) === 0) return copy;
        copies.push(copy);
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        problems.push(`${source.name}: ${error.message}`);
        if (error.exitCode === EXIT.unavailable) exitCode = EXIT.unavailable;
      }
    }
    const [best] = copies.sort((a, b) => countGaps(a) - countGaps(b));
    if (best !== undefined) return best;
    throw new Failure(
      `cannot back up partition ${partition}: ${problems.join('; ') || 'its brokers are down'}`,
      exitCode,
    );
  }

  async #copyFrom(source: BlockSource): Promise<PartitionCopy> {
    for (let listings = 1; ; listings++) {
      try {
        return await this.#copyListed(source, await source.list());
      } catch (error) {
        const isReplaced = error instanceof Failure && error.reason === 'block_replaced';
        if (!isReplaced || listings === LISTINGS_MAX) throw error;
      }
    }
  }

  async #copyListed(source: BlockSource, listing: Listing): Promise<PartitionCopy> {
    const missing = listing.blocks.filter((block) => !this.#has(block));
    const intact = missing.filter(({ corruption }) => corruption === undefined);
    const bytes = totalBytes(intact);
    const unreadable: string[] = [];
    let doneBytes = 0;
    // The newest blocks are merged next, so they are copied first.
    for (const block of intact.sort((a, b) => b.endMs - a.endMs)) {
      const content = readWholeBlock(block, PIECE_BYTES, (range) => {
        this.onProgress((doneBytes + range.offset) / bytes);
        return source.read(block.name, range);
      });
      try {
        await this.repository.bucket.put(blockNameOf(block), content);
        this.inventory.set(blockNameOf(block), block.bytes);
        this.copiedBytes += bodyBytesOf(block);
      } catch (error) {
        if (isCorruption(error)) unreadable.push(error.detail);
        else if (error instanceof Failure && error.reason === 'block_unreadable')
          unreadable.push(error.message);
        else throw error;
      }
      doneBytes += block.bytes;
    }
    const losses = [...listing.losses, ...missing.flatMap(({ corruption }) => corruption ?? [])];
    return { ...listing, blocks: listing.blocks.filter((block) => this.#has(block)), losses, unreadable };
  }

  /** An earlier copy also stands in for a block that has become corrupt. A truncated copy is replaced. */
  #has(block: LiveBlock): boolean {
    const storedBytes = this.inventory.get(blockNameOf(block)) ?? 0;
    return block.contentsBytes > 0 && storedBytes > block.bytes - block.contentsBytes;
  }
}

function countGaps({ losses, unreadable }: PartitionCopy): number {
  return losses.length + unreadable.length;
}
