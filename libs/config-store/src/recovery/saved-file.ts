/** Reads the saved documents of stopped processes from their data folders. */
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { ALL_FAMILIES, FAMILIES } from '../families.ts';
import { readSnapshot } from '../snapshot-file.ts';
import { toSavedSource, type SavedSource } from './saved-source.ts';

/** The snapshots of config-sync, a gateway and a broker, relative to their data folders. */
const SNAPSHOT_NAMES = ['snapshot', 'config.json', join('config', 'config.json')];

/**
 * Lists the snapshots at `path`: a snapshot, the data folder of a process, or a folder of such folders.
 * @throws {Fault} `not_found`, reason `snapshot_missing`.
 */
export async function findSnapshots(path: string): Promise<readonly string[]> {
  if (await isFile(path)) return [path];
  const subfolders = await readdir(path).catch(() => []);
  const folders = [path, ...subfolders.map((name) => join(path, name))];
  const candidates = new Set(folders.flatMap((folder) => SNAPSHOT_NAMES.map((name) => join(folder, name))));
  const found: string[] = [];
  for (const candidate of candidates) if (await isFile(candidate)) found.push(candidate);
  if (found.length > 0) return found;
  const detail = `${path} has no saved configuration; name the data folder of a process`;
  throw new Fault('not_found', detail, { reason: 'snapshot_missing' });
}

/** @throws {Fault} if the snapshot is unreadable. */
export async function readSavedFile(path: string, nowMs: number): Promise<SavedSource> {
  const { documents = [], confirmedAtMs = -Infinity } = (await readSnapshot(path)) ?? {};
  // Only config-sync follows the query families and the dashboards.
  const families = ALL_FAMILIES.filter(
    (family) => FAMILIES.includes(family) || documents.some((document) => document.family === family),
  );
  return toSavedSource(documents, families, Math.max(0, nowMs - confirmedAtMs));
}

function isFile(path: string): Promise<boolean> {
  return stat(path).then(
    (status) => status.isFile(),
    () => false,
  );
}
