import { randomUUID } from 'node:crypto';
import { CHUNK_WINDOW_SECONDS } from '@ringwatch/redis-keyspace';
import { open, type RootDatabase } from 'lmdb';
import type { EmbeddedStoreOptions } from './embedded-store-options.ts';
import { isSingleFile } from './lmdb-file.ts';

/** Opens the lmdb database of an embedded store. A new database gets its identity and window width. */
export async function openDatabase(
  options: EmbeddedStoreOptions,
): Promise<{ readonly root: RootDatabase<string, string>; readonly identity: string }> {
  // lmdb's automatic batches create promises that no caller could await, so we use only transactions.
  const root = open<string, string>({
    path: options.folder,
    noSubdir: isSingleFile(options.folder),
    maxDbs: 10,
    encoding: 'string',
    eventTurnBatching: false,
  });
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
