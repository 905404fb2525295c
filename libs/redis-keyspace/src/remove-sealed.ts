/**
 * The scripts that remove a host's packed history once a bucket has it.
 *
 * 1. A value is removed only if it is unchanged, and if the host has had no deletion since it was read. The
 *    same bytes may have been sent again, and a tombstone hides them in the block.
 * 2. The host's metadata gets the log position that lists the block, so a lagging reader knows to wait.
 * 3. The first write is a removal, so the scripts also run when Redis is out of memory.
 *
 * Tested by libs/internal/storage/sealing/src/buckets/shared-model.contract.spec.ts.
 */
import { createHash } from 'node:crypto';
import type { Keyspace } from './keyspace.ts';
import { positionArgs, type LogPosition } from './log-position.ts';
import { DEFAULT_RETENTION, lifetimeMsOf } from './retention.ts';
import type { Script, ScriptCall } from './script.ts';
import { formatSeconds } from './seconds.ts';

/** The field of a host's metadata for invariant 2: an index, a space and the name of the log. */
export const SEALED_FIELD = 'packed_sealed';

export interface SealedValue {
  readonly hostId: string;
  /** `summaries` and `rollups` are a day of the hourly rollups of reports, and of imported series. */
  readonly kind: 'chunks' | 'pages' | 'summaries' | 'rollups';
  /** Unix seconds. */
  readonly start: number;
  /** The value as it was read. For pages, it is their directory. */
  readonly expected: Uint8Array;
  /** The distinct schemas of pages. */
  readonly schemaHashes: readonly string[];
}

// KEYS: host, value, index of the rollup days, schema …
// ARGV: log, flushed index, index of the listing, kind, start, SHA-1 of the expected value, host ttl
export const REMOVE_SEALED: Script = {
  name: 'ringwatchRemoveSealed',
  lua: `
local seen = redis.call('HMGET', KEYS[1], 'log', 'deleted', 'packed_log', 'packed_deleted',
  'packed_series_fence', '${SEALED_FIELD}')
local log, flushed, kind = ARGV[1], tonumber(ARGV[2]), ARGV[4]
local function positionIn(text)
  local position, itsLog = string.match(text or '', '^(%S+) (.*)$')
  return itsLog == log and tonumber(position) or 0
end
for at = 1, 3, 2 do
  if seen[at] == log and flushed < (tonumber(seen[at + 1] or '') or -1) then return 0 end
  if string.find(seen[at] or '', log .. '+', 1, true) == 1 then return 0 end
end
if flushed < positionIn(seen[5]) then return 0 end
local stored
if kind == 'chunks' then
  stored = redis.call('GET', KEYS[2])
else
  stored = redis.call('HGET', KEYS[2], kind == 'summaries' and ARGV[5] or 'directory')
end
if not stored or redis.sha1hex(stored) ~= ARGV[6] then return 0 end
if kind == 'summaries' then redis.call('HDEL', KEYS[2], ARGV[5]) else redis.call('UNLINK', KEYS[2]) end
if positionIn(seen[6]) < tonumber(ARGV[3]) then
  redis.call('HSET', KEYS[1], '${SEALED_FIELD}', ARGV[3] .. ' ' .. log)
end
if redis.call('PTTL', KEYS[1]) < 0 then redis.call('PEXPIRE', KEYS[1], ARGV[7]) end
if kind == 'rollups' then redis.call('ZREM', KEYS[3], ARGV[5]) end
for i = 4, #KEYS do
  local uses = (tonumber(redis.call('HGET', KEYS[i], 'uses') or '') or 1) - 1
  if uses <= 0 then redis.call('UNLINK', KEYS[i]) else redis.call('HSET', KEYS[i], 'uses', uses) end
end
return 1
`,
};

/** @param flushed the store had the log up to here before the value was read. */
export function removeSealedCall(
  keyspace: Keyspace,
  value: SealedValue,
  flushed: LogPosition,
  listedIndex: number,
): ScriptCall {
  const { hostId, kind, start, expected, schemaHashes } = value;
  const schemas = schemaHashes.map((hash) =>
    kind === 'rollups' ? keyspace.rollupSchema(hostId, hash) : keyspace.pageSchema(hostId, hash),
  );
  const digest = createHash('sha1').update(expected).digest('hex');
  const ttlMs = String(lifetimeMsOf('host', DEFAULT_RETENTION));
  return {
    keys: [keyspace.host(hostId), keyOf(keyspace, value), keyspace.rollupDays(hostId), ...schemas],
    args: [...positionArgs(flushed), String(listedIndex), kind, formatSeconds(start), digest, ttlMs],
  };
}

function keyOf(keyspace: Keyspace, { hostId, kind, start }: SealedValue): string {
  switch (kind) {
    case 'chunks':
      return keyspace.chunk(hostId, start);
    case 'pages':
      return keyspace.pages(hostId, start);
    case 'summaries':
      return keyspace.rollup(hostId);
    case 'rollups':
      return keyspace.rollupPages(hostId, start);
  }
}

// KEYS: host, (chunks, pages) for each window. ARGV: the first of these windows.
export const SKIP_EMPTY_WINDOWS: Script = {
  name: 'ringwatchSkipEmptyWindows',
  lua: `
local seen = redis.call('HMGET', KEYS[1], 'packed_first', 'packed_window')
local first = tonumber(ARGV[1])
if tonumber(seen[1] or '') ~= first then return 0 end
local skipped = 0
for at = 2, #KEYS, 2 do
  if redis.call('EXISTS', KEYS[at], KEYS[at + 1]) > 0 then break end
  skipped = skipped + 1
end
local rest = string.format('%.0f', first + skipped * seen[2])
redis.call('HDEL', KEYS[1], 'packed_first')
redis.call('HSET', KEYS[1], 'packed_first', rest)
return skipped
`,
};

/**
 * Moves the start of a host's range of windows past those that are empty. The reply is their number.
 * @param windows consecutive, from the first window of the range on.
 */
export function skipEmptyWindowsCall(
  keyspace: Keyspace,
  hostId: string,
  windows: readonly number[],
): ScriptCall {
  const keys = windows.flatMap((window) => [keyspace.chunk(hostId, window), keyspace.pages(hostId, window)]);
  return { keys: [keyspace.host(hostId), ...keys], args: [formatSeconds(windows[0] as number)] };
}
