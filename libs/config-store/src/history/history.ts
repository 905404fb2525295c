/**
 * The version history of documents. Each document has a ring of {@link HISTORY_VERSIONS_MAX} keys. Its
 * envelope counts its revisions, so a write overwrites the oldest record without listing the others.
 *
 * A record that shares a transaction with its document has the same ModifyIndex, which is its version. Any
 * other record stores the document's index.
 *
 * Tested by history.suite.ts.
 */
import { EVICTABLE_FLAGS, type KvEntry, type KvOperation } from '@ringwatch/consul-client';
import { Fault } from '@ringwatch/kernel';
import { canonicalJson } from '../canonical-json.ts';
import type { ConfigDocument, Stamp } from '../document.ts';
import type { Namespace, NamespaceKv } from '../namespace.ts';
import type { ConfigVersion } from '../version.ts';

export const HISTORY_VERSIONS_MAX = 50;
const REASON_CHARS_MAX = 1_000;
const FORMAT = 1;

export function describeHistoryRemedy({ layout }: Namespace): string {
  return `grant the Consul token write on key_prefix "${layout.historyPrefix}"`;
}

type Named = Pick<ConfigDocument, 'family' | 'key'>;

/** One version of a document. It has either `value` or `deleted`. */
export interface HistoryVersion {
  readonly version: ConfigVersion;
  readonly value?: unknown;
  readonly deleted?: true;
  /** When it was written, Unix milliseconds. */
  readonly atMs: number;
  readonly by?: string;
  readonly reason?: string;
}

export interface HistoryRecord extends Stamp {
  /** Counts the recorded versions of the document, from 1. */
  readonly revision: number;
  /** Canonical JSON, or undefined for a deletion. */
  readonly text: string | undefined;
  /** The document's ModifyIndex. Unknown while its transaction is being built. */
  readonly index?: number | undefined;
}

/** @throws {Fault} `invalid_argument`, reason `reason_invalid`. */
export function checkReason(reason: unknown): string | undefined {
  if (reason === undefined || reason === '') return undefined;
  if (typeof reason === 'string' && reason.length <= REASON_CHARS_MAX && !/[^\P{Cc}\n\t]/u.test(reason))
    return reason;
  const detail = `reason must be one text of at most ${REASON_CHARS_MAX} characters, without control codes`;
  throw new Fault('invalid_argument', detail, { reason: 'reason_invalid' });
}

/** The operation that stores a record in its slot of the ring. */
export function putRecord(
  namespace: Namespace,
  { family, key }: Named,
  record: HistoryRecord,
): KvOperation & { kind: 'put' } {
  const { revision, text, atMs, by, reason, index } = record;
  const slot = String(revision % HISTORY_VERSIONS_MAX).padStart(2, '0');
  const content = text === undefined ? undefined : (JSON.parse(text) as unknown);
  const value = JSON.stringify({ format: FORMAT, revision, index, atMs, by, reason, value: content });
  return {
    kind: 'put',
    key: `${namespace.historyPrefixOf(family, key)}${slot}`,
    value,
    flags: EVICTABLE_FLAGS,
  };
}

/** Lists the readable records of a document, newest first. */
export async function listRecords(
  { kv, namespace }: NamespaceKv,
  { family, key }: Named,
): Promise<readonly HistoryRecord[]> {
  const { entries } = await kv.list(namespace.historyPrefixOf(family, key));
  return entries.flatMap((entry) => decodeRecord(entry) ?? []).sort((a, b) => b.revision - a.revision);
}

/** The record of a version that was written without one. */
export function recordOf({ text, atMs, by, version }: ConfigDocument, revision: number): HistoryRecord {
  return { revision, text, atMs, by, index: version.index };
}

/** The versions in `records`, newest first. The current version is included even if it has no record. */
export function versionsOf(
  records: readonly HistoryRecord[],
  current: ConfigDocument | undefined,
  epoch: number,
): readonly HistoryVersion[] {
  const isRecorded = current === undefined || records.some(({ index }) => index === current.version.index);
  const all = isRecorded ? records : [recordOf(current, 0), ...records];
  return all.slice(0, HISTORY_VERSIONS_MAX).map(({ index = 0, text, atMs, by, reason }) => ({
    version: { epoch, index },
    ...(text === undefined ? { deleted: true as const } : { value: JSON.parse(text) as unknown }),
    atMs,
    ...(by !== undefined && { by }),
    ...(reason !== undefined && { reason }),
  }));
}

/** Returns a readable record with another document index, or without one if `index` is undefined. */
export function withRecordIndex(entry: KvEntry, index: number | undefined): Buffer {
  const stored = JSON.parse(entry.value.toString()) as object;
  return Buffer.from(JSON.stringify({ ...stored, index }));
}

/** Returns undefined for an unreadable record. */
export function decodeRecord(entry: KvEntry): HistoryRecord | undefined {
  try {
    const stored = JSON.parse(entry.value.toString()) as Record<string, unknown>;
    const { format, revision, index = entry.modifyIndex, atMs, by, reason, value } = stored;
    if (format !== FORMAT || !isRevision(revision) || !isRevision(index) || typeof atMs !== 'number')
      return undefined;
    return {
      revision,
      index,
      atMs,
      text: value === undefined ? undefined : canonicalJson(value),
      by: typeof by === 'string' ? by : undefined,
      reason: typeof reason === 'string' ? reason : undefined,
    };
  } catch {
    return undefined;
  }
}

/** The revision in a document's envelope, or undefined if the version was written without a record. */
export function revisionOf(entry: KvEntry): number | undefined {
  try {
    const { revision } = JSON.parse(entry.value.toString()) as Record<string, unknown>;
    return isRevision(revision) ? revision : undefined;
  } catch {
    return undefined;
  }
}

function isRevision(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0;
}
