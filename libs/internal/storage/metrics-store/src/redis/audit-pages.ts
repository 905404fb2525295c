/** Checks a window of pages for the audit. */
import type { KeyedCommand } from '@ringwatch/redis-client';
import { PAGE_FIELDS, type KeyRef, type Keyspace } from '@ringwatch/redis-keyspace';
import { decodePageDirectory, decodePageSchema, readPage, RollupPage } from '@ringwatch/samples';

/**
 * Whether every page in the window's directory is readable. A window that changes during the check passes.
 * @param ask sends commands and returns their replies.
 */
export async function arePagesIntact(
  ref: Extract<KeyRef, { readonly kind: 'pages' | 'rollup-pages' }>,
  keyspace: Keyspace,
  ask: (commands: readonly KeyedCommand[]) => Promise<readonly unknown[]>,
): Promise<boolean> {
  const get = async (key: string, field: string): Promise<Buffer | undefined> => {
    const [value] = await ask([{ key, name: 'hget', args: [key, field], isBinary: true }]);
    return (value as Buffer | null) ?? undefined;
  };
  const key = keyspace.build(ref);
  const isRollups = ref.kind === 'rollup-pages';
  const kind = isRollups ? 'rollup-schema' : 'page-schema';
  const directory = await get(key, PAGE_FIELDS.directory);
  if (directory === undefined) return true;
  const { entries, hasLoss } = decodePageDirectory(directory);
  let isIntact = !hasLoss;
  for (const { index, schemaHash } of entries) {
    const [bytes, keys] = await Promise.all([
      get(key, String(index)),
      get(keyspace.build({ kind, hostId: ref.hostId, hash: schemaHash }), PAGE_FIELDS.keys),
    ]);
    const schema = decodePageSchema(schemaHash, keys);
    isIntact &&= bytes !== undefined && schema !== undefined && isReadable({ schema, bytes }, isRollups);
  }
  return isIntact || (await get(key, PAGE_FIELDS.directory))?.equals(directory) !== true;
}

function isReadable(page: Parameters<typeof readPage>[0], isRollups: boolean): boolean {
  try {
    if (isRollups) new RollupPage(page.bytes).describe(() => page.schema);
    else readPage(page, [], 0);
    return true;
  } catch {
    return false;
  }
}
