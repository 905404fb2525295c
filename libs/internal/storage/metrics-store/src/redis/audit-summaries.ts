/** Checks that the summaries and hourly rollups in Redis are readable and have their parts and schemas. */
import { decodeDay, decodeDirectory, type TableHead } from '@ringwatch/metrics';
import type { KeyedCommand } from '@ringwatch/redis-client';
import type { KeyRef, Keyspace } from '@ringwatch/redis-keyspace';

type Ask = (commands: readonly KeyedCommand[]) => Promise<readonly unknown[]>;
type SummaryRef = Extract<KeyRef, { readonly kind: 'summary' | 'rollup' }>;

/** True if the value is intact, has been removed in the meantime, or is still being built. */
export async function isSummaryIntact(
  key: string,
  ref: SummaryRef,
  keyspace: Keyspace,
  ask: Ask,
): Promise<boolean> {
  const areThere = async (heads: readonly TableHead[]): Promise<boolean> => {
    const schemas = heads.map(({ schemaHash }) => keyspace.schema(schemaHash));
    const found = await ask(schemas.map((schema) => ({ key: schema, name: 'exists', args: [schema] })));
    return !found.includes(0);
  };
  if (ref.kind === 'rollup') {
    const [days] = await ask([{ key, name: 'hvals', args: [key], isBinary: true }]);
    const tables = ((days ?? []) as readonly Buffer[]).map((day) => read(() => decodeDay(day)));
    if (tables.includes(undefined)) return false;
    const all = tables.flatMap((day) => day ?? []);
    return all.every(({ head, body }) => head.isWhole(body)) && areThere(all.map(({ head }) => head));
  }
  // The other parts are checked together with their directory.
  if (ref.part !== 0) return true;
  const get = { key, name: 'get', args: [key], isBinary: true };
  const [value] = (await ask([get])) as [Buffer | null];
  if (value === null || value[0] === 0) return true;
  const directory = read(() => decodeDirectory(value));
  if (directory === undefined) return false;
  const { partition, windowStart } = ref;
  const parts = directory.tables.map((_, i) => keyspace.summary(partition, windowStart, i + 1));
  const bodies = await ask(parts.map((part) => ({ key: part, name: 'get', args: [part], isBinary: true })));
  const isWhole = directory.tables.every(({ head }, i) => head.isWhole((bodies[i] ?? Buffer.of()) as Buffer));
  if (isWhole && (await areThere(directory.tables.map(({ head }) => head)))) return true;
  // The summary may have been rebuilt during the check.
  const [now] = (await ask([get])) as [Buffer | null];
  return now === null || !now.equals(value);
}

/** Returns undefined if decoding fails. */
function read<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch {
    return undefined;
  }
}
