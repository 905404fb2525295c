/** Copies blocks as whole files: from another broker, and into a snapshot. */
import { copyFile, link, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import {
  addTombstones,
  createBlockName,
  createLostBlock,
  FolderBucket,
  isCorruption,
  LocalCatalogue,
  type BlockJob,
  type ByteRange,
  type JobResult,
  type LiveBlock,
  type Tombstone,
} from '@ringwatch/history-blocks';
import { Fault } from '@ringwatch/kernel';
import type { SealedHistory } from './sealed-history.ts';

/**
 * A copy ranks before the store's own blocks, because its source applied the entries that this store missed.
 */
const COPY_RANK_OFFSET = -(2 ** 32);

export interface BlockImport {
  /** As the source's catalogue lists it. */
  readonly block: LiveBlock;
  readonly content: AsyncIterable<Uint8Array>;
  /** Default: the copy ranks before the store's own blocks. */
  readonly rank?: number;
  /** The hosts of the source. They stand in for those of a block whose list of hosts is corrupt. */
  readonly hostIds: readonly string[];
  /** Whether the host's history is still wanted. It is called just before the block is listed. */
  readonly accepts: (hostId: string) => boolean;
  /** The series deletions that the source may not have applied. It is called like `accepts`. */
  readonly deletions?: () => readonly Tombstone[];
  readonly signal: AbortSignal;
}

export class BlockTransfer {
  constructor(
    private readonly history: SealedHistory,
    private readonly folder: string,
    private readonly run: (job: BlockJob) => Promise<JobResult>,
  ) {}

  /** Whether a block of this store has the same rows, and is no less intact. */
  has(block: LiveBlock): boolean {
    return block.corruption === undefined ? this.hasIntact(block) : this.#twinsOf(block).length > 0;
  }

  hasIntact(block: LiveBlock): boolean {
    return this.#twinsOf(block).some(({ corruption }) => corruption === undefined);
  }

  /** @throws {Fault} `not_found` unless the catalogue lists the block. */
  async read(partition: number, name: string, range: ByteRange): Promise<Uint8Array> {
    const block = this.history.blocksOf(partition).find((one) => one.name === name);
    if (block === undefined)
      throw new Fault('not_found', `partition ${partition} no longer lists the requested history block`);
    const [bytes] = await this.history.reader.parts(block, [range]).finally(this.history.hold());
    return bytes as Uint8Array;
  }

  /** Stores a block under a new name. A corrupt block is listed as corrupt, and keeps its intact parts. */
  async import({ block, content, rank, hostIds, accepts, deletions, signal }: BlockImport): Promise<void> {
    const { history } = this;
    const name = createBlockName(block);
    history.arriving.add(name);
    try {
      const copy = await this.#store(
        { ...block, name, rank: rank ?? block.rank + COPY_RANK_OFFSET },
        content,
      );
      const hosts = await history.reader.hosts(copy).catch(() => undefined);
      const stored = hosts === undefined ? hostIds : [...hosts.imported.keys(), ...hosts.reported.keys()];
      const deleted = stored.filter((hostId) => !accepts(hostId));
      const tombstones = deleted.length === 0 ? copy.tombstones : [...copy.tombstones, { hostIds: deleted }];
      const isRolledUp =
        copy.isRolledUp && !history.blocksOf(copy.partition).some((own) => overlap(own, copy));
      const blocks = addTombstones([{ ...copy, tombstones, isRolledUp }], deletions?.() ?? []);
      // Each attempt to repair a block from a source with the same fault would add another corrupt copy.
      if (signal.aborted || this.has(copy)) await history.reader.bucket.delete(name);
      else await history.commit(copy.partition, { kind: 'add', blocks });
      signal.throwIfAborted();
    } finally {
      history.arriving.delete(name);
    }
  }

  /** Links all blocks into a new folder, with their catalogues. Another file system gets copies. */
  async linkInto(target: string): Promise<void> {
    const { history } = this;
    const release = history.hold();
    try {
      for (const partition of history.partitions) {
        const blocks = history.blocksOf(partition);
        const catalogue = await LocalCatalogue.open(new FolderBucket(target), partition);
        await mkdir(join(target, String(partition)), { recursive: true });
        for (const { name, corruption } of blocks) {
          const linked = linkOrCopy(join(this.folder, name), join(target, name));
          // The file of a corrupt block may be missing. Its entry keeps the gap.
          await (corruption === undefined ? linked : Promise.allSettled([linked]));
        }
        await catalogue.commit({
          kind: 'add',
          blocks: blocks.map((block) => ({ ...block, minutes: undefined })),
        });
      }
    } finally {
      release();
    }
  }

  #twinsOf({ partition, digest, lifetimeSeconds }: LiveBlock): LiveBlock[] {
    return this.history
      .blocksOf(partition)
      .filter((own) => own.digest === digest && own.lifetimeSeconds === lifetimeSeconds);
  }

  async #store(block: LiveBlock, content: BlockImport['content']): Promise<LiveBlock> {
    try {
      await this.history.reader.bucket.put(block.name, content);
    } catch (error) {
      if (!isCorruption(error)) throw error;
      return { ...createLostBlock(block, error.detail), digest: block.digest };
    }
    const corruption = (await this.run({ kind: 'verify', inputs: [block] })).corrupt.get(0);
    return corruption === undefined ? block : { ...block, corruption };
  }
}

export function overlap(a: LiveBlock, b: LiveBlock): boolean {
  return a.resolution === b.resolution && a.startMs < b.endMs && b.startMs < a.endMs;
}

function linkOrCopy(from: string, to: string): Promise<void> {
  return link(from, to).catch(() => copyFile(from, to));
}
