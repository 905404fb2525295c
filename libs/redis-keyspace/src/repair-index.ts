/**
 * Repairs a host's time index for the given reports: stored reports are added and missing ones are removed.
 * Each check is atomic with its index update, so concurrent writes are not lost.
 *
 * Tested by libs/redis-keyspace/src/redis-keyspace.contract.spec.ts.
 */
import { assert } from '@ringwatch/kernel';
import type { Keyspace } from './keyspace.ts';
import { lifetimeMsOf, type Retention } from './retention.ts';
import type { Script, ScriptCall } from './script.ts';
import { formatSeconds } from './seconds.ts';
import { REPORTS_PER_CALL_MAX } from './write-reports.ts';

// KEYS: index, report … ARGV: TTL to set if the index has none, timestamp …
export const REPAIR_INDEX: Script = {
  name: 'ringwatchMendIndex',
  lua: `
local mended = 0
for i = 2, #KEYS do
  if redis.call('EXISTS', KEYS[i]) == 0 then
    mended = mended + redis.call('ZREM', KEYS[1], KEYS[i])
  else
    mended = mended + redis.call('ZADD', KEYS[1], 'NX', ARGV[i], KEYS[i])
  end
end
if redis.call('PTTL', KEYS[1]) == -1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
return mended
`,
};

/** Builds a {@link REPAIR_INDEX} call. The reply is the number of members added or removed. */
export function repairIndexCall(
  keyspace: Keyspace,
  retention: Retention,
  hostId: string,
  timestamps: readonly number[],
): ScriptCall {
  assert(timestamps.length <= REPORTS_PER_CALL_MAX, `too many reports in one call: ${timestamps.length}`);
  const reports = timestamps.map((timestamp) => keyspace.report(hostId, timestamp));
  const ttlMs = String(lifetimeMsOf('report-index', retention));
  return {
    keys: [keyspace.reportIndex(hostId), ...reports],
    args: [ttlMs, ...timestamps.map(formatSeconds)],
  };
}
