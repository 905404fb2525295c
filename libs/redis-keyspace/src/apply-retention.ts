/**
 * The scripts that give stored data another retention. None creates a key, so they need no fence against
 * deletions. All begin with `PEXPIRE`, after which a Redis that is out of memory permits their other writes.
 *
 * Tested by libs/internal/storage/metrics-store/src/retention/redis-lifetimes.contract.spec.ts.
 */
import { createHash } from 'node:crypto';
import type { Keyspace } from './keyspace.ts';
import { lifetimeMsOf, retentionFor } from './retention.ts';
import type { Script, ScriptCall } from './script.ts';
import type { HostPages } from './write-pages.ts';

interface RetainedChunks {
  readonly hostId: string;
  readonly window: number;
  readonly expected: Uint8Array;
  /** The same chunks with their new retention. */
  readonly chunks: Buffer;
  readonly leftMs: number;
  readonly retentionMs: number;
}

interface RetainedReports {
  readonly hostId: string;
  readonly reports: readonly { readonly key: string; readonly timeMs: number }[];
  readonly nowMs: number;
  /** The bounds of the retention. */
  readonly minMs: number;
  readonly maxMs: number;
}

// KEYS: chunks, host. ARGV: SHA-1 of the expected value, value, left, lifetime in seconds, host ttl
export const RETAIN_CHUNKS: Script = {
  name: 'ringwatchRetainChunks',
  lua: `
local stored = redis.call('GET', KEYS[1])
if not stored or redis.sha1hex(stored) ~= ARGV[1] then return 0 end
redis.call('PEXPIRE', KEYS[1], ARGV[3])
redis.call('SET', KEYS[1], ARGV[2], 'PX', ARGV[3])
local known = tonumber(redis.call('HGET', KEYS[2], 'packed_lifetime') or '')
if known and known < tonumber(ARGV[4]) then redis.call('HSET', KEYS[2], 'packed_lifetime', ARGV[4]) end
if redis.call('PTTL', KEYS[2]) < tonumber(ARGV[5]) then redis.call('PEXPIRE', KEYS[2], ARGV[5]) end
return 1
`,
};

/** Builds a {@link RETAIN_CHUNKS} call. The reply is 0 if the stored value has changed, and otherwise 1. */
export function retainChunksCall(keyspace: Keyspace, retained: RetainedChunks): ScriptCall {
  const { hostId, window, expected, chunks, leftMs, retentionMs } = retained;
  return {
    keys: [keyspace.chunk(hostId, window), keyspace.host(hostId)],
    args: [
      createHash('sha1').update(expected).digest('hex'),
      chunks,
      String(Math.max(1, Math.ceil(leftMs))),
      String(Math.ceil(retentionMs / 1_000)),
      String(lifetimeMsOf('host', retentionFor(retentionMs))),
    ],
  };
}

// KEYS: index, host, report …. ARGV: least retention, greatest retention, age of each report …, now
export const RETAIN_REPORTS: Script = {
  name: 'ringwatchRetainReports',
  lua: `
local least, greatest, longest = tonumber(ARGV[1]), tonumber(ARGV[2]), 0
for i = 3, #KEYS do
  local left, age = redis.call('PTTL', KEYS[i]), tonumber(ARGV[i])
  if left > 0 then
    left = math.max(1, math.min(math.max(left, least - age), greatest - age))
    redis.call('PEXPIRE', KEYS[i], string.format('%.0f', left))
    longest = math.max(longest, left)
  end
end
if longest == 0 then return 1 end
if redis.call('PTTL', KEYS[1]) < longest then
  redis.call('PEXPIRE', KEYS[1], string.format('%.0f', longest))
end
-- Writes trim the index by these fields.
local seen = redis.pcall('HMGET', KEYS[2], 'retention_ms', 'retention_until')
if seen[1] then
  local keptMs = math.max(tonumber(seen[1]) or 0, least)
  local keptUntil = math.max(tonumber(seen[2] or '') or 0, tonumber(ARGV[#ARGV]) + longest)
  redis.call('HSET', KEYS[2], 'retention_ms', keptMs, 'retention_until', keptUntil)
end
return 1
`,
};

/** Builds a {@link RETAIN_REPORTS} call. */
export function retainReportsCall(keyspace: Keyspace, retained: RetainedReports): ScriptCall {
  const { hostId, reports, nowMs, minMs, maxMs } = retained;
  const agesMs = reports.map(({ timeMs }) => Math.floor(nowMs - timeMs));
  return {
    keys: [keyspace.reportIndex(hostId), keyspace.host(hostId), ...reports.map(({ key }) => key)],
    args: [minMs, Math.min(maxMs, Number.MAX_SAFE_INTEGER), ...agesMs, Math.ceil(nowMs)].map(String),
  };
}

// KEYS: pages. ARGV: expected directory
export const EXPIRE_PAGES: Script = {
  name: 'ringwatchExpirePages',
  lua: `
if redis.call('HGET', KEYS[1], 'directory') ~= ARGV[1] then return 0 end
return redis.call('PEXPIRE', KEYS[1], 0)
`,
};

/** Builds an {@link EXPIRE_PAGES} call, which replies as {@link RETAIN_CHUNKS} does. */
export function expirePagesCall(
  keyspace: Keyspace,
  { hostId, window, expected }: Pick<HostPages, 'hostId' | 'window' | 'expected'>,
): ScriptCall {
  return { keys: [keyspace.pages(hostId, window)], args: [Buffer.from(expected ?? [])] };
}
