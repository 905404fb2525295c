/**
 * Purges the tombstone of a configuration document from the Redis copy, after the source of truth has purged
 * its own. The tombstone is purged only if the document is still deleted at exactly that version, so a
 * document that was written in the meantime is kept.
 *
 * Tested by libs/config-store/src/config-copy.suite.ts.
 */
import type { Keyspace } from './keyspace.ts';
import { encodeName } from './name.ts';
import type { Script, ScriptCall } from './script.ts';

// KEYS: versions, tombstones. ARGV: field, version.
export const PURGE_TOMBSTONE: Script = {
  name: 'ringwatchForgetConfig',
  lua: `
if redis.call('HGET', KEYS[1], ARGV[1]) ~= ARGV[2] then return 0 end
if redis.call('HDEL', KEYS[2], ARGV[1]) == 0 then return 0 end
return redis.call('HDEL', KEYS[1], ARGV[1])
`,
};

/** Builds a {@link PURGE_TOMBSTONE} call. The reply is 1 if the tombstone was purged, and 0 otherwise. */
export function purgeTombstoneCall(
  keyspace: Keyspace,
  family: string,
  key: string,
  version: { readonly epoch: number; readonly index: number },
): ScriptCall {
  return {
    keys: [keyspace.configVersions(family), keyspace.configTombstones(family)],
    args: [encodeName(key), `${version.epoch}-${version.index}`],
  };
}
