/**
 * The scripts with which a step of a series deletion rewrites a host's data in one tier. The host's metadata
 * has a fence per tier: a position and the name of its log. A step at log index `i` sets the position
 * `i - 0.5` before it rewrites anything, and `i` afterwards.
 *
 * 1. A write fails if its writer has applied the log only up to a position below the fence, because its data
 *    may contain deleted series. A writer that knows the deletion masks its data, and may replay entries.
 * 2. A rewrite has the position `i - 0.5`. It fails once the step is complete, so later data survives.
 *
 * Tested by libs/internal/storage/metrics-store/src/deletion/delete-series.contract.spec.ts.
 */
import { createHash } from 'node:crypto';
import type { Keyspace } from './keyspace.ts';
import type { LogPosition } from './log-position.ts';
import { DEFAULT_RETENTION, lifetimeMsOf } from './retention.ts';
import type { Script, ScriptCall } from './script.ts';

export const SERIES_FENCE_FIELDS = { raw: 'series_fence', packed: 'packed_series_fence' } as const;

/** A step of a series deletion in one tier of one host. */
export interface HostStep {
  readonly hostId: string;
  readonly tier: keyof typeof SERIES_FENCE_FIELDS;
  readonly step: LogPosition;
}

/** A compare-and-set of a string, or of a field of a hash. */
export interface Replacement {
  readonly key: string;
  readonly field?: string;
  readonly expected: Uint8Array;
  /** Undefined removes the string or the field. */
  readonly value: Buffer | string | undefined;
  /** For a raw report: its host's index. A removal then deletes the whole key, and its entry in the index. */
  readonly indexKey?: string;
  /** Another field of the hash and its new value. */
  readonly companion?: readonly [field: string, value: string];
}

/** Returns Lua for invariant 1. The arguments are Lua expressions. The position is the last ARGV. */
export function seriesFenceCheck(fence: string, log: string): string {
  return `if ${fence} then
  local position, fencedLog = string.match(${fence}, '^(%S+) (.*)$')
  if fencedLog == ${log} and tonumber(ARGV[#ARGV]) < (tonumber(position) or 0) then
    return redis.error_reply('FENCED series of this host were deleted after the data was read; retry')
  end
end`;
}

/** The last argument of a script that has {@link seriesFenceCheck}. */
export function seriesFenceArg(logged: LogPosition | undefined): string {
  return String(logged?.maskedIndex ?? logged?.index ?? 0);
}

/** Returns the position with which a step rewrites data. */
export function rewritePosition({ log, index }: LogPosition): LogPosition {
  return { log, index: index - 1, maskedIndex: index - 0.5 };
}

// KEYS: host. ARGV: field, log, host ttl, position.
export const FENCE_SERIES: Script = {
  name: 'ringwatchFenceSeries',
  lua: `
local fence = redis.pcall('HGET', KEYS[1], ARGV[1])
if type(fence) == 'table' then return string.find(fence.err, 'WRONGTYPE') and 1 or fence end
local position, log = string.match(fence or '', '^(%S+) (.*)$')
if log == ARGV[2] and tonumber(ARGV[4]) < (tonumber(position) or 0) then return 0 end
if string.find(log or '', ARGV[2] .. '+', 1, true) == 1 then return 0 end
redis.call('HSET', KEYS[1], ARGV[1], ARGV[4] .. ' ' .. ARGV[2])
if redis.call('PTTL', KEYS[1]) < 0 then redis.call('PEXPIRE', KEYS[1], ARGV[3]) end
return 1
`,
};

/** Builds a {@link FENCE_SERIES} call. The reply is 0 if the fence is past the position, and otherwise 1. */
export function fenceSeriesCall(
  keyspace: Keyspace,
  { hostId, tier, step }: HostStep,
  phase: 'begin' | 'end',
): ScriptCall {
  const position = phase === 'begin' ? seriesFenceArg(rewritePosition(step)) : String(step.index);
  const ttlMs = String(lifetimeMsOf('host', DEFAULT_RETENTION));
  return { keys: [keyspace.host(hostId)], args: [SERIES_FENCE_FIELDS[tier], step.log, ttlMs, position] };
}

// KEYS: host, key, [index]
// ARGV: fence field, log, field, SHA-1 of the expected value, value, companion field, its value, position
export const REPLACE_VALUE: Script = {
  name: 'ringwatchReplaceValue',
  lua: `
local seen = redis.pcall('HMGET', KEYS[1], ARGV[1], 'log', 'deleted', 'packed_log', 'packed_deleted')
if seen.err and not string.find(seen.err, 'WRONGTYPE') then return seen end
${seriesFenceCheck('seen[1]', 'ARGV[2]')}
-- A later deletion of the host removes the fence, and all data that this step covers.
for at = 2, 4, 2 do
  if seen[at] == ARGV[2] and tonumber(ARGV[8]) < (tonumber(seen[at + 1] or '') or -1) then return 1 end
end
local field, value = ARGV[3], ARGV[5]
local stored
if field == '' then stored = redis.call('GET', KEYS[2]) else stored = redis.call('HGET', KEYS[2], field) end
if not stored or redis.sha1hex(stored) ~= ARGV[4] then return 0 end
if value == '' and KEYS[3] then
  redis.call('UNLINK', KEYS[2])
  redis.call('ZREM', KEYS[3], KEYS[2])
elseif value == '' and field == '' then
  redis.call('UNLINK', KEYS[2])
elseif value == '' then
  redis.call('HDEL', KEYS[2], field)
elseif field == '' then
  redis.call('SET', KEYS[2], value, 'KEEPTTL')
else
  redis.call('HSET', KEYS[2], field, value)
  if ARGV[6] ~= '' then redis.call('HSET', KEYS[2], ARGV[6], ARGV[7]) end
end
return 1
`,
};

/** Builds a {@link REPLACE_VALUE} call. The reply is 0 if the stored value has changed, and otherwise 1. */
export function replaceValueCall(
  keyspace: Keyspace,
  { hostId, tier, step }: HostStep,
  replacement: Replacement,
): ScriptCall {
  const { key, field = '', expected, value = '', indexKey, companion = ['', ''] } = replacement;
  const digest = createHash('sha1').update(expected).digest('hex');
  const position = seriesFenceArg(rewritePosition(step));
  return {
    keys: [keyspace.host(hostId), key, ...(indexKey === undefined ? [] : [indexKey])],
    args: [SERIES_FENCE_FIELDS[tier], step.log, field, digest, value, ...companion, position],
  };
}
