/** `ringwatch store restore` of an incremental backup. A corrupt block is a gap, and the rest is restored. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createBlockName, FolderBucket, isCorruption } from '@ringwatch/history-blocks';
import {
  BackupRoutes,
  EXIT,
  Failure,
  formatBar,
  formatBytes,
  throttleProgress,
  type BrokerApi,
} from '@ringwatch/operator-client';
import { dayStartMs } from '@ringwatch/samples';
import { filesOf } from '../backup/backup-folder.ts';
import { verifyFile } from '../backup/part-files.ts';
import {
  restoreParts,
  type Pages,
  type Restored,
  type RestoreOptions,
  type RestoreSource,
} from '../backup/restore-backup.ts';
import { locateReplicas } from '../transfer/replica-client.ts';
import { BlockRestorer, type BlockCounts, type BlockRestorerOptions } from './block-restorer.ts';
import { BlockTarget } from './block-target.ts';
import { listBackups } from './inspect-backups.ts';
import type { BackupBlock, Manifest } from './manifest.ts';
import type { Repository, StoredBackup } from './repository.ts';

export interface RestoredIncremental extends Restored {
  readonly id: string;
  readonly blocks: BlockCounts;
}

/** A backup whose parts are verified. */
export interface OpenedIncremental extends RestoreSource, Pick<Manifest, 'blocks' | 'clusterId'> {
  readonly repository: Repository;
  readonly id: string;
}

/** Opens the backup `wanted`, or else the newest. @throws {Failure} if its manifest or a part is corrupt. */
export async function openIncremental(repository: Repository, wanted?: string): Promise<OpenedIncremental> {
  const id = wanted ?? (await chooseBackup(repository));
  const [stored] = await repository.findBackups(id);
  const { index, blocks, clusterId } = await repository.readManifest(stored as StoredBackup);
  const store = repository.partsOf(id);
  for (const file of filesOf(index)) await verifyFile(store, file);
  return { repository, id, backup: index, store, blocks, clusterId };
}

export async function restoreIncremental(
  broker: BrokerApi,
  { repository, id, backup, store, blocks, clusterId }: OpenedIncremental,
  options: RestoreOptions,
): Promise<RestoredIncremental> {
  const { log } = options;
  const { isShared } = await new BackupRoutes(broker).describe();
  const target = new BlockTarget(broker, await locateReplicas(broker), isShared);
  const counts = { copied: 0, rewritten: 0, replayed: 0, present: 0, expired: 0 };
  const folder = await createScratchFolder();
  const scratch = new FolderBucket(folder);
  const source: RestoreSource = {
    backup,
    store,
    listOthers: async () =>
      (await listBackups(repository)).backups.filter((other) => other.clusterId === clusterId),
    restoreBlocks: (session, anchors, refill) =>
      restoreBlocks(repository, blocks, { target, session, anchors, counts, refill, scratch }, log),
  };
  try {
    const restored = await restoreParts(broker, source, options);
    const moved = (await target.hasMoved())
      ? ['a partition has moved during the restore; restore again']
      : [];
    return { id, blocks: counts, ...restored, lacks: [...restored.lacks, ...moved] };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** After a disaster, the newest backup may be of the failing cluster, or of its empty successor. */
export async function chooseBackup(repository: Repository): Promise<string> {
  const { backups, problems } = await listBackups(repository);
  const newest = backups.at(-1);
  const refuse = (cause: string): Failure =>
    new Failure(
      `cannot choose a backup: ${cause}; pass --id with an id from ringwatch store backups list`,
      EXIT.usage,
    );
  if (newest === undefined || problems.length > 0) throw refuse('a manifest is unreadable');
  if (backups.some(({ clusterId }) => clusterId !== newest.clusterId))
    throw refuse(`${repository.name} has backups of several clusters`);
  if (newest.lacks.length > 0 && backups.length > 1) throw refuse('the newest backup is incomplete');
  return newest.id;
}

/** Call it before the first write, so that its failure leaves the cluster unchanged. */
async function createScratchFolder(): Promise<string> {
  try {
    return await mkdtemp(join(tmpdir(), 'ringwatch-restore-'));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new Failure(`cannot create a folder in ${tmpdir()} (${code}); set TMPDIR to a writable folder`);
  }
}

async function* restoreBlocks(
  repository: Repository,
  blocks: readonly BackupBlock[],
  options: Omit<BlockRestorerOptions, 'nowMs'>,
  log: (line: string) => void,
): Pages {
  const inventory = await repository.listData();
  const progress = throttleProgress(log);
  const bytes = blocks.reduce((sum, { bodyBytes }) => sum + bodyBytes, 0);
  const { scratch } = options;
  const restorer = new BlockRestorer({ ...options, nowMs: () => repository.clock.nowMs() });
  let doneBytes = 0;
  for (const block of blocks.toSorted(compareForRestore)) {
    progress(() => `${formatBar(doneBytes / bytes)} of ${formatBytes(bytes)} of blocks`);
    const name = createBlockName(block);
    try {
      const stored = repository.locate(block, inventory);
      await scratch.put(name, repository.readBlock(stored));
      yield* restorer.restore({ ...stored, name });
    } catch (error) {
      if (!isCorruption(error)) throw error;
      const range = `${new Date(block.startMs).toISOString()} to ${new Date(block.endMs).toISOString()}`;
      options.session.gaps.add(
        `some ${block.resolution} history from ${range} was not restored: ${error.detail}`,
      );
    }
    await scratch.delete(name);
    doneBytes += block.bodyBytes;
  }
}

/** A raw block may expire as soon as it arrives, so rollups go first. The first copy of a row wins. */
function compareForRestore(a: BackupBlock, b: BackupBlock): number {
  return (
    a.resolution.localeCompare(b.resolution) ||
    dayStartMs(a.startMs) - dayStartMs(b.startMs) ||
    a.rank - b.rank
  );
}
