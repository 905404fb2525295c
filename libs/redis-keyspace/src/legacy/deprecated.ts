/** Exports of earlier releases that have a replacement. */
import { assert } from '@ringwatch/kernel';
import type { KeyKind } from '../key-ref.ts';
import type { Keyspace } from '../keyspace.ts';
import { lifetimeMsOf, type Retention } from '../retention.ts';
import type { Script, ScriptCall } from '../script.ts';
import type { WriteReportOutcome } from '../write-reports.ts';
import { DELETE_CHUNKS, deleteChunksCall } from '../delete-chunks.ts';
import { DELETE_HOST, deleteHostCall } from '../delete-host.ts';
import { PURGE_TOMBSTONE, purgeTombstoneCall } from '../purge-tombstone.ts';
import { REPAIR_INDEX, repairIndexCall } from '../repair-index.ts';

/** @deprecated Use {@link DELETE_HOST}. */
export const FORGET_HOST = DELETE_HOST;
/** @deprecated Use {@link deleteHostCall}. */
export const forgetHostCall = deleteHostCall;
/** @deprecated Use {@link DELETE_CHUNKS}. */
export const FORGET_CHUNKS = DELETE_CHUNKS;
/** @deprecated Use {@link deleteChunksCall}. */
export const forgetChunksCall = deleteChunksCall;
/** @deprecated Use {@link PURGE_TOMBSTONE}. */
export const FORGET_CONFIG = PURGE_TOMBSTONE;
/** @deprecated Use {@link purgeTombstoneCall}. */
export const forgetConfigCall = purgeTombstoneCall;
/** @deprecated Use {@link REPAIR_INDEX}. */
export const MEND_INDEX = REPAIR_INDEX;
/** @deprecated Use {@link repairIndexCall}. */
export const mendIndexCall = repairIndexCall;

/** @deprecated Use {@link WriteReportOutcome}. */
export type WriteOutcome = WriteReportOutcome;

/** Kinds of keys that had no TTL in release 529322a. */
const PERSISTENT_KINDS: ReadonlySet<KeyKind> = new Set(['host', 'hosts', 'rollup', 'watermark']);

/**
 * The TTL of a new key in milliseconds, or undefined for a key without a TTL.
 * @deprecated Use {@link lifetimeMsOf}, which also limits host, rollup and watermark keys.
 */
export function ttlMsOf(kind: KeyKind, retention: Retention): number | undefined {
  return PERSISTENT_KINDS.has(kind) ? undefined : lifetimeMsOf(kind, retention);
}

/**
 * The time, in Unix seconds, below which the members of a report index have expired.
 * @deprecated `writeReportsCall` trims the index itself, based on `nowMs`.
 */
export function trimBelow(newestFlushedSeconds: number, retention: Retention): number {
  return Math.max(0, Math.floor(newestFlushedSeconds - retention.rawMs / 1_000));
}

/** @deprecated Brokers store the flushed index in one hash field per cluster id, and ignore these fields. */
export interface Watermark {
  /** The last log index whose reports are in Redis. */
  readonly index: number;
  readonly term: number;
  /** The cluster id. */
  readonly cluster: string;
  /** The run id of the Redis server that received the flush. */
  readonly run: string;
}

/**
 * Stores a watermark unless the same cluster has stored a later one. Replies 1 if it wrote, otherwise 0.
 * KEYS: the watermark. ARGV: index, term, cluster, run.
 * @deprecated See {@link Watermark}.
 */
export const ADVANCE_WATERMARK: Script = {
  name: 'ringwatchAdvanceWatermark',
  lua: `
local stored = redis.call('HMGET', KEYS[1], 'cluster', 'index')
if stored[1] == ARGV[3] and stored[2] and tonumber(ARGV[1]) < tonumber(stored[2]) then return 0 end
redis.call('HSET', KEYS[1], 'index', ARGV[1], 'term', ARGV[2], 'cluster', ARGV[3], 'run', ARGV[4])
return 1
`,
};

/**
 * The keys and arguments of an {@link ADVANCE_WATERMARK} call.
 * @deprecated See {@link Watermark}.
 */
export function advanceWatermarkCall(
  keyspace: Keyspace,
  partition: number,
  watermark: Watermark,
): ScriptCall {
  const { index, term, cluster, run } = watermark;
  assert(Number.isSafeInteger(index) && index >= 0, `not a log index: ${index}`);
  assert(Number.isSafeInteger(term) && term >= 0, `not a term: ${term}`);
  return { keys: [keyspace.watermark(partition)], args: [String(index), String(term), cluster, run] };
}
