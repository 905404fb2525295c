/**
 * Returns the free pages of an embedded store to the file system. An lmdb file never shrinks, so a compact
 * copy replaces it.
 *
 * 1. Transactions wait while the copy is made. Reads continue, and switch to the copy within one tick.
 * 2. The copy is synced and validated before one rename replaces the file, so a crash leaves one whole file.
 * 3. The lock file is unlinked, so the new database gets a lock file of its own while the old one is still
 *    open. lmdb identifies open databases by inode. The pack thread never opens the database.
 */
import { renameSync, rmSync } from 'node:fs';
import { mkdir, open, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { Fault, toFault } from '@ringwatch/kernel';
import type { EmbeddedDatabase } from './embedded-database.ts';
import type { StoreParts } from './store-parts.ts';
import { checkLmdbFile, isSingleFile } from './lmdb-file.ts';
import { COMPACTION_FOLDER, openRoot, treeBytes } from './open-database.ts';
import type { WindowTables } from './window-tables.ts';

/** The note that requests a compaction: the number of drops since the last one. */
export const COMPACTION_DUE = 'compaction due';

/**
 * Compacts the store if enough of its file is free.
 * @param spareBytes returns the disk space that the copy may use.
 * @param freeMin the file is compacted only if this much of it is free.
 * @throws {Fault} `resource_exhausted` / `disk_full` if the copy does not fit. The store is then unchanged.
 */
export function compact(
  { database, tables }: Pick<StoreParts, 'database' | 'tables'>,
  spareBytes: () => Promise<number>,
  freeMin: { readonly fraction: number; readonly bytes: number } = { fraction: 0.1, bytes: 0 },
): Promise<void> {
  const { folder, clock, logger, transactions } = database;
  return database.withFile(async () => {
    if (isSingleFile(folder)) return;
    const fileBytes = (await stat(join(folder, 'data.mdb'))).size;
    const bytes = [tables.chunks, tables.pages, tables.rollupPages, tables.summaries, tables.schemas].reduce(
      (sum, table) => sum + table.fileBytes,
      treeBytes(tables.hosts),
    );
    if (fileBytes - bytes < Math.max(fileBytes * freeMin.fraction, freeMin.bytes)) return;
    const spare = Math.max(0, await spareBytes());
    if (bytes > spare) {
      const detail = `compacting the embedded store needs ${bytes} bytes of disk space, ${spare} are spare`;
      throw new Fault('resource_exhausted', `${detail}; free some space`, { reason: 'disk_full' });
    }
    const begunMs = clock.monotonicMs();
    const { root } = database;
    await transactions.pause(() => replaceFile(database, tables));
    await root.close();
    const tookMs = Math.round(clock.monotonicMs() - begunMs);
    logger.info({ fromBytes: fileBytes, bytes, tookMs }, 'compacted the embedded store');
  });
}

async function replaceFile(database: EmbeddedDatabase, tables: WindowTables): Promise<void> {
  const { folder, root } = database;
  const copy = join(folder, COMPACTION_FOLDER);
  try {
    await mkdir(copy, { recursive: true });
    await root.backup(copy, true);
    await syncPath(join(copy, 'data.mdb'));
    checkLmdbFile(copy);
    renameSync(join(copy, 'data.mdb'), join(folder, 'data.mdb'));
    try {
      rmSync(join(folder, 'lock.mdb'), { force: true });
      database.root = openRoot(folder);
      tables.switchTo(database.root);
      await syncPath(folder);
    } catch (error) {
      // Later writes could go to a file that the next start does not open.
      database.transactions.markBroken(toFault(error, 'unavailable'));
      throw error;
    }
  } finally {
    await rm(copy, { recursive: true, force: true });
  }
}

async function syncPath(path: string): Promise<void> {
  const file = await open(path, 'r');
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}
