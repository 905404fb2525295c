/** The objects of a shared bucket other than blocks (docs/internals/formats/bucket.md). */
import { randomBytes } from 'node:crypto';
import type { Bucket, StoredObject } from '@ringwatch/history-blocks';

const MARKERS = 'folders';

export interface FolderName {
  readonly id: string;
  readonly partition: number;
  readonly partitionCount: number;
}

export interface FolderListing {
  /** The copies of the catalogue, newest first. */
  readonly copies: readonly (StoredObject & { readonly serial: number })[];
  /** Blocks, and the remains of failed uploads. */
  readonly objects: readonly StoredObject[];
}

export function createFolderId(partition: number, partitionCount: number): string {
  return `p${partition}-of-${partitionCount}-${randomBytes(8).toString('hex')}`;
}

export function markerName(id: string): string {
  return `${MARKERS}/${id}`;
}

export function copyName(id: string, partition: number, serial: number): string {
  return `${id}/${partition}/catalogue-${serial}`;
}

/** Returns the folders of all clusters that have written the bucket. */
export async function listFolders(bucket: Bucket): Promise<FolderName[]> {
  return (await bucket.list(MARKERS)).flatMap(({ name }) => {
    const [, id, partition, count] = /\/(p(\d+)-of-(\d+)-[\da-f]+)$/.exec(name) ?? [];
    return id === undefined ? [] : { id, partition: Number(partition), partitionCount: Number(count) };
  });
}

export async function listFolder(bucket: Bucket, id: string, partition: number): Promise<FolderListing> {
  const copies: FolderListing['copies'][number][] = [];
  const objects: StoredObject[] = [];
  for (const object of await bucket.list(`${id}/${partition}`)) {
    const serial = /\/catalogue-(\d+)$/.exec(object.name)?.[1];
    if (serial === undefined) objects.push(object);
    else copies.push({ ...object, serial: Number(serial) });
  }
  return { copies: copies.sort((a, b) => b.serial - a.serial), objects };
}
