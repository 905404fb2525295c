import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { CHUNK_WINDOW_SECONDS } from '@ringwatch/redis-keyspace';
import { open, type RootDatabase } from 'lmdb';
import type { EmbeddedStoreOptions } from './embedded-store-options.ts';
import { isSingleFile } from './lmdb-file.ts';

/** The subfolder in which compaction writes its copy. A crash may leave it behind. */
export const COMPACTION_FOLDER = 'compacting';

/** The page counts in lmdb's statistics of a tree. */
interface TreeStats {
  readonly pageSize: number;
  readonly treeBranchPageCount: number;
  readonly treeLeafPageCount: number;
  readonly overflowPages: number;
}

/** The disk space that the pages of some tables use. */
export function treeBytes(...tables: readonly { getStats(): object }[]): number {
  return tables.reduce((sum, table) => {
    const stats = table.getStats() as TreeStats;
    return sum + stats.pageSize * (stats.treeBranchPageCount + stats.treeLeafPageCount + stats.overflowPages);
  }, 0);
}

export function openRoot(folder: string): RootDatabase<string, string> {
  // lmdb's automatic batches create promises that no caller could await, so we use only transactions.
  return open<string, string>({
    path: folder,
    noSubdir: isSingleFile(folder),
    maxDbs: 24,
    encoding: 'string',
    eventTurnBatching: false,
  });
}

/** Opens the lmdb database of an embedded store. A new database gets its identity and window width. */
export async function openDatabase(
  options: EmbeddedStoreOptions,
): Promise<{ readonly root: RootDatabase<string, string>; readonly identity: string }> {
  const { folder } = options;
  if (!isSingleFile(folder)) await rm(join(folder, COMPACTION_FOLDER), { recursive: true, force: true });
  const root = openRoot(folder);
  const identity = root.get('identity') ?? randomUUID();
  await root.put('identity', identity);
  const { windowSeconds = CHUNK_WINDOW_SECONDS } = options;
  if (root.get('window') === undefined) await root.put('window', String(windowSeconds));
  const window = Number(root.get('window'));
  if (window !== windowSeconds)
    options.logger?.warn(
      { window, wanted: windowSeconds },
      'the embedded store keeps its original window width',
    );
  return { root, identity };
}
