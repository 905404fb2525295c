/**
 * The catalogue of a bucket that only this process writes. It is an object beside the blocks.
 *
 * If that object is lost, the catalogue is rebuilt from the blocks. They do not have their tombstones, so a
 * second object keeps a copy of those.
 */
import { Fault, Semaphore } from '@ringwatch/kernel';
import type { Bucket, StoredObject } from '../bucket/bucket.ts';
import { createBlockName, parseBlockName, type BlockPlan } from '../format/block-index.ts';
import { decodeDocument, decoding, encodeDocument, isCorruption } from '../format/part.ts';
import { BlockReader } from '../read/block-reader.ts';
import {
  applyChange,
  toLiveBlock,
  type Catalogue,
  type CatalogueChange,
  type LiveBlock,
} from './catalogue.ts';

const CATALOGUE = 'catalogue';
const TOMBSTONES = 'tombstones';
const VERSION = 1;

interface CatalogueDocument {
  readonly version: number;
  readonly blocks: readonly LiveBlock[];
}

export class LocalCatalogue implements Catalogue {
  readonly #turn = new Semaphore(1);
  /** False if the next start might list other blocks. */
  #isStored: boolean;

  /** @param state `absent` if the bucket has nothing of the partition. */
  private constructor(
    private readonly bucket: Bucket,
    private readonly partition: number,
    public blocks: readonly LiveBlock[],
    readonly state: 'intact' | 'rebuilt' | 'absent',
  ) {
    this.#isStored = state !== 'rebuilt';
  }

  static async open(bucket: Bucket, partition: number): Promise<LocalCatalogue> {
    const objects = await bucket.list(String(partition));
    const read = (file: string): Promise<readonly LiveBlock[] | undefined> =>
      readCatalogue(
        bucket,
        objects.find(({ name }) => name === `${partition}/${file}`),
      );
    const listed = await read(CATALOGUE);
    if (listed !== undefined) return new LocalCatalogue(bucket, partition, listed, 'intact');
    const blocks = await rebuildCatalogue(bucket, objects, (await read(TOMBSTONES)) ?? []);
    return new LocalCatalogue(bucket, partition, blocks, blocks.length === 0 ? 'absent' : 'rebuilt');
  }

  /** After a failure, the stored catalogue may have the change until the next commit. */
  commit(change: CatalogueChange): Promise<void> {
    return this.#turn.run(async () => {
      const blocks = applyChange(this.blocks, change);
      const isUnchanged =
        blocks.length === this.blocks.length && blocks.every((block, i) => block === this.blocks[i]);
      if (isUnchanged && this.#isStored) return;
      this.#isStored = false;
      // The copy also keeps the tombstones of the blocks that this change retires, because their objects
      // remain.
      const deleting = [...this.blocks, ...blocks].filter(({ tombstones }) => tombstones.length > 0);
      if (deleting.length > 0) await this.#write(TOMBSTONES, deleting);
      await this.#write(CATALOGUE, blocks);
      this.blocks = blocks;
      this.#isStored = true;
    });
  }

  #write(file: string, blocks: readonly LiveBlock[]): Promise<void> {
    return this.bucket.put(`${this.partition}/${file}`, [encodeCatalogue(blocks)]);
  }
}

export function encodeCatalogue(blocks: readonly LiveBlock[]): Uint8Array {
  return encodeDocument({ version: VERSION, blocks } satisfies CatalogueDocument);
}

/** @returns undefined if the object is missing or corrupt. */
export async function readCatalogue(
  bucket: Bucket,
  object: StoredObject | undefined,
): Promise<readonly LiveBlock[] | undefined> {
  if (object === undefined) return undefined;
  try {
    const [part] = await bucket.read(object.name, [{ offset: 0, size: object.bytes }]);
    const { version, blocks } = decoding(object.name, () =>
      decodeDocument(part as Uint8Array),
    ) as CatalogueDocument;
    if (version === VERSION) return blocks;
    throw new Fault('unimplemented', `cannot read ${object.name} of version ${version}: upgrade this broker`);
  } catch (error) {
    if (isCorruption(error)) return undefined;
    throw error;
  }
}

/** @param known the blocks whose tombstones and retention are known; the last entry of a name counts. */
export async function rebuildCatalogue(
  bucket: Bucket,
  objects: readonly StoredObject[],
  known: readonly LiveBlock[],
): Promise<LiveBlock[]> {
  const reader = new BlockReader(bucket, 1);
  const listed = new Map(
    known.map(({ name, tombstones, lifetimeSeconds }) => [name, { tombstones, lifetimeSeconds }]),
  );
  const blocks: LiveBlock[] = [];
  const replaced = new Set<string>();
  for (const object of objects) {
    const plan = parseBlockName(object.name);
    if (plan === undefined) continue;
    try {
      const { replaces, ...info } = await reader.describe(object);
      for (const name of replaces) replaced.add(name);
      blocks.push({ ...toLiveBlock(info), ...listed.get(info.name) });
    } catch (error) {
      if (!isCorruption(error)) throw error;
      blocks.push(createLostBlock(plan, error.detail, object));
    }
  }
  return blocks.filter(({ name }) => !replaced.has(name));
}

/** An entry that no read can open, so that its range is a gap until it is repaired or expires. */
export function createLostBlock(
  plan: Omit<BlockPlan, 'rank'>,
  corruption: string,
  object?: StoredObject,
): LiveBlock {
  const ranked = { ...plan, rank: 0 };
  const { name = createBlockName(ranked), bytes = 0 } = object ?? {};
  return {
    ...toLiveBlock({ ...ranked, name, bytes, contentsBytes: 0, series: 0, rowsMax: 0, digest: name }),
    corruption,
  };
}
