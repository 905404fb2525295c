/** The `snapshot.json` of a cluster snapshot. docs/internals/formats/cluster-snapshot.md has the format. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { Fault, toFault } from '@ringwatch/kernel';
import { MOUNT_ENTRY } from '@ringwatch/kernel/system';
import type { ClusterFile } from '../membership/cluster-file.ts';

export interface SnapshotFile {
  readonly path: string;
  readonly bytes: number;
  readonly sha256: string;
}

/** The log and the store of one broker, and the partitions that a restore reads from them. */
export interface SnapshotPart {
  /** Relative to the snapshot; `.` for the broker that saved it. */
  readonly folder: string;
  readonly partitions: readonly number[];
}

export interface Manifest {
  /** Version 1 has the files of one broker that holds every partition. Version 2 has `parts`. */
  readonly version: 1 | 2;
  readonly takenAtMs: number;
  /** The identity of the broker that saved the snapshot. */
  readonly broker: ClusterFile;
  /** The last log index of each partition. The store may be ahead of it. */
  readonly lastIndexes: readonly number[];
  /** A store had a gap up to this time, in Unix seconds. */
  readonly lostUntil?: number;
  /** The part `.` comes first. */
  readonly parts?: readonly SnapshotPart[];
  readonly files: readonly SnapshotFile[];
}

export const MANIFEST = 'snapshot.json';
const PEER_FOLDER = /^peers\/\d+$/;

/**
 * Reads a snapshot's manifest and verifies the checksums of its files.
 * @throws {Fault} `data_loss` if the snapshot is corrupt, `failed_precondition` if its version is unknown.
 */
export async function verifySnapshot(folder: string): Promise<Manifest> {
  let manifest: Manifest;
  try {
    manifest = (JSON.parse(await readFile(join(folder, MANIFEST), 'utf8')) ?? {}) as Manifest;
  } catch (error) {
    throw corruptSnapshot(folder, `its ${MANIFEST} cannot be read: ${toFault(error).detail}`);
  }
  if (![1, 2].includes(manifest.version)) {
    const detail = `the snapshot in ${folder} has version ${String(manifest.version)}; expected 1 or 2`;
    throw new Fault('failed_precondition', detail, { reason: 'snapshot_version' });
  }
  if (![manifest.files, manifest.lastIndexes].every(Array.isArray))
    throw corruptSnapshot(folder, `its ${MANIFEST} is incomplete`);
  if (manifest.version === 2) checkParts(folder, manifest);
  const found = new Map((await listFiles(folder)).map((file) => [file.path, file.sha256]));
  for (const { path, sha256 } of manifest.files)
    if (found.get(path) !== sha256) throw corruptSnapshot(folder, `${path} is missing or fails its checksum`);
  return manifest;
}

function checkParts(folder: string, { parts = [], lastIndexes }: Manifest): void {
  if (!parts.every((part, i) => (i === 0 ? part.folder === '.' : PEER_FOLDER.test(part.folder))))
    throw corruptSnapshot(folder, `its ${MANIFEST} names an invalid folder`);
  for (const partition of lastIndexes.keys()) {
    const count = parts.filter(({ partitions }) => partitions.includes(partition)).length;
    if (count !== 1) throw corruptSnapshot(folder, `partition ${partition} is in ${count} parts; expected 1`);
  }
}

/** Lists the files below `folder` with their checksums, except the manifest. */
export async function listFiles(folder: string): Promise<readonly SnapshotFile[]> {
  const files: SnapshotFile[] = [];
  const entries = await readdir(folder, { withFileTypes: true });
  // Only root can read that folder at the root of a disk.
  const folders = entries.filter((entry) => entry.isDirectory() && entry.name !== MOUNT_ENTRY);
  const below = folders.map(({ name }) =>
    readdir(join(folder, name), { recursive: true, withFileTypes: true }),
  );
  for (const entry of [entries, ...(await Promise.all(below))].flat()) {
    const file = join(entry.parentPath, entry.name);
    const path = relative(folder, file);
    if (!entry.isFile() || path === MANIFEST) continue;
    const hash = createHash('sha256');
    await pipeline(createReadStream(file), hash);
    files.push({ path, bytes: (await stat(file)).size, sha256: hash.digest('hex') });
  }
  return files;
}

export function corruptSnapshot(folder: string, detail: string): Fault {
  return new Fault('data_loss', `the snapshot in ${folder} is corrupt: ${detail}`, {
    reason: 'snapshot_damaged',
  });
}
