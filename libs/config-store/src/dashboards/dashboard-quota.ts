/**
 * Limits dashboards and their history to about half of the embedded Consul's 32 MiB. Otherwise they could
 * block the writes of other families and evict their history.
 *
 * Tested by dashboards.suite.ts.
 */
import { OPERATIONS_MAX, type KvEntry, type KvStore } from '@ringwatch/consul-client';
import { Fault } from '@ringwatch/kernel';
import { HISTORY_PREFIX } from '../layout.ts';
import type { Change } from '../write/change.ts';

const VALUE_FIELD = ',"value":';
const MIB = 1024 * 1024;
export const FAMILY_BYTES_MAX = 6 * MIB;
/** Includes the record of each current version. */
export const FAMILY_HISTORY_BYTES_MAX = 10 * MIB;
const FAMILY_RECORDS_MAX = 10_000;
/** The history of one dashboard must fit in a gRPC message of 4 MiB. */
export const DASHBOARD_HISTORY_BYTES_MAX = 2 * MIB;
/** A listing of several MiB may take longer than the Consul client's default timeout. */
export const LARGE_LISTING = { minTimeoutMs: 10_000 };

interface ReplacedRecord {
  readonly entry: KvEntry;
  /** The ModifyIndex of the next version's record. */
  readonly replacedAtIndex: number;
}

/** The size of a stored document's JSON, without decoding it. `value` is the last field of an envelope. */
export function documentBytesOf({ value: envelope }: KvEntry): number {
  const start = envelope.indexOf(VALUE_FIELD);
  return start === -1 ? 0 : envelope.length - start - VALUE_FIELD.length - '}'.length;
}

/** @throws {Fault} `resource_exhausted`, reason `family_full`, if `changes` grow the family too much. */
export function checkDashboardBytes(storedBytes: number, changes: readonly Change[]): void {
  let addedBytes = 0;
  for (const { text, read } of changes)
    addedBytes += Buffer.byteLength(text ?? '') - Buffer.byteLength(read.document?.text ?? '');
  const totalBytes = storedBytes + addedBytes;
  if (addedBytes <= 0 || totalBytes <= FAMILY_BYTES_MAX) return;
  const detail =
    `the write would grow the family dashboards to ${totalBytes} bytes (limit ${FAMILY_BYTES_MAX}); ` +
    'delete unused dashboards first';
  throw new Fault('resource_exhausted', detail, { reason: 'family_full' });
}

function bytesOf(entries: readonly KvEntry[]): number {
  return entries.reduce((sum, { value }) => sum + value.length, 0);
}

/** Deletes the history records that exceed the limits. */
export async function trimDashboardHistory(kv: KvStore): Promise<void> {
  const { entries } = await kv.list(`${HISTORY_PREFIX}dashboards/`, LARGE_LISTING);
  const excess = findExcess(entries);
  for (let start = 0; start < excess.length; start += OPERATIONS_MAX) {
    const batch = excess.slice(start, start + OPERATIONS_MAX);
    // A refusal means that another writer reused a key. That writer trims the history too.
    await kv.transact(batch.map(({ key, modifyIndex }) => ({ kind: 'delete', key, cas: modifyIndex })));
  }
}

/** Records go in the order of their replacement, so that the last edit of an old dashboard can be undone. */
function findExcess(entries: readonly KvEntry[]): readonly KvEntry[] {
  const excess: KvEntry[] = [];
  const replaced: ReplacedRecord[] = [];
  const newerByDashboard = new Map<string, { bytes: number; index: number }>();
  for (const entry of entries.toSorted((a, b) => b.modifyIndex - a.modifyIndex)) {
    const dashboard = entry.key.slice(0, entry.key.lastIndexOf('/'));
    const newer = newerByDashboard.get(dashboard);
    const bytes = (newer?.bytes ?? 0) + entry.value.length;
    newerByDashboard.set(dashboard, { bytes, index: entry.modifyIndex });
    if (newer === undefined) continue;
    if (bytes > DASHBOARD_HISTORY_BYTES_MAX) excess.push(entry);
    else replaced.push({ entry, replacedAtIndex: newer.index });
  }
  let keptBytes = bytesOf(entries) - bytesOf(excess);
  for (const { entry } of replaced.toSorted((a, b) => a.replacedAtIndex - b.replacedAtIndex)) {
    if (keptBytes <= FAMILY_HISTORY_BYTES_MAX && entries.length - excess.length <= FAMILY_RECORDS_MAX) break;
    excess.push(entry);
    keptBytes -= entry.value.length;
  }
  return excess;
}
