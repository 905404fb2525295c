/**
 * Deletes a host's packed history, a bounded number of windows per call. The last call also deletes its
 * hourly rollups and metadata. It keeps the metadata if the raw tier has already applied the deletion,
 * because the host may have reported again since.
 *
 * 1. From the first call on, `WRITE_CHUNKS` rejects reports that precede the deletion in the same log.
 * 2. A delayed call does nothing, so data written after the deletion survives.
 *
 * Tested by libs/redis-keyspace/src/redis-keyspace.contract.spec.ts.
 */
import { assert } from '@ringwatch/kernel';
import type { Keyspace } from './keyspace.ts';
import { positionArgs, type LogPosition } from './log-position.ts';
import { lifetimeMsOf, type Retention } from './retention.ts';
import type { Script, ScriptCall } from './script.ts';
import { REPORTS_PER_CALL_MAX } from './write-reports.ts';

// KEYS: host, then the chunks, pages and page schemas to delete.
// ARGV: host ttl, log, index, last.
export const DELETE_CHUNKS: Script = {
  name: 'ringwatchForgetChunks',
  lua: `
local isLogged, index = ARGV[2] ~= '', tonumber(ARGV[3])
local known = redis.pcall('HMGET', KEYS[1], 'log', 'deleted', 'written', 'packed_log', 'packed_deleted',
  'packed_written', 'packed_series_fence')
if known.err and not string.find(known.err, 'WRONGTYPE') then return known end
local isRawNewer = false
if isLogged then
  if string.find(known[4] or '', ARGV[2] .. '+', 1, true) == 1 then return -1 end
  if known[4] == ARGV[2] then
    if (tonumber(known[5] or '') or -1) > index or (tonumber(known[6] or '') or -1) > index then return -1 end
  end
  -- A repeated call must not remove the fence of a later series deletion.
  local fence, fencedLog = string.match(known[7] or '', '^(%S+) (.*)$')
  if fencedLog == ARGV[2] and (tonumber(fence) or 0) > index then return -1 end
  if known[1] == ARGV[2] then
    isRawNewer = (tonumber(known[2] or '') or -1) >= index or (tonumber(known[3] or '') or -1) > index
  end
end
for i = 2, #KEYS do redis.call('UNLINK', KEYS[i]) end
if ARGV[4] == '1' then
  if isRawNewer then
    redis.call('HDEL', KEYS[1], 'packed_first', 'packed_last', 'packed_window', 'packed_lifetime')
  else
    redis.call('UNLINK', KEYS[1])
  end
end
if isLogged then
  redis.call('HSET', KEYS[1], 'packed_log', ARGV[2], 'packed_deleted', ARGV[3], 'packed_written', '')
  redis.call('PEXPIRE', KEYS[1], ARGV[1])
end
return isRawNewer and 0 or 1
`,
};

/**
 * Builds a {@link DELETE_CHUNKS} call. The reply is 1 if the last call removes the host entirely, 0 if the
 * raw tier holds newer state of the host, and -1 if newer packed data exists and nothing was deleted.
 * @param windows window starts, at most {@link REPORTS_PER_CALL_MAX}.
 * @param isLast true for the last call of this deletion.
 */
export function deleteChunksCall(
  keyspace: Keyspace,
  retention: Retention,
  hostId: string,
  windows: readonly number[],
  isLast: boolean,
  deleted?: LogPosition,
): ScriptCall {
  assert(windows.length <= REPORTS_PER_CALL_MAX, `too many windows in one call: ${windows.length}`);
  return {
    keys: [
      keyspace.host(hostId),
      ...windows.map((window) => keyspace.chunk(hostId, window)),
      ...(isLast ? [keyspace.rollup(hostId)] : []),
    ],
    args: [String(lifetimeMsOf('host', retention)), ...positionArgs(deleted), isLast ? '1' : '0'],
  };
}
