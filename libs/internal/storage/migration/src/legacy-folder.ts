/**
 * The files of a legacy folder, and the state of its migration on disk.
 *
 * The marker file says `importing` from before the store is converted until the cluster has committed every
 * report, and `imported` while the old files are deleted. A restart repeats the step that the marker names.
 */
import { existsSync } from 'node:fs';
import { open, readFile, rm, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { Fault, toFault } from '@ringwatch/kernel';
import { replaceFile } from '@ringwatch/kernel/system';
import type { Report } from '@ringwatch/metrics';
import { checkLmdbFile } from '@ringwatch/metrics-store';
import { readSnapshot } from './legacy-snapshot.ts';
import { LogReplay, type ReplayedHost } from './log-replay.ts';
import { segmentPaths } from './segment-log.ts';

const MARKER = 'migration';
const IMPORTING = 'importing\n';
const IMPORTED = 'imported\n';
const SNAPSHOT = join('snapshot', 'snapshot');

export class LegacyFolder {
  constructor(
    readonly dataDir: string,
    /** The host table at the end of the log. */
    readonly hosts: ReadonlyMap<string, ReplayedHost>,
    /** True when only the old files remain to be deleted. */
    readonly isImported: boolean,
  ) {}

  /** Records that the migration has begun. Call it under the folder's lock, before the store opens. */
  async begin(): Promise<void> {
    if (!this.isImported) await replaceFile(join(this.dataDir, MARKER), IMPORTING);
  }

  /** The acknowledged reports of each log entry, in order. */
  async *loggedReports(): AsyncGenerator<readonly Report[], void, undefined> {
    yield* (await openReplay(this.dataDir)).replay(join(this.dataDir, 'log'));
  }

  /** Deletes the old log and snapshot. Call it only after the cluster has committed every report. */
  async finish(): Promise<void> {
    const { dataDir } = this;
    await replaceFile(join(dataDir, MARKER), IMPORTED);
    const snapshots = [SNAPSHOT, `${SNAPSHOT}.next`].map((path) => join(dataDir, path));
    for (const path of [...(await segmentPaths(join(dataDir, 'log'))), ...snapshots])
      await rm(path, { force: true });
    for (const folder of ['log', 'snapshot'].map((name) => join(dataDir, name)).filter(existsSync)) {
      await syncFolder(folder);
      // The folder stays if it is a mount point or holds other files.
      await rmdir(folder).catch(() => undefined);
    }
    await rm(join(dataDir, MARKER));
  }
}

/**
 * Verifies the log, snapshot and embedded store of the legacy broker in `dataDir`, without changing them.
 * @param isLegacyStore recognizes an old store that has no log beside it. It is an argument so that the
 *   launcher does not load LMDB.
 * @returns undefined if the folder has nothing to migrate.
 * @throws {Fault} `data_loss` if a file is corrupt, `unimplemented` for an unknown format version.
 */
export async function inspectLegacyFolder(
  dataDir: string,
  isLegacyStore?: (folder: string) => Promise<boolean>,
): Promise<LegacyFolder | undefined> {
  const markerPath = join(dataDir, MARKER);
  const marker = existsSync(markerPath) ? await readFile(markerPath, 'utf8') : undefined;
  if (marker === IMPORTED) return new LegacyFolder(dataDir, new Map(), true);
  const store = join(dataDir, 'store');
  const hasLog = (await segmentPaths(join(dataDir, 'log'))).length > 0 || existsSync(join(dataDir, SNAPSHOT));
  // A store can also be migrated alone, for example after a corrupt log was moved away.
  const isNew = !['cluster.json', 'restoring'].some((name) => existsSync(join(dataDir, name)));
  if (marker === undefined && !hasLog && !(isNew && (await isLegacyStore?.(store)) === true))
    return undefined;
  const hosts = await verifyLog(dataDir);
  // The store of a cluster member is checked later, under the lock: its broker may be running.
  if (isNew) checkLmdbFile(store);
  return new LegacyFolder(dataDir, hosts, false);
}

async function verifyLog(dataDir: string): Promise<ReadonlyMap<string, ReplayedHost>> {
  try {
    const replay = await openReplay(dataDir);
    const entries = replay.replay(join(dataDir, 'log'));
    while ((await entries.next()).done !== true);
    const hosts = Array.from(replay.hosts, ([hostId, { labels, latest, hasLoggedLabels }]) => {
      return [hostId, { labels, latest, hasLoggedLabels }] as const;
    });
    return new Map(hosts);
  } catch (error) {
    const { code, reason, detail } = toFault(error, 'unavailable');
    const remedy =
      'No data was changed. Restore the folder from a backup, or move log/ and snapshot/ out of it to ' +
      'migrate only the reports that were flushed to the store';
    throw new Fault(code, `cannot migrate ${dataDir}: ${detail}. ${remedy}`, { reason, cause: error });
  }
}

async function openReplay(dataDir: string): Promise<LogReplay> {
  return new LogReplay(await readSnapshot(join(dataDir, SNAPSHOT)));
}

async function syncFolder(path: string): Promise<void> {
  const folder = await open(path, 'r');
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}
