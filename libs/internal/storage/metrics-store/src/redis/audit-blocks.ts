/** Audits the keys of a Redis bucket. Brokers verify the checksums of the blocks themselves. */
import type { KeyedCommand } from '@ringwatch/redis-client';
import type { Keyspace } from '@ringwatch/redis-keyspace';
import { BLOCK_FIELDS, countBlockPieces, parseBlockEntry } from '@ringwatch/redis-keyspace/internal';

type Ask = (commands: readonly KeyedCommand[]) => Promise<readonly unknown[]>;

/** Returns whether every object of the folder has all its bytes. */
export async function isBlockFolderIntact(folder: string, keyspace: Keyspace, ask: Ask): Promise<boolean> {
  const key = keyspace.blockFolder(folder);
  for (const [field, text] of await readFields(key, ask)) {
    if (!field.startsWith(BLOCK_FIELDS.object)) continue;
    const entry = parseBlockEntry(text);
    if (entry === undefined) return false;
    const pieces = Array.from({ length: countBlockPieces(entry) }, (_, i) =>
      keyspace.blockPiece(folder, entry.upload, i),
    );
    const sizes = await ask(pieces.map((piece) => ({ key: piece, name: 'strlen', args: [piece] })));
    if (sizes.reduce((sum: number, size) => sum + Number(size), 0) === entry.bytes) continue;
    // The object may have been deleted meanwhile.
    const [current] = await ask([{ key, name: 'hget', args: [key, field] }]);
    if (current === text) return false;
  }
  return true;
}

/** Returns the ids of the uploads that have an entry in the folder. */
export async function readBlockUploads(folder: string, keyspace: Keyspace, ask: Ask): Promise<Set<string>> {
  const fields = await readFields(keyspace.blockFolder(folder), ask);
  return new Set(fields.flatMap(([, text]) => parseBlockEntry(text)?.upload ?? []));
}

async function readFields(key: string, ask: Ask): Promise<[string, string][]> {
  const [fields] = await ask([{ key, name: 'hgetall', args: [key] }]);
  return Object.entries((fields ?? {}) as Record<string, string>);
}
