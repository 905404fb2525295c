/** The folders that a partition's leader writes under one claim. */
import { isDeepStrictEqual } from 'node:util';
import { createBlockName, type LiveBlock } from '@ringwatch/history-blocks';
import { Fault } from '@ringwatch/kernel';
import type { BucketFolder, PartitionState } from '@ringwatch/partition';
import { overlap } from '../block-transfer.ts';
import type { BucketLocation } from './bucket-probes.ts';
import type { Claim } from './claim.ts';
import { liveBlocksOf, toSharedBlock } from './folder-blocks.ts';
import { createFolderId, listFolder } from './folder-objects.ts';
import { FolderWriter } from './folder-writer.ts';
import type { SharedContext } from './shared-context.ts';

/** Each bucket that a partition has used within the retention of rollups needs one. */
const FOLDERS_MAX = 64;

export interface SharedImport {
  /** As its source lists it. */
  readonly block: LiveBlock;
  readonly content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  readonly bucket: string;
}

export class PartitionWriter {
  /** By id. */
  readonly #writers = new Map<string, FolderWriter>();

  constructor(
    readonly context: SharedContext,
    readonly partition: number,
    readonly claim: Claim,
  ) {}

  get state(): PartitionState {
    return this.claim.replica.state;
  }

  writerOf(id: string): FolderWriter {
    const writer = this.#writers.get(id) ?? new FolderWriter(this.context, this.claim, this.partition, id);
    this.#writers.set(id, writer);
    return writer;
  }

  /** Returns the prepared folder that receives the new blocks of a bucket. */
  async open(bucket: string): Promise<FolderWriter> {
    const location = locate(this.context, bucket);
    await this.context.probes.check(location);
    await this.followDocument(location);
    for (const { id } of this.state.catalogue.folders.filter((folder) => isAt(folder, location)))
      if (await this.writerOf(id).prepare()) return this.writerOf(id);
    const id = createFolderId(this.partition, this.context.history.partitions.length);
    const writer = await this.create(id, location, this.context.clusterId);
    await writer.prepare();
    return writer;
  }

  async create(id: string, location: BucketLocation, owner: string): Promise<FolderWriter> {
    if (this.state.catalogue.folders.length >= FOLDERS_MAX) {
      const detail =
        `cannot use the bucket "${location.bucket}": partition ${this.partition} has reached its limit ` +
        `of ${FOLDERS_MAX} folders; run ringwatch store release for a former bucket`;
      throw new Fault('resource_exhausted', detail);
    }
    await this.claim.commit({
      kind: 'create',
      id,
      fields: { ...location, owner, serial: 0, settledIndex: 0 },
    });
    return this.writerOf(id);
  }

  /** Removes a folder from the catalogue. Its objects stay. */
  async forget(id: string): Promise<void> {
    await this.claim.commit({ kind: 'drop', id });
    this.#writers.delete(id);
  }

  /** Records that a folder is now at `location`. */
  async relocate(id: string, location: BucketLocation): Promise<void> {
    await this.claim.commit({ kind: 'change', id, fields: location });
    this.#writers.delete(id);
  }

  /** A changed document applies to the folders that are complete at its location. The others stay. */
  async followDocument(location: BucketLocation): Promise<void> {
    const { probes } = this.context;
    for (const folder of this.state.catalogue.folders) {
      if (folder.bucket !== location.bucket || isAt(folder, location)) continue;
      if (!(await probes.check(location)).some(({ id }) => id === folder.id)) continue;
      const { objects } = await listFolder(probes.open(location), folder.id, this.partition);
      const names = new Set(objects.map(({ name }) => name));
      if (!liveBlocksOf(folder).every(({ name, corruption }) => names.has(name) || corruption !== undefined))
        continue;
      await this.relocate(folder.id, location);
    }
  }

  /** Runs the work that is due in a folder, and removes the folder once it is empty and unused. */
  async maintain({ id, bucket }: BucketFolder): Promise<void> {
    if (this.context.documentOf(bucket) !== undefined)
      await this.followDocument(locate(this.context, bucket));
    const writer = this.writerOf(id);
    if (!(await writer.prepare())) return;
    await writer.compact();
    const { blocks, retired } = writer.folder;
    if (blocks.length + retired.length === 0 && !this.isRouted(writer.folder)) await writer.drop();
  }

  /** Whether the current routes send new blocks to the folder's location. */
  isRouted(folder: BucketFolder): boolean {
    const { bucket, document } = folder;
    return (
      this.state.routes.buckets.includes(bucket) &&
      isDeepStrictEqual(this.context.documentOf(bucket), document)
    );
  }

  /** Stores and lists a block, unless it is listed. @throws {Fault} `data_loss` if it is corrupt. */
  async import({ block, content, bucket }: SharedImport): Promise<void> {
    const writer = await this.open(bucket);
    const listed = this.state.catalogue.folders.flatMap(liveBlocksOf);
    const twins = listed.filter(
      (own) =>
        own.digest === block.digest &&
        own.lifetimeSeconds === block.lifetimeSeconds &&
        isDeepStrictEqual(own.tombstones, block.tombstones),
    );
    const { corrupt: lost } = await writer.run({ kind: 'verify', inputs: twins });
    if (lost.size < twins.length) return;
    const isRolledUp = block.isRolledUp && !listed.some((own) => overlap(own, block));
    const copy = {
      ...block,
      name: `${writer.id}/${createBlockName(block)}`,
      rank: writer.nextRank(),
      isRolledUp,
    };
    await writer.auditOnFailure(writer.reader.bucket.put(copy.name, content));
    const corruption = (await writer.run({ kind: 'verify', inputs: [copy] })).corrupt.get(0);
    if (corruption !== undefined) throw new Fault('data_loss', corruption);
    const retired = twins.map(({ name }) => name).filter((name) => name.startsWith(`${writer.id}/`));
    await writer.change({ listed: [toSharedBlock(copy)], retired });
  }
}

/** @throws {Fault} if the configuration has no such bucket. */
export function locate({ documentOf }: SharedContext, bucket: string): BucketLocation {
  const document = documentOf(bucket);
  if (document !== undefined) return { bucket, document };
  throw new Fault(
    'not_found',
    `the bucket "${bucket}" is not configured: add the document buckets/${bucket}`,
  );
}

function isAt(folder: BucketFolder, { bucket, document }: BucketLocation): boolean {
  return folder.bucket === bucket && isDeepStrictEqual(folder.document, document);
}
