/** Creates a process's data folder and verifies that it is writable, before any store opens it. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { makeFolder } from '@ringwatch/kernel/system';

const CAUSES: Readonly<Record<string, string>> = {
  EACCES: 'permission denied',
  EPERM: 'operation not permitted',
  EROFS: 'it is on a read-only file system',
  ENOSPC: 'the disk is full',
  ENOENT: 'it cannot be created at that path',
  ENOTDIR: 'a part of the path is a file',
  EEXIST: 'it is a file',
};

/**
 * Creates `folder` and its parents, and writes and deletes a probe file.
 * @throws {Fault} `failed_precondition`, reason `data_folder_unusable`.
 */
export function prepareDataFolder(folder: string): void {
  try {
    makeFolder(folder);
    const probe = join(folder, `.probe-${process.pid}`);
    writeFileSync(probe, '');
    rmSync(probe);
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    const detail = `the data folder ${folder} cannot be used: ${CAUSES[code] ?? message}`;
    throw new Fault('failed_precondition', detail, { reason: 'data_folder_unusable', cause: error });
  }
}
