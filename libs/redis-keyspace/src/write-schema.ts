/**
 * Stores a schema. Its TTL is only ever extended, never shortened.
 *
 * Tested by libs/redis-keyspace/src/redis-keyspace.contract.spec.ts.
 */
import type { Keyspace } from './keyspace.ts';
import type { Script, ScriptCall } from './script.ts';

// KEYS: schema. ARGV: series keys, joined by newlines; how long to keep it, milliseconds.
export const WRITE_SCHEMA: Script = {
  name: 'ringwatchWriteSchema',
  lua: `
local left = math.max(redis.call('PTTL', KEYS[1]), tonumber(ARGV[2]))
redis.call('SET', KEYS[1], ARGV[1], 'PX', left)
return 1
`,
};

/** Keys and arguments of a {@link WRITE_SCHEMA} call. */
export function writeSchemaCall(
  keyspace: Keyspace,
  hash: string,
  keys: readonly string[],
  ttlMs: number,
): ScriptCall {
  return { keys: [keyspace.schema(hash)], args: [keys.join('\n'), String(Math.ceil(ttlMs))] };
}
