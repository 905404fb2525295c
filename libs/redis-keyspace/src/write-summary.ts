/**
 * Writes derived data as a compare-and-set: one part of a window's summary, or one day of a host's hourly
 * rollups.
 *
 * 1. The stored value is compared by its length and its last four bytes. On a mismatch nothing is written.
 * 2. A lifetime counts from the time that the value covers, so rewriting never extends it.
 * 3. Expired days are removed from the rollup hash when a new day is added.
 *
 * Tested by libs/internal/storage/metrics-store/src/summaries/summaries.contract.spec.ts.
 */
import type { Keyspace } from './keyspace.ts';
import type { Script, ScriptCall } from './script.ts';
import { formatSeconds } from './seconds.ts';
import { knownChunks, KNOWN_END_BYTES } from './write-chunks.ts';

/** A derived value to write, with its precondition. */
export interface DerivedValue {
  readonly bytes: Uint8Array;
  /** Remaining lifetime, in milliseconds. */
  readonly leftMs: number;
  /** The expected stored value (undefined `value`: none). If absent, the write is unconditional. */
  readonly known?: { readonly value: Uint8Array | undefined };
}

// KEYS: summary. ARGV: known bytes or '', known end, value, left
export const WRITE_SUMMARY: Script = {
  name: 'ringwatchWriteSummary',
  lua: `
if ARGV[1] ~= '' then
  if redis.call('STRLEN', KEYS[1]) ~= tonumber(ARGV[1]) then return 0 end
  if redis.call('GETRANGE', KEYS[1], -${KNOWN_END_BYTES}, -1) ~= ARGV[2] then return 0 end
end
redis.call('SET', KEYS[1], ARGV[3], 'PX', ARGV[4])
return 1
`,
};

// KEYS: rollups. ARGV: known bytes or '', known end, value, left, day, first day that is kept
export const WRITE_ROLLUP: Script = {
  name: 'ringwatchWriteRollup',
  lua: `
local there = redis.call('HGET', KEYS[1], ARGV[5]) or ''
if ARGV[1] ~= '' then
  if #there ~= tonumber(ARGV[1]) or string.sub(there, -${KNOWN_END_BYTES}) ~= ARGV[2] then return 0 end
end
redis.call('HSET', KEYS[1], ARGV[5], ARGV[3])
if redis.call('PTTL', KEYS[1]) < tonumber(ARGV[4]) then redis.call('PEXPIRE', KEYS[1], ARGV[4]) end
if there ~= '' then return 1 end
for _, day in ipairs(redis.call('HKEYS', KEYS[1])) do
  if tonumber(day) < tonumber(ARGV[6]) then redis.call('HDEL', KEYS[1], day) end
end
return 1
`,
};

/** Keys and arguments of a {@link WRITE_SUMMARY} call; the reply is 1 when it was written. */
export function writeSummaryCall(key: string, value: DerivedValue): ScriptCall {
  return { keys: [key], args: argsOf(value) };
}

/**
 * Keys and arguments of a {@link WRITE_ROLLUP} call, which replies as {@link WRITE_SUMMARY} does. Days are
 * the Unix seconds of their start.
 */
export function writeRollupCall(
  keyspace: Keyspace,
  hostId: string,
  day: number,
  firstDay: number,
  value: DerivedValue,
): ScriptCall {
  const args = [...argsOf(value), formatSeconds(day), formatSeconds(Math.max(0, firstDay))];
  return { keys: [keyspace.rollup(hostId)], args };
}

function argsOf({ bytes, leftMs, known }: DerivedValue): (string | Buffer)[] {
  const left = String(Math.max(1, Math.ceil(leftMs)));
  if (known === undefined) return ['', '', Buffer.from(bytes), left];
  const { bytes: length, end } = knownChunks(known.value && Buffer.from(known.value));
  return [String(length), end, Buffer.from(bytes), left];
}
