/**
 * Deletes a host's raw reports, a bounded number per call, and leaves a tombstone in its metadata. The
 * `packed_*` fields are preserved, because a separate script deletes the packed history.
 *
 * 1. From the first call on, {@link WRITE_REPORTS} rejects reports that precede the deletion in the same log.
 *    This also fences delayed writes, including those of a deposed leader.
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

// KEYS: index, host, report … ARGV: host ttl, log, index.
export const DELETE_HOST: Script = {
  name: 'ringwatchForgetHost',
  lua: `
local isLogged, index = ARGV[2] ~= '', tonumber(ARGV[3])
local isPackedNewer = false
if isLogged then
  local known = redis.pcall('HMGET', KEYS[2], 'log', 'deleted', 'written', 'deleting',
    'packed_log', 'packed_written')
  if known.err and not string.find(known.err, 'WRONGTYPE') then return known end
  local isSameLog = known[1] == ARGV[2]
  local deleted = isSameLog and tonumber(known[2] or '') or -1
  local written = isSameLog and tonumber(known[3] or '') or -1
  if deleted > index or written > index then return -1 end
  if string.find(known[1] or '', ARGV[2] .. '+', 1, true) == 1 then return -1 end
  if deleted == index and not known[4] then return 0 end
  isPackedNewer = known[5] == ARGV[2] and (tonumber(known[6] or '') or -1) > index
  if isPackedNewer then
    redis.call('HSET', KEYS[2], 'log', ARGV[2], 'deleted', ARGV[3], 'deleting', 1)
  elseif deleted < index then
    -- Keep the packed_* fields: a separate script deletes the packed history.
    local names = { 'packed_log', 'packed_deleted', 'packed_written', 'packed_first', 'packed_last',
      'packed_window', 'packed_lifetime', 'packed_series_fence' }
    local packed = redis.pcall('HMGET', KEYS[2], unpack(names))
    redis.call('UNLINK', KEYS[2])
    for i = 1, #packed do
      if packed[i] then redis.call('HSET', KEYS[2], names[i], packed[i]) end
    end
    redis.call('HSET', KEYS[2], 'log', ARGV[2], 'deleted', ARGV[3], 'deleting', 1)
    redis.call('PEXPIRE', KEYS[2], ARGV[1])
  end
else
  redis.call('UNLINK', KEYS[2])
end
for i = 3, #KEYS do
  redis.call('UNLINK', KEYS[i])
  redis.pcall('ZREM', KEYS[1], KEYS[i])
end
local left = redis.pcall('ZCARD', KEYS[1])
if type(left) == 'number' and left > 0 then return 1 end
redis.call('UNLINK', KEYS[1])
if isLogged then redis.call('HDEL', KEYS[2], 'deleting') end
return isPackedNewer and 2 or 0
`,
};

/**
 * Builds a {@link DELETE_HOST} call. The reply is 1 if the index lists more reports, 0 if the deletion is
 * complete, 2 if it is complete and the host has newer packed history, and -1 if a newer write or deletion
 * exists.
 * @param reports report keys, as currently listed in the index.
 * @param deleted the log position of the deletion. Omit it for a writer without a log.
 */
export function deleteHostCall(
  keyspace: Keyspace,
  retention: Retention,
  hostId: string,
  reports: readonly string[],
  deleted?: LogPosition,
): ScriptCall {
  assert(reports.length <= REPORTS_PER_CALL_MAX, `too many reports in one call: ${reports.length}`);
  return {
    keys: [keyspace.reportIndex(hostId), keyspace.host(hostId), ...reports],
    args: [String(lifetimeMsOf('host', retention)), ...positionArgs(deleted)],
  };
}
