/** Opens the catalogues of an embedded store, and checks them against the store's notes. */
import {
  createLostBlock,
  LocalCatalogue,
  type Bucket,
  type Catalogue,
  type LiveBlock,
  type Resolution,
} from '@ringwatch/history-blocks';
import { Fault } from '@ringwatch/kernel';
import type { EmbeddedDatabase } from '@ringwatch/metrics-store';

const PARTITIONS_NOTE = 'block partitions';
/** Followed by a partition: the {@link Extent} of its blocks of each resolution, as JSON. */
const EXTENT_NOTE = 'sealed/';

type Extent = Parameters<typeof createLostBlock>[0];

function expectsBlocks(database: EmbeddedDatabase): boolean {
  return database.noteKeys(EXTENT_NOTE).length > 0;
}

/** @throws {Fault} `failed_precondition` if the blocks belong to another number of partitions. */
export async function openCatalogues(
  database: EmbeddedDatabase,
  bucket: Bucket,
  partitionCount: number,
): Promise<Catalogue[]> {
  const stored = Number(database.recall(PARTITIONS_NOTE) || partitionCount);
  if (stored !== partitionCount && expectsBlocks(database)) {
    const detail =
      `cannot open ${database.folder} with ${partitionCount} partitions: ` +
      `its history blocks have ${stored}`;
    const remedy = `bootstrap the cluster with --partitions (RINGWATCH_PARTITIONS) set to ${stored}`;
    throw new Fault('failed_precondition', `${detail}; ${remedy}`);
  }
  const open = async (partition: number): Promise<Catalogue> => {
    const catalogue = await LocalCatalogue.open(bucket, partition);
    const note = database.recall(EXTENT_NOTE + partition);
    if (catalogue.state === 'rebuilt')
      database.logger.warn({ partition }, 'rebuilt the catalogue of history blocks');
    if (catalogue.state === 'absent' && note !== '') {
      const problem = `the history blocks of partition ${partition} are missing from ${database.folder}`;
      const blocks = (JSON.parse(note) as Extent[]).map((extent) => createLostBlock(extent, problem));
      await catalogue.commit({ kind: 'add', blocks });
    }
    return {
      get blocks() {
        return catalogue.blocks;
      },
      async commit(change) {
        const before = catalogue.blocks;
        await catalogue.commit(change);
        if (catalogue.blocks === before) return;
        database.notes.set(PARTITIONS_NOTE, String(partitionCount));
        database.notes.set(EXTENT_NOTE + partition, formatExtents(catalogue.blocks));
      },
    };
  };
  return Promise.all(Array.from({ length: partitionCount }, (_, partition) => open(partition)));
}

function formatExtents(blocks: readonly LiveBlock[]): string {
  const extents = new Map<Resolution, Extent>();
  for (const block of blocks) {
    const { partition, resolution, startMs, endMs, lifetimeSeconds } = extents.get(block.resolution) ?? block;
    extents.set(resolution, {
      partition,
      resolution,
      startMs: Math.min(startMs, block.startMs),
      endMs: Math.max(endMs, block.endMs),
      lifetimeSeconds: Math.max(lifetimeSeconds, block.lifetimeSeconds),
    });
  }
  return blocks.length === 0 ? '' : JSON.stringify([...extents.values()]);
}
