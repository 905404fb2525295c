/** Makes a process's data folder private and verifies that it is writable, before any store opens it. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { makePrivateFolder } from '@ringwatch/kernel/system';

const CAUSES: Readonly<Record<string, string>> = {
  EACCES: 'permission denied',
  EPERM: 'operation not permitted',
  EROFS: 'it is on a read-only file system',
  ENOSPC: 'the disk is full',
  ENOENT: 'it cannot be created at that path',
  ENOTDIR: 'a part of the path is a file',
  EEXIST: 'it is a file',
};

/** By app: the entries that may exist with open permissions. The umask makes every new entry private. */
const ENTRIES: Readonly<Record<string, readonly string[]>> = {
  agent: ['buffer', 'discovery', 'lock', 'node-exporters.json', 'sample-buffer'],
  broker: [
    'block-uploads',
    'clock.json',
    'cluster.json',
    'config',
    'discovery',
    'lock',
    'log',
    'migration',
    'raft',
    'retention.json',
    'rollup-retention.json',
    'snapshot',
    'snapshots',
    'store',
    'store-move.json',
    'store.json',
  ],
  'config-sync': ['carry-over.json', 'discovery', 'kv', 'kv.lock', 'snapshot', 'source.json'],
  'visualization-gateway': ['config.json', 'discovery', 'session-keys.json', 'sign-outs.json'],
};

/**
 * Creates `folder` and its parents, makes the app's data private, and writes and deletes a probe file.
 * @throws {Fault} `failed_precondition`, reason `data_folder_unusable`.
 */
export function prepareDataFolder(folder: string, app = ''): void {
  try {
    makePrivateFolder(folder, ENTRIES[app]);
    const probe = join(folder, `.probe-${process.pid}`);
    writeFileSync(probe, '');
    rmSync(probe);
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    const detail = `the data folder ${folder} cannot be used: ${CAUSES[code] ?? message}`;
    throw new Fault('failed_precondition', detail, { reason: 'data_folder_unusable', cause: error });
  }
}
