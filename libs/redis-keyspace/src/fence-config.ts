/**
 * Applies one configuration change to the Redis copy, fenced by its version.
 *
 * 1. A document changes only to a higher version. Versions compare by epoch, then by index.
 * 2. A deletion removes the value but keeps the version and a tombstone, so that a delayed older write cannot
 *    resurrect the document.
 * 3. Value, version, tombstone, change stream and notification are updated atomically. Readers never see a
 *    partial change, and only applied changes are published.
 * 4. Repeating a version writes nothing, unless the stored content differs, in which case it is repaired.
 * 5. An invalid stored version (edited by hand) is treated as missing and is overwritten.
 * 6. All reads precede the first write, so a WRONGTYPE error on the values, versions or tombstones key leaves
 *    everything unchanged. The change stream is only an audit trail, so an error on it is ignored.
 * 7. A numbered change increments its family's revision and publishes it, so that a subscriber can detect a
 *    lost notification. An error on the revision is ignored too.
 *
 * Tested by libs/redis-keyspace/src/redis-keyspace.contract.spec.ts.
 */
import { assert } from '@ringwatch/kernel';
import { CONFIG_STREAM_LENGTH_MAX } from './key-ref.ts';
import type { Keyspace } from './keyspace.ts';
import { encodeName } from './name.ts';
import type { Script, ScriptCall } from './script.ts';

/**
 * The highest valid epoch. A new epoch starts only when the source of truth loses its state, so a higher
 * value must have been written by hand. Accepting it would block all later writes to the document.
 */
export const CONFIG_EPOCH_MAX = 1_000_000_000;
/** Maximum digits of an index, so that it is exact as a double. */
const INDEX_DIGITS_MAX = 15;
const VERSION = new RegExp(`^(0|[1-9]\\d{0,9})-(0|[1-9]\\d{0,${INDEX_DIGITS_MAX - 1}})$`);

/** A change of one document in the Redis copy. */
export interface ConfigChange {
  readonly family: string;
  readonly key: string;
  readonly version: { readonly epoch: number; readonly index: number };
  /** Hex SHA-256 of the canonical JSON. Empty for a deletion. */
  readonly hash: string;
  /** Canonical JSON; absent means deleted. */
  readonly value?: string;
  /** Time of the deletion, in Unix milliseconds. */
  readonly atMs: number;
  /** If set, the change is numbered. It gets this revision if the family has none yet. */
  readonly firstRevision?: number;
}

/** `same`: the copy already has this version. `stale`: the copy has a higher version. */
export type FenceOutcome = 'applied' | 'same' | 'stale';

/** The notification on the change channel. It is only a hint; the stored versions are authoritative. */
export interface ConfigMessage {
  readonly family: string;
  readonly key: string;
  readonly version: { readonly epoch: number; readonly index: number };
  readonly hash: string;
  /** The family's revision after a numbered change. */
  readonly revision?: number;
}

// KEYS: family, versions, tombstones, stream; for a numbered change also the state.
// ARGV: field, epoch, index, 'put' or 'delete', value, hash, time, stream length, channel, message; for a
// numbered change also the family's field in the state, and the first revision.
export const FENCE_CONFIG: Script = {
  name: 'ringwatchFenceConfig',
  lua: `
local field, epoch, index = ARGV[1], tonumber(ARGV[2]), tonumber(ARGV[3])
local stored = redis.call('HGET', KEYS[2], field)
local value = redis.call('HGET', KEYS[1], field)
local dead = redis.call('HEXISTS', KEYS[3], field) == 1
local digits = { string.match(stored or '', '^(%d+)%-(%d+)$') }
local canonical = digits[1] and not string.find(digits[1], '^0.') and not string.find(digits[2], '^0.')
if canonical and #digits[1] <= 10 and #digits[2] <= ${INDEX_DIGITS_MAX} and
  tonumber(digits[1]) <= ${CONFIG_EPOCH_MAX} then
  local storedEpoch, storedIndex = tonumber(digits[1]), tonumber(digits[2])
  if epoch < storedEpoch or (epoch == storedEpoch and index < storedIndex) then return -1 end
  if epoch == storedEpoch and index == storedIndex then
    if ARGV[4] == 'put' and value == ARGV[5] and not dead then return 0 end
    if ARGV[4] == 'delete' and not value and dead then return 0 end
  end
end
if ARGV[4] == 'put' then
  redis.call('HSET', KEYS[1], field, ARGV[5])
  redis.call('HDEL', KEYS[3], field)
else
  redis.call('HDEL', KEYS[1], field)
  redis.call('HSET', KEYS[3], field, ARGV[7])
end
redis.call('HSET', KEYS[2], field, ARGV[2] .. '-' .. ARGV[3])
-- The stream is only an audit trail, so a failed XADD (WRONGTYPE) must not fail the change.
redis.pcall('XADD', KEYS[4], 'MAXLEN', ARGV[8], '*', 'key', field, 'version', ARGV[2] .. '-' .. ARGV[3],
  'hash', ARGV[6], 'op', ARGV[4])
local message = ARGV[10]
if KEYS[5] then
  local last = redis.pcall('HGET', KEYS[5], ARGV[11])
  local revision = ARGV[12]
  if type(last) == 'string' and #last <= 15 and string.find(last, '^%d+$') then
    revision = string.format('%.0f', tonumber(last) + 1)
  end
  redis.pcall('HSET', KEYS[5], ARGV[11], revision)
  message = string.sub(message, 1, -2) .. ',"revision":' .. revision .. '}'
end
redis.call('PUBLISH', ARGV[9], message)
return 1
`,
};

/** Keys and arguments of a {@link FENCE_CONFIG} call. */
export function fenceConfigCall(keyspace: Keyspace, change: ConfigChange): ScriptCall {
  const { family, key, version, hash, value, firstRevision } = change;
  const text = `${version.epoch}-${version.index}`;
  assert(readConfigVersion(text) !== undefined, `invalid configuration version: ${text}`);
  const message: ConfigMessage = {
    family,
    key,
    version: { epoch: version.epoch, index: version.index },
    hash,
  };
  return {
    keys: [
      keyspace.config(family),
      keyspace.configVersions(family),
      keyspace.configTombstones(family),
      keyspace.configStream(family),
      ...(firstRevision === undefined ? [] : [keyspace.configState()]),
    ],
    args: [
      encodeName(key),
      String(version.epoch),
      String(version.index),
      value === undefined ? 'delete' : 'put',
      value ?? '',
      hash,
      String(change.atMs),
      String(CONFIG_STREAM_LENGTH_MAX),
      keyspace.configChannel(),
      JSON.stringify(message),
      ...(firstRevision === undefined ? [] : [encodeName(family), String(firstRevision)]),
    ],
  };
}

/** Reads the reply of {@link FENCE_CONFIG}. */
export function readFenceConfig(reply: unknown): FenceOutcome {
  const code = Number(reply);
  assert(code === 1 || code === 0 || code === -1, `fenceConfig replied ${String(reply)}`);
  return code === 1 ? 'applied' : code === 0 ? 'same' : 'stale';
}

/**
 * Parses `epoch-index`. Returns undefined for text that ringwatch never writes: a non-canonical number, an
 * epoch above {@link CONFIG_EPOCH_MAX}, or an index of more than 15 digits.
 */
export function readConfigVersion(
  text: string,
): { readonly epoch: number; readonly index: number } | undefined {
  const match = VERSION.exec(text);
  const epoch = Number(match?.[1]);
  return match === null || epoch > CONFIG_EPOCH_MAX ? undefined : { epoch, index: Number(match[2]) };
}
