/** `ringwatch store backups list` and `verify`. Neither writes to the repository. */
import { isCorruption } from '@ringwatch/history-blocks';
import type { RecoveryKey } from '@ringwatch/launcher';
import { Failure, formatBar, throttleProgress } from '@ringwatch/operator-client';
import { filesOf } from '../backup/backup-folder.ts';
import { verifyFile } from '../backup/part-files.ts';
import { countServerFiles, readServerPart } from '../server/encrypted-part.ts';
import type { BackupBlock, Manifest } from './manifest.ts';
import { blockNameOf, type Repository, type StoredBackup } from './repository.ts';

export interface BackupSummary {
  readonly id: string;
  /** The start, ISO 8601. */
  readonly time: string;
  readonly clusterId: string;
  readonly blocks: number;
  /** The size of all data that a restore reads, and of the data that this backup has added. */
  readonly bytes: number;
  readonly copiedBytes: number;
  /** The reports and samples outside the blocks. */
  readonly reports: number;
  readonly samples: number;
  readonly documents: number;
  readonly silences: number;
  readonly retirements: number;
  /** The files of `ringwatch start`. */
  readonly serverFiles: number;
  /** One sentence for each gap. */
  readonly lacks: readonly string[];
}

export interface Verification {
  readonly id: string;
  /** One sentence for each missing or corrupt object. */
  readonly problems: readonly string[];
}

export function summarise(id: string, { clusterId, blocks, copiedBytes, index }: Manifest): BackupSummary {
  const { time, reports, samples = 0, parts, lacks } = index;
  const partBytes = filesOf(index).reduce((sum, { bytes }) => sum + bytes, 0);
  const count = (part: 'configuration' | 'silences' | 'retirements'): number =>
    (parts?.[part] ?? []).reduce((sum, { lines }) => sum + lines, 0);
  return {
    id,
    time,
    clusterId,
    blocks: blocks.length,
    bytes: blocks.reduce((sum, { bodyBytes }) => sum + bodyBytes, partBytes),
    copiedBytes: copiedBytes + partBytes,
    reports,
    samples,
    documents: count('configuration'),
    silences: count('silences'),
    retirements: count('retirements'),
    serverFiles: countServerFiles(index) ?? 0,
    lacks,
  };
}

/** Returns the backups, oldest first, and one sentence for each unreadable manifest. */
export async function listBackups(
  repository: Repository,
): Promise<{ backups: BackupSummary[]; problems: string[] }> {
  const backups: BackupSummary[] = [];
  const problems: string[] = [];
  for (const backup of await repository.findBackups()) {
    try {
      backups.push(summarise(backup.id, await repository.readManifest(backup)));
    } catch (error) {
      problems.push(describeProblem(error));
    }
  }
  return { backups, problems };
}

/**
 * Checks every byte of the backup `id`, or of all backups. A shared block is read once.
 * @param key must open each backup that has encrypted files.
 */
export async function verifyBackups(
  repository: Repository,
  id: string | undefined,
  log: (line: string) => void,
  key?: RecoveryKey,
): Promise<Verification[]> {
  const backups = await repository.findBackups(id);
  const inventory = await repository.listData();
  const progress = throttleProgress(log);
  const problemsByBlock = new Map<string, string[]>();
  const verifyBlock = async (block: BackupBlock, status: string): Promise<void> => {
    for await (const _ of repository.readBlock(repository.locate(block, inventory))) progress(() => status);
  };
  const verify = async (backup: StoredBackup): Promise<string[]> => {
    const { index, blocks } = await repository.readManifest(backup);
    const problems: string[] = [];
    for (const file of filesOf(index))
      problems.push(...(await problemsOf(verifyFile(repository.partsOf(backup.id), file))));
    if (key !== undefined && index.parts?.secrets !== undefined && problems.length === 0)
      problems.push(...(await problemsOf(readServerPart(repository.partsOf(backup.id), index, key))));
    for (const [done, block] of blocks.entries()) {
      const status = `${formatBar(done / blocks.length)} of ${backup.id}`;
      const found = problemsByBlock.get(blockNameOf(block)) ?? (await problemsOf(verifyBlock(block, status)));
      problemsByBlock.set(blockNameOf(block), found);
      problems.push(...found);
    }
    return problems;
  };
  const results: Verification[] = [];
  for (const backup of backups) {
    const problems = await verify(backup).catch((error: unknown) => [describeProblem(error)]);
    results.push({ id: backup.id, problems });
  }
  return results;
}

function problemsOf(check: Promise<unknown>): Promise<string[]> {
  return check.then(
    () => [],
    (error: unknown) => [describeProblem(error)],
  );
}

/** Rethrows an outage of the bucket. */
function describeProblem(error: unknown): string {
  if (isCorruption(error)) return error.detail;
  if (error instanceof Failure) return error.message;
  throw error;
}
