/**
 * The folder of a plain backup, described in docs/internals/formats/backup.md. `backup.json` lists every file
 * with its checksum. It is written last, so an interrupted backup has none.
 */
import { createReadStream } from 'node:fs';
import { mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { makePrivateFolder, MOUNT_ENTRY } from '@ringwatch/kernel/system';
import { EXIT, Failure, type Retention } from '@ringwatch/operator-client';
import { verifyFile, type BackupFile, type PartFile, type PartStore } from './part-files.ts';

/** The content of `backup.json`. Version 1 has only reports, 3 adds samples, and 4 their rollups. */
export interface Backup {
  readonly version: number;
  /**
   * The start time of the backup, ISO 8601. The backup has all data from before then, and some later data.
   */
  readonly time: string;
  /** Glob of the host ids that it covers. */
  readonly hosts: string;
  readonly reports: number;
  readonly samples?: number;
  /** One sentence for each gap. */
  readonly lacks: readonly string[];
  /** The files of reports. */
  readonly files: readonly (BackupFile & { readonly reports: number })[];
  /** The report retention of the system that was backed up. */
  readonly retention?: Retention | undefined;
  readonly parts?: Readonly<Record<'hosts' | 'rollups' | 'configuration', readonly PartFile[]>> & {
    readonly samples?: readonly PartFile[];
    readonly sampleRollups?: readonly PartFile[];
    readonly metadata?: readonly PartFile[];
    readonly silences?: readonly PartFile[];
    readonly pasts?: readonly PartFile[];
    readonly retirements?: readonly PartFile[];
    /** The server's files, encrypted for {@link Backup.recipient}. */
    readonly secrets?: readonly PartFile[];
    /** The same without encryption, as release 0.5.0 has written them. */
    readonly server?: readonly PartFile[];
  };
  /** The public half of the recovery key. */
  readonly recipient?: string | undefined;
}

/**
 * A reader skips an unknown part silently, so a backup has the version of its newest part. Silences, pasts,
 * retirements and the server's files do not count, because the data can be restored without them.
 */
export const BACKUP_VERSIONS = { withoutSamples: 2, withSamples: 3, withSampleRollups: 4 };
const VERSION_MAX = BACKUP_VERSIONS.withSampleRollups;
const INDEX = 'backup.json';
const FILE_OPTIONS = { flush: true, mode: 0o600 };

/** @throws {Failure} when `folder` is not empty. */
export async function createBackupFolder(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  if ((await readdir(folder)).some((name) => name !== MOUNT_ENTRY))
    throw new Failure(`${folder} is not empty: a backup needs a folder of its own`, EXIT.usage);
  makePrivateFolder(folder);
}

export function partsIn(folder: string): PartStore {
  const pathOf = (name: string): string => join(folder, basename(name));
  return {
    pathOf,
    write: (name, content) => writeFile(pathOf(name), content, FILE_OPTIONS),
    read: ({ name }) => createReadStream(pathOf(name)),
  };
}

export function filesOf({
  files,
  parts = {},
}: {
  files: Backup['files'];
  parts?: Partial<Backup['parts']>;
}): BackupFile[] {
  return [...files, ...Object.values(parts).flat()];
}

/** Completes the backup. */
export async function writeIndex(folder: string, backup: Backup): Promise<void> {
  const index = join(folder, INDEX);
  await writeFile(`${index}.part`, `${JSON.stringify(backup, undefined, 2)}\n`, FILE_OPTIONS);
  await rename(`${index}.part`, index);
}

/**
 * Reads the index of a backup and verifies the checksums of all its files.
 * @throws {Failure} for a backup that was interrupted, was altered, or has a later version.
 */
export async function openBackup(folder: string): Promise<Backup> {
  const backup = await readIndex(folder);
  for (const file of filesOf(backup)) await verifyFile(partsIn(folder), file);
  return backup;
}

async function readIndex(folder: string): Promise<Backup> {
  const path = join(folder, INDEX);
  const text = await readFile(path, 'utf8').catch(({ code, message }: NodeJS.ErrnoException) => {
    if (code !== 'ENOENT') throw new Failure(`${path} cannot be read: ${message}`);
    throw new Failure(`${folder} has no ${INDEX}: it is not a backup, or the backup was interrupted`);
  });
  let backup: Partial<Backup> | null;
  try {
    backup = JSON.parse(text) as typeof backup;
  } catch (error) {
    throw new Failure(`${path} is not JSON: ${(error as Error).message}`);
  }
  const { version, files, lacks, parts = {} } = backup ?? {};
  if (typeof version === 'number' && version > VERSION_MAX)
    throw new Failure(`${path} has version ${version}, limit ${VERSION_MAX}; upgrade ringwatch`);
  if (typeof version !== 'number' || ![files, lacks, ...Object.values(parts)].every(Array.isArray))
    throw new Failure(`${path} is not the index of a backup: it needs "version", "files" and "lacks"`);
  return backup as Backup;
}
