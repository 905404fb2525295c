/** The objects of the incremental backups at one destination. A backup exists once it has a manifest. */
import { randomBytes } from 'node:crypto';
import {
  bodyBytesOf,
  isCorruption,
  readWholeBlock,
  type Bucket,
  type ByteRange,
  type LiveBlock,
  type StoredObject,
} from '@ringwatch/history-blocks';
import { Fault, type Clock } from '@ringwatch/kernel';
import { EXIT, Failure } from '@ringwatch/operator-client';
import { filesOf } from '../backup/backup-folder.ts';
import type { PartStore } from '../backup/part-files.ts';
import {
  corruptManifest,
  decodeManifest,
  encodeManifest,
  MANIFEST_BYTES_MAX,
  type BackupBlock,
  type Manifest,
} from './manifest.ts';

const READ_BYTES = 8 * 1024 * 1024;
const ID = String.raw`\d{8}T\d{9}Z-[\da-f]{8}`;
const MANIFEST_NAME = new RegExp(String.raw`^manifests/(${ID})\.json\.gz$`);
/** Pruning deletes no other name, because a destination may have foreign files. */
const DATA_NAME = new RegExp(String.raw`^(blocks/\d+_\d+_[\da-f]{64}\.block|parts/${ID}_)`);

/** The manifest of a backup. */
export interface StoredBackup extends StoredObject {
  readonly id: string;
}

/** The sizes of objects, by name. */
export type Inventory = Map<string, number>;

export class Repository {
  /** @param name the folder or the URL, for messages. */
  constructor(
    readonly bucket: Bucket,
    readonly name: string,
    readonly clock: Clock,
  ) {}

  /** The id sorts after `previous`, so that a wrong clock cannot make a new backup look old. */
  createId(previous?: string): string {
    const earliestMs = previous === undefined ? 0 : parseIdMs(previous) + 1;
    const time = new Date(Math.max(this.clock.nowMs(), earliestMs)).toISOString();
    return `${time.replaceAll(/[-:.]/g, '')}-${randomBytes(4).toString('hex')}`;
  }

  /** Oldest first. */
  async listBackups(): Promise<StoredBackup[]> {
    return (await this.bucket.list('manifests')).flatMap((object) => {
      const id = MANIFEST_NAME.exec(object.name)?.[1];
      return id === undefined ? [] : [{ ...object, id }];
    });
  }

  /** Returns the backup `id`, or else all backups. @throws {Failure} if there is none. */
  async findBackups(id?: string): Promise<StoredBackup[]> {
    const found = (await this.listBackups()).filter((backup) => backup.id === (id ?? backup.id));
    if (found.length > 0) return found;
    if (id === undefined)
      throw new Failure(`${this.name} has no finished incremental backup; check the destination`);
    throw new Failure(`${this.name} has no backup "${id}"; see ringwatch store backups list`, EXIT.usage);
  }

  /** Lists the blocks and the files of parts, including unfinished files. */
  async listData(): Promise<Inventory> {
    const objects = [...(await this.bucket.list('blocks')), ...(await this.bucket.list('parts'))];
    return new Map(
      objects.filter(({ name }) => DATA_NAME.test(name)).map(({ name, bytes }) => [name, bytes]),
    );
  }

  async readManifest({ name, bytes }: StoredBackup): Promise<Manifest> {
    const path = `${this.name}/${name}`;
    if (bytes > MANIFEST_BYTES_MAX)
      throw corruptManifest(path, `it has ${bytes} bytes (limit ${MANIFEST_BYTES_MAX})`);
    return decodeManifest(await this.readRange(name, { offset: 0, size: bytes }), path);
  }

  /** Completes a backup. @throws {Failure} if it could not be restored. */
  async writeManifest(id: string, manifest: Manifest, lease: { check(): void }): Promise<void> {
    const name = `manifests/${id}.json.gz`;
    const content = encodeManifest(manifest);
    const inventory = await this.listData();
    const missing = findMissing(id, decodeManifest(content, name), inventory);
    if (missing !== undefined)
      throw new Failure(`${this.name}/${missing} was deleted during the backup; back up again`);
    lease.check();
    await this.bucket.put(name, [content]);
  }

  partsOf(id: string): PartStore {
    return {
      pathOf: (name) => `${this.name}/${partNameOf(id, name)}`,
      write: (name, content) => this.bucket.put(partNameOf(id, name), content),
      read: ({ name, bytes }) => this.#readObject(partNameOf(id, name), bytes),
    };
  }

  /** Returns the entry of a block's object. @throws {Fault} `data_loss` if the object is missing. */
  locate(block: BackupBlock, inventory: Inventory): LiveBlock {
    const name = blockNameOf(block);
    const bytes = inventory.get(name);
    if (bytes === undefined) throw new Fault('data_loss', `${this.name}/${name} is missing`);
    return {
      ...block,
      name,
      bytes,
      contentsBytes: bodyBytesOf({ bytes, contentsBytes: 0 }) - block.bodyBytes,
    };
  }

  /** @throws {Fault} `data_loss` if the block is corrupt. */
  readBlock(block: LiveBlock): AsyncIterable<Uint8Array> {
    return readWholeBlock(block, READ_BYTES, (range) => this.readRange(block.name, range));
  }

  async readRange(name: string, range: ByteRange): Promise<Uint8Array> {
    const [bytes] = await this.bucket.read(name, [range]);
    return bytes as Uint8Array;
  }

  async *#readObject(name: string, bytes: number): AsyncGenerator<Uint8Array> {
    for (let offset = 0; offset < bytes; offset += READ_BYTES)
      yield this.readRange(name, { offset, size: Math.min(READ_BYTES, bytes - offset) }).catch(
        rejectLostPart,
      );
  }
}

/** The digest is in hex, because a file system may ignore case. */
export function blockNameOf({ partition, lifetimeSeconds, digest }: Omit<BackupBlock, 'bodyBytes'>): string {
  return `blocks/${partition}_${lifetimeSeconds}_${Buffer.from(digest, 'base64url').toString('hex')}.block`;
}

/** Returns the names of all objects that a backup needs beside its manifest. */
export function objectsOf(id: string, { blocks, index }: Manifest): string[] {
  return [...blocks.map(blockNameOf), ...filesOf(index).map(({ name }) => partNameOf(id, name))];
}

/** Returns the name of an object of the backup that is missing or truncated, if there is one. */
export function findMissing(
  id: string,
  { blocks, index }: Manifest,
  inventory: Inventory,
): string | undefined {
  const file = filesOf(index).find(({ name, bytes }) => inventory.get(partNameOf(id, name)) !== bytes);
  if (file !== undefined) return partNameOf(id, file.name);
  const block = blocks.find((one) => (inventory.get(blockNameOf(one)) ?? 0) <= one.bodyBytes);
  return block && blockNameOf(block);
}

/** A bucket calls every object a history block. */
function rejectLostPart(error: unknown): never {
  throw isCorruption(error) ? new Failure('it is missing or truncated; use another backup') : error;
}

/** Returns 0 for an impossible date. */
function parseIdMs(id: string): number {
  return Date.parse(id.replace(/^(....)(..)(..T..)(..)(..)(...Z).*/, '$1-$2-$3:$4:$5.$6')) || 0;
}

function partNameOf(id: string, file: string): string {
  return `parts/${id}_${file}`;
}
