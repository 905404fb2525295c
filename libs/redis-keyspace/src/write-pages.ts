/**
 * Writes one host's pages for one window, as a compare-and-set on the window's directory.
 *
 * 1. The fence and the range of windows in the host's metadata are those of `WRITE_CHUNKS`.
 * 2. A window's lifetime follows from its content, and each of its schemas lives at least as long.
 * 3. A schema counts the windows that use it, and is deleted when a merge replaces the last of them.
 * 4. A value of the wrong type is never overwritten.
 *
 * Tested by libs/internal/storage/metrics-store/src/redis/redis-pages.contract.spec.ts.
 */
import { assert } from '@ringwatch/kernel';
import { seriesFenceArg, seriesFenceCheck } from './delete-series.ts';
import type { Keyspace } from './keyspace.ts';
import { positionArgs, type LogPosition } from './log-position.ts';
import { lifetimeMsOf, retentionFor } from './retention.ts';
import type { Script, ScriptCall } from './script.ts';
import { formatSeconds } from './seconds.ts';

/** The input of one call. */
export interface HostPages {
  readonly hostId: string;
  /** Start and width of the window, in seconds. */
  readonly window: number;
  readonly windowSeconds: number;
  /** Retention of each sample, counted from its timestamp. */
  readonly lifetimeSeconds: number;
  /** Remaining lifetime of the window, in milliseconds. */
  readonly leftMs: number;
  /** The directory that must be stored; undefined if the window must not exist. */
  readonly expected: Uint8Array | undefined;
  readonly directory: Uint8Array;
  /** The number of stored pages, if `pages` are appended to them; 0 if they are replaced. */
  readonly keptPages: number;
  readonly pages: readonly Uint8Array[];
  /** Every schema that the old or the new directory names. */
  readonly schemas: readonly {
    readonly hash: string;
    /** The change in the number of windows that use the schema. */
    readonly change: number;
    /** True if the call must fail unless the schema is stored or `bytes` are given. */
    readonly isNeeded: boolean;
    readonly bytes?: Uint8Array | undefined;
  }[];
  readonly logged?: LogPosition | undefined;
  /** True for a day of rollup pages, which leaves the host's metadata unchanged. */
  readonly isRollups?: boolean;
}

/**
 * - `outdated`: the comparison failed, or a needed schema is missing.
 * - `deleted`: the host was deleted after these samples were logged.
 * - `refused`: a key holds a value of the wrong type.
 * - `other windows`: the host's history has a different window width.
 */
export type WritePagesOutcome = 'written' | 'outdated' | 'deleted' | 'refused' | 'other windows';

/** A schema outlives its windows by this time, so that a reader of a window still finds it. */
const SCHEMA_MARGIN_MS = 3_600_000;
/** A day stays in the index for this long after its start has expired. */
const DAYS_MARGIN_SECONDS = 2 * 86_400;

// KEYS: pages, host, schema …
// ARGV: expected, directory, kept pages, left, log, index, host ttl, window, lifetime, width of the windows,
//       (change, needed, bytes) for each schema, page …, masked index
// For rollup pages, the width is empty, and the host's index of days is an additional last key.
export const WRITE_PAGES: Script = {
  name: 'ringwatchWritePages',
  lua: `
local function failure(reply) return string.find(reply.err, 'WRONGTYPE') and -3 or reply end
local stored = redis.pcall('HGET', KEYS[1], 'directory')
if type(stored) == 'table' then return failure(stored) end
local seen = redis.pcall('HMGET', KEYS[2], 'log', 'deleted', 'packed_log', 'packed_deleted', 'packed_written',
  'packed_first', 'packed_last', 'packed_window', 'packed_lifetime', 'packed_series_fence')
if seen.err then return failure(seen) end
${seriesFenceCheck('seen[10]', 'ARGV[5]')}
local log, index = ARGV[5], tonumber(ARGV[6])
if log ~= '' then
  for at = 1, 3, 2 do
    if seen[at] == log and index <= (tonumber(seen[at + 1] or '') or -1) then return -4 end
    if string.find(seen[at] or '', log .. '+', 1, true) == 1 then return -4 end
  end
end
local isRollups = ARGV[10] == ''
local lastSchema = isRollups and #KEYS - 1 or #KEYS
if isRollups then
  local count = redis.pcall('ZCARD', KEYS[#KEYS])
  if type(count) == 'table' then return failure(count) end
elseif (seen[8] or ARGV[10]) ~= ARGV[10] then
  return -5
end
if (stored or '') ~= ARGV[1] then return 0 end
local uses = {}
for i = 3, lastSchema do
  uses[i] = redis.pcall('HGET', KEYS[i], 'uses')
  if type(uses[i]) == 'table' then return failure(uses[i]) end
  if not uses[i] and ARGV[3 * i + 3] == '1' and ARGV[3 * i + 4] == '' then return 0 end
end
-- The first write must be one that Redis rejects when it is out of memory, because it permits all later ones.
redis.call('HSET', KEYS[1], 'directory', ARGV[2])
local page, first = tonumber(ARGV[3]), 3 * lastSchema + 5
if page == 0 and stored then
  redis.call('UNLINK', KEYS[1])
  redis.call('HSET', KEYS[1], 'directory', ARGV[2])
end
for at = first, #ARGV - 1 do redis.call('HSET', KEYS[1], page + at - first, ARGV[at]) end
redis.call('PEXPIRE', KEYS[1], ARGV[4])
local schemaLeft = tonumber(ARGV[4]) + ${SCHEMA_MARGIN_MS}
for i = 3, lastSchema do
  local change, bytes = tonumber(ARGV[3 * i + 2]), ARGV[3 * i + 4]
  local count = uses[i] and (tonumber(uses[i]) or 1) + change or (bytes ~= '' and 1 or 0)
  if count <= 0 then
    redis.call('UNLINK', KEYS[i])
  else
    if bytes ~= '' then redis.call('HSET', KEYS[i], 'keys', bytes) end
    redis.call('HSET', KEYS[i], 'uses', count)
    if redis.call('PTTL', KEYS[i]) < schemaLeft then
      redis.call('PEXPIRE', KEYS[i], string.format('%.0f', schemaLeft))
    end
  end
end
-- A window from the future must not hide the present. The remaining lifetime gives the writer's time.
local now = ARGV[8] + ARGV[9] - ARGV[4] / 1000
if isRollups then
  redis.call('ZADD', KEYS[#KEYS], ARGV[8], ARGV[8])
  local oldest = math.min(tonumber(ARGV[8]), now) - ARGV[9] - ${DAYS_MARGIN_SECONDS}
  redis.call('ZREMRANGEBYSCORE', KEYS[#KEYS], '-inf', string.format('(%.0f', oldest))
  if redis.call('PTTL', KEYS[#KEYS]) < schemaLeft then
    redis.call('PEXPIRE', KEYS[#KEYS], string.format('%.0f', schemaLeft))
  end
  return 1
end
local window, width = tonumber(ARGV[8]), tonumber(ARGV[10])
local lifetime = math.max(tonumber(seen[9] or '') or 0, tonumber(ARGV[9]))
local expired = math.floor((math.min(window - lifetime, now) - lifetime) / width) * width
local firstWindow = math.max(math.min(window, tonumber(seen[6] or '') or math.huge), expired)
redis.call('HSET', KEYS[2], 'packed_window', ARGV[10], 'packed_lifetime', string.format('%.0f', lifetime),
  'packed_first', string.format('%.0f', firstWindow),
  'packed_last', string.format('%.0f', math.max(window, tonumber(seen[7] or '') or window)))
if log ~= '' and seen[3] ~= log then
  redis.call('HSET', KEYS[2], 'packed_log', log, 'packed_deleted', '', 'packed_written', ARGV[6])
elseif log ~= '' and index > (tonumber(seen[5] or '') or -1) then
  redis.call('HSET', KEYS[2], 'packed_written', ARGV[6])
end
if redis.call('PTTL', KEYS[2]) < tonumber(ARGV[7]) then redis.call('PEXPIRE', KEYS[2], ARGV[7]) end
return 1
`,
};

/** Builds a {@link WRITE_PAGES} call. */
export function writePagesCall(keyspace: Keyspace, write: HostPages): ScriptCall {
  const { hostId, window, lifetimeSeconds, schemas, isRollups = false } = write;
  return {
    keys: [
      isRollups ? keyspace.rollupPages(hostId, window) : keyspace.pages(hostId, window),
      keyspace.host(hostId),
      ...schemas.map(({ hash }) =>
        isRollups ? keyspace.rollupSchema(hostId, hash) : keyspace.pageSchema(hostId, hash),
      ),
      ...(isRollups ? [keyspace.rollupDays(hostId)] : []),
    ],
    args: [
      argumentOf(write.expected),
      argumentOf(write.directory),
      String(write.keptPages),
      String(Math.max(1, Math.ceil(write.leftMs))),
      ...positionArgs(write.logged),
      String(lifetimeMsOf('host', retentionFor(lifetimeSeconds * 1_000))),
      formatSeconds(window),
      formatSeconds(lifetimeSeconds),
      isRollups ? '' : formatSeconds(write.windowSeconds),
      ...schemas.flatMap(({ change, isNeeded, bytes }) => [
        String(change),
        isNeeded ? '1' : '0',
        argumentOf(bytes),
      ]),
      ...write.pages.map(argumentOf),
      seriesFenceArg(write.logged),
    ],
  };
}

function argumentOf(bytes: Uint8Array | undefined): Buffer | string {
  return bytes === undefined ? '' : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

const OUTCOMES: Readonly<Record<number, WritePagesOutcome>> = {
  1: 'written',
  0: 'outdated',
  [-3]: 'refused',
  [-4]: 'deleted',
  [-5]: 'other windows',
};

/** Decodes the reply of {@link WRITE_PAGES}. */
export function readWritePages(reply: unknown): WritePagesOutcome {
  const outcome = OUTCOMES[Number(reply)];
  assert(outcome !== undefined, `unexpected writePages reply: ${String(reply)}`);
  return outcome;
}
