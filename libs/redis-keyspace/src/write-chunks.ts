/**
 * Writes one host's chunks for one window, as a compare-and-set.
 *
 * 1. The stored value is compared by its length and its last four bytes, the checksum of its last chunk. On a
 *    mismatch the script returns the stored value, and the writer merges it with its own and retries.
 * 2. A key's lifetime follows from its content, so rewriting or merging never extends it. Windows written
 *    under a longer retention keep that retention.
 * 3. Reports logged before the host's deletion are never written, even if only the raw tier has applied the
 *    deletion so far.
 * 4. The host's latest-report metadata changes only for a newer report. The metadata also records the first
 *    and last window, which readers use to find the history.
 * 5. A value of the wrong type is never overwritten, and neither is a history with another window width.
 *
 * Tested by libs/redis-keyspace/src/redis-keyspace.contract.spec.ts.
 */
import { assert, Fault } from '@ringwatch/kernel';
import { seriesFenceArg, seriesFenceCheck } from './delete-series.ts';
import type { Keyspace } from './keyspace.ts';
import { positionArgs, type LogPosition } from './log-position.ts';
import { lifetimeMsOf, retentionFor } from './retention.ts';
import type { Script, ScriptCall } from './script.ts';
import { formatSeconds } from './seconds.ts';
import type { StoredReport } from './write-reports.ts';

/** The concatenated chunks of one host and window, or undefined if the key does not exist. */
export type StoredChunks = Buffer | undefined;

/** The input of one call. */
export interface HostChunks {
  readonly hostId: string;
  /** Start of the window, Unix seconds. */
  readonly window: number;
  /** Window width. It must be the same for all windows of a host. */
  readonly windowSeconds: number;
  /** Retention of each report, counted from its timestamp. */
  readonly lifetimeSeconds: number;
  /** The value that the writer expects to be stored. */
  readonly known: KnownChunks;
  readonly chunks: Buffer;
  /** True to append `chunks` to the stored value, false to replace it. */
  readonly isAppended: boolean;
  /** Remaining lifetime of the chunks, in milliseconds. */
  readonly leftMs: number;
  /** The newest report in the chunks. */
  readonly newest: StoredReport;
  /** Timestamp of the oldest report, in Unix seconds. */
  readonly oldest: number;
  /** Labels of the newest report as JSON. If absent, the stored labels are kept. */
  readonly labels?: string | undefined;
  /** Schema hash of the newest report. */
  readonly schema: string;
  /** The log position of the reports. Absent for a writer without a log. */
  readonly logged?: LogPosition | undefined;
}

/** Identifies a stored value by its length and its last bytes; see {@link knownChunks}. */
export interface KnownChunks {
  readonly bytes: number;
  readonly end: Buffer;
}

/**
 * - `expired`: the host was deleted after these reports were logged.
 * - `refused`: the key holds a value of the wrong type.
 * - `other windows`: the host's history has a different window width.
 * - `{ stored }`: the comparison failed, and this is the stored value.
 */
export type WriteChunksOutcome =
  | 'written'
  | 'expired'
  | 'refused'
  | 'other windows'
  | { readonly stored: StoredChunks };

/** Number of trailing bytes that are compared. */
export const KNOWN_END_BYTES = 4;

// KEYS: chunks, host
// ARGV: known bytes, known end, chunks, appended, left, log, index, host ttl, window, newest, oldest, codec,
//       data, labels, schema, lifetime, width of the windows, masked index
export const WRITE_CHUNKS: Script = {
  name: 'ringwatchWriteChunks',
  lua: `
local bytes = redis.pcall('STRLEN', KEYS[1])
if type(bytes) ~= 'number' then return string.find(bytes.err, 'WRONGTYPE') and -3 or bytes end
local seen = redis.pcall('HMGET', KEYS[2], 'first_seen', 'last_seen', 'log', 'deleted',
  'packed_log', 'packed_deleted', 'packed_written', 'packed_first', 'packed_last', 'packed_window',
  'packed_lifetime', 'packed_series_fence')
if seen.err and not string.find(seen.err, 'WRONGTYPE') then return seen end
${seriesFenceCheck('seen[12]', 'ARGV[6]')}
local index, isSameLog = tonumber(ARGV[7]), seen[5] == ARGV[6]
if ARGV[6] ~= '' then
  for at = 3, 5, 2 do
    if seen[at] == ARGV[6] and index <= (tonumber(seen[at + 1] or '') or -1) then return -4 end
    if string.find(seen[at] or '', ARGV[6] .. '+', 1, true) == 1 then return -4 end
  end
end
if (seen[10] or ARGV[17]) ~= ARGV[17] then return -5 end
local isKnown = bytes == tonumber(ARGV[1])
if isKnown and bytes > 0 then
  isKnown = redis.call('GETRANGE', KEYS[1], -${KNOWN_END_BYTES}, -1) == ARGV[2]
end
if not isKnown then return redis.call('GET', KEYS[1]) or '' end
local left = tonumber(ARGV[5])
if bytes > 0 then left = math.max(left, redis.call('PTTL', KEYS[1])) end
if ARGV[4] == '1' then
  redis.call('APPEND', KEYS[1], ARGV[3])
  redis.call('PEXPIRE', KEYS[1], left)
else
  redis.call('SET', KEYS[1], ARGV[3], 'PX', left)
end
if seen.err then return 1 end
local first, last, newest = tonumber(seen[1] or ''), tonumber(seen[2] or ''), tonumber(ARGV[10])
local fields = {}
local function set(name, value) fields[#fields + 1], fields[#fields + 2] = name, value end
if not last or newest > last then
  set('last_seen', ARGV[10])
  set('latest_codec', ARGV[12])
  set('latest', ARGV[13])
  set('schema', ARGV[15])
  if ARGV[14] ~= '' then set('labels', ARGV[14]) end
end
if not first or tonumber(ARGV[11]) < first then set('first_seen', ARGV[11]) end
local window = tonumber(ARGV[9])
local begun = tonumber(seen[8] or '') or math.huge
-- Data that was written under a longer retention keeps that retention.
local known, width = tonumber(seen[11] or '') or 0, tonumber(ARGV[17])
local lifetime = math.max(known, tonumber(ARGV[16]))
if lifetime > known then set('packed_lifetime', string.format('%.0f', lifetime)) end
-- A window from the future must not hide the present. The remaining lifetime gives the writer's time.
local now = window + ARGV[16] - ARGV[5] / 1000
local expired = math.floor((math.min(window - lifetime, now) - lifetime) / width) * width
local firstWindow = math.max(math.min(window, begun), expired)
if firstWindow ~= begun then set('packed_first', string.format('%.0f', firstWindow)) end
if not seen[10] then set('packed_window', ARGV[17]) end
if window > (tonumber(seen[9] or '') or -math.huge) then set('packed_last', ARGV[9]) end
if ARGV[6] ~= '' and not isSameLog then
  set('packed_log', ARGV[6])
  set('packed_deleted', '')
end
if ARGV[6] ~= '' and (not isSameLog or index > (tonumber(seen[7] or '') or -1)) then
  set('packed_written', ARGV[7])
end
if #fields > 0 then redis.call('HSET', KEYS[2], unpack(fields)) end
if redis.call('PTTL', KEYS[2]) < tonumber(ARGV[8]) then redis.call('PEXPIRE', KEYS[2], ARGV[8]) end
return 1
`,
};

/** Returns the length and trailing bytes that {@link WRITE_CHUNKS} compares. */
export function knownChunks(stored: StoredChunks): KnownChunks {
  return { bytes: stored?.length ?? 0, end: Buffer.from(stored?.subarray(-KNOWN_END_BYTES) ?? []) };
}

/**
 * Builds a {@link WRITE_CHUNKS} call.
 * @throws {Fault} `invalid_argument`, reason `key_profile_unsupported`, for the `tagged-day` profile.
 */
export function writeChunksCall(keyspace: Keyspace, write: HostChunks): ScriptCall {
  const { hostId, window, known, chunks, newest, logged, lifetimeSeconds } = write;
  const retention = retentionFor(lifetimeSeconds * 1_000);
  if (keyspace.profile === 'tagged-day') {
    const detail =
      'cannot write chunks with the deprecated key profile "tagged-day": ' +
      'a chunk must share a hash slot with its host; use "tagged"';
    throw new Fault('invalid_argument', detail, { reason: 'key_profile_unsupported' });
  }
  return {
    keys: [keyspace.chunk(hostId, window), keyspace.host(hostId)],
    args: [
      String(known.bytes),
      known.end,
      chunks,
      write.isAppended ? '1' : '0',
      String(Math.max(1, Math.ceil(write.leftMs))),
      ...positionArgs(logged),
      String(lifetimeMsOf('host', retention)),
      formatSeconds(window),
      formatSeconds(newest.timestamp),
      formatSeconds(write.oldest),
      newest.codec,
      newest.data,
      write.labels ?? '',
      write.schema,
      formatSeconds(lifetimeSeconds),
      formatSeconds(write.windowSeconds),
      seriesFenceArg(logged),
    ],
  };
}

const OUTCOMES: Readonly<Record<number, WriteChunksOutcome>> = {
  1: 'written',
  [-3]: 'refused',
  [-4]: 'expired',
  [-5]: 'other windows',
};

/** Decodes the binary reply of {@link WRITE_CHUNKS}. */
export function readWriteChunks(reply: unknown): WriteChunksOutcome {
  if (Buffer.isBuffer(reply)) return { stored: reply.length === 0 ? undefined : reply };
  const outcome = OUTCOMES[Number(reply)];
  assert(outcome !== undefined, `unexpected writeChunks reply: ${String(reply)}`);
  return outcome;
}
