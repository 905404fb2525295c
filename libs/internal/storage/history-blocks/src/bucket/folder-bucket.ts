/** A bucket in a local folder. It keeps no file open, so a deletion frees its space at once. */
import { closeSync, openSync, readSync } from 'node:fs';
import { mkdir, open, readdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { corruptBlock, type ByteRange } from '../format/part.ts';
import type { Bucket, StoredObject } from './bucket.ts';

/** A crash may leave such a file. It is listed, so that it can be collected. */
export const PARTIAL_SUFFIX = '.partial';
export const FOLDER_GAP_BYTES = 8 * 1024;

export class FolderBucket implements Bucket {
  readonly gapBytes = FOLDER_GAP_BYTES;

  constructor(private readonly folder: string) {}

  async put(name: string, content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void> {
    const path = join(this.folder, name);
    const partial = path + PARTIAL_SUFFIX;
    try {
      const created = await mkdir(dirname(path), { recursive: true, mode: 0o700 });
      await writeFile(partial, content, { flush: true, mode: 0o600 });
      await rename(partial, path);
      await syncFolder(dirname(path));
      if (created !== undefined)
        for (const parent of [this.folder, dirname(this.folder)]) await syncFolder(parent);
    } catch (error) {
      await rm(partial, { force: true }).catch(() => undefined);
      throw toBucketFault(error, `cannot write ${path}`);
    }
  }

  /** It blocks, as a read of lmdb does: a cached page costs far less than a task of the thread pool. */
  async read(name: string, ranges: readonly ByteRange[]): Promise<Uint8Array[]> {
    let file: number | undefined;
    try {
      file = openSync(`${this.folder}/${name}`, 'r');
      return ranges.map(({ offset, size }) => {
        const bytes = Buffer.allocUnsafe(size);
        if (readSync(file as number, bytes, 0, size, offset) < size)
          throw corruptBlock(name, 'its file is truncated');
        return bytes;
      });
    } catch (error) {
      if (codeOf(error) === 'ENOENT') throw corruptBlock(name, 'its file is missing');
      if (codeOf(error) === 'EIO') throw corruptBlock(name, 'the disk cannot read it');
      throw toBucketFault(error, `cannot read ${name} in ${this.folder}`);
    } finally {
      if (file !== undefined) closeSync(file);
    }
  }

  async list(folder: string): Promise<StoredObject[]> {
    const path = join(this.folder, folder);
    const unlessMissing = (error: unknown): undefined => {
      if (codeOf(error) !== 'ENOENT') throw toBucketFault(error, `cannot list ${path}`);
    };
    const objects: StoredObject[] = [];
    for (const file of (await readdir(path).catch(unlessMissing))?.sort() ?? []) {
      const stats = await stat(join(path, file)).catch(unlessMissing);
      if (stats?.isFile() === true) objects.push({ name: `${folder}/${file}`, bytes: stats.size });
    }
    return objects;
  }

  async delete(name: string): Promise<void> {
    await rm(join(this.folder, name), { force: true }).catch((error: unknown) => {
      throw toBucketFault(error, `cannot delete ${name} in ${this.folder}`);
    });
  }
}

/** Windows cannot open a folder. */
async function syncFolder(path: string): Promise<void> {
  if (process.platform === 'win32') return;
  const folder = await open(path, 'r');
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}

function codeOf(error: unknown): string | undefined {
  return (error as NodeJS.ErrnoException).code;
}

/** An error of the content's producer passes through. */
function toBucketFault(cause: unknown, operation: string): unknown {
  if ((cause as NodeJS.ErrnoException).syscall === undefined) return cause;
  if (codeOf(cause) === 'ENOSPC' || codeOf(cause) === 'EDQUOT')
    return new Fault('resource_exhausted', `${operation}: the disk is full; free some space`, {
      reason: 'disk_full',
      cause,
    });
  return new Fault('unavailable', `${operation}: ${(cause as Error).message}`, { cause });
}
