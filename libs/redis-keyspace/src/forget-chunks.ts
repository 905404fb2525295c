/**
 * Deletes packed history of a host, a bounded number of windows at a time; at last its hourly rollups and its
 * metadata, unless its raw reports were deleted before and may have come again.
 *
 * 1. From the first call on `WRITE_CHUNKS` writes nothing that the same log has before the deletion.
 * 2. A call that arrives late does nothing: what came after the deletion stays.
 *
 * Tested by libs/redis-keyspace/src/redis-keyspace.contract.spec.ts.
 */
import { assert } from '@ringwatch/kernel';
import type { Keyspace } from './keyspace.ts';
import { positionArgs, type LogPosition } from './log-position.ts';
import { lifetimeMsOf, type Retention } from './retention.ts';
import type { Script, ScriptCall } from './script.ts';
import { REPORTS_PER_CALL_MAX } from './write-reports.ts';

// KEYS: host, chunks … ARGV: host ttl, log, index, last.
export const FORGET_CHUNKS: Script = {
  name: 'ringwatchForgetChunks',
  lua: `
local isLogged, index = ARGV[2] ~= '', tonumber(ARGV[3])
local known = redis.pcall('HMGET', KEYS[1], 'log', 'deleted', 'written', 'packed_log', 'packed_deleted',
  'packed_written')
if known.err and not string.find(known.err, 'WRONGTYPE') then return known end
local isRawNewer = false
if isLogged then
  if string.find(known[4] or '', ARGV[2] .. '+', 1, true) == 1 then return -1 end
  if known[4] == ARGV[2] then
    if (tonumber(known[5] or '') or -1) > index or (tonumber(known[6] or '') or -1) > index then return -1 end
  end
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
 * Keys and arguments of a {@link FORGET_CHUNKS} call. It replies 1 when the host is gone with its last
 * windows, 0 when it has other reports, and -1 when something newer is there.
 * @param windows starts of windows, at most {@link REPORTS_PER_CALL_MAX}.
 * @param isLast no further windows of this deletion will follow.
 */
export function forgetChunksCall(
  keyspace: Keyspace,
  retention: Retention,
  hostId: string,
  windows: readonly number[],
  isLast: boolean,
  deleted?: LogPosition,
): ScriptCall {
  assert(windows.length <= REPORTS_PER_CALL_MAX, `windows in one call: ${windows.length}`);
  return {
    keys: [
      keyspace.host(hostId),
      ...windows.map((window) => keyspace.chunk(hostId, window)),
      ...(isLast ? [keyspace.rollup(hostId)] : []),
    ],
    args: [String(lifetimeMsOf('host', retention)), ...positionArgs(deleted), isLast ? '1' : '0'],
  };
}
