/**
 * Makes the time index of a host name exactly those of the given reports that are stored.
 *
 * 1. Each is looked at in the same step as it is put in or taken out: what is written meanwhile stays.
 *
 * Tested by libs/redis-keyspace/src/redis-keyspace.contract.spec.ts.
 */
import { assert } from '@ringwatch/kernel';
import type { Keyspace } from './keyspace.ts';
import { lifetimeMsOf, type Retention } from './retention.ts';
import type { Script, ScriptCall } from './script.ts';
import { formatSeconds } from './seconds.ts';
import { REPORTS_PER_CALL_MAX } from './write-reports.ts';

// KEYS: index, report … ARGV: ttl of an index that had none, timestamp …
export const MEND_INDEX: Script = {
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

/** Keys and arguments of a {@link MEND_INDEX} call; it replies how many members came or left. */
export function mendIndexCall(
  keyspace: Keyspace,
  retention: Retention,
  hostId: string,
  timestamps: readonly number[],
): ScriptCall {
  assert(timestamps.length <= REPORTS_PER_CALL_MAX, `reports in one call: ${timestamps.length}`);
  const reports = timestamps.map((timestamp) => keyspace.report(hostId, timestamp));
  const ttlMs = String(lifetimeMsOf('report-index', retention));
  return {
    keys: [keyspace.reportIndex(hostId), ...reports],
    args: [ttlMs, ...timestamps.map(formatSeconds)],
  };
}
