/**
 * The checks of a transaction that involve other documents: capacity and references.
 *
 * For the query families, each head is read before the documents that it summarizes, and the transaction
 * requires it to be unchanged. A route and the deletion of its storage therefore cannot both commit, and a
 * family cannot overfill, even with several writers.
 *
 * Tested by query-writes.suite.ts.
 */
import type { KvOperation, KvStore } from '@ringwatch/consul-client';
import { Fault, SingleFlight } from '@ringwatch/kernel';
import { checkDashboardBytes, documentBytesOf } from '../dashboards/dashboard-quota.ts';
import { DOCUMENTS_MAX, QUERY_DOCUMENTS_MAX, RULE_DOCUMENTS_MAX, type Family } from '../families.ts';
import {
  advanceHead,
  decodeHead,
  EMPTY_HEAD,
  encodeHead,
  headKeyOf,
  isQueryFamily,
  type FamilyHead,
  type QueryFamily,
} from '../layout.ts';
import { exists, type Change } from './change.ts';
import { listFamily, readDocuments, readFamily } from './read-documents.ts';
import { QUERY_REFERENCE, storageInUse, targetMissing, targetOf } from './references.ts';

/** @throws {Fault} `resource_exhausted`, reason `family_full`, if `count` keys exceed the family's limit. */
export function checkCount(family: Family, count: number): void {
  const ownMax = family === 'alert-rules' ? RULE_DOCUMENTS_MAX : DOCUMENTS_MAX;
  const max = isQueryFamily(family) ? QUERY_DOCUMENTS_MAX : ownMax;
  if (count <= max) return;
  const detail = `family ${family} is full (limit ${max} documents, deleted ones included)`;
  throw new Fault('resource_exhausted', detail, { reason: 'family_full' });
}

/**
 * Checks `changes`, and returns the operations on heads that must be part of their transaction.
 * @throws {Fault} `family_full`, `query_storage_missing`, `query_storage_in_use`.
 */
export async function guard(kv: KvStore, changes: readonly Change[]): Promise<readonly KvOperation[]> {
  const of = (family: Family): readonly Change[] => changes.filter((change) => change.family === family);
  const deleted = of('query-storages').flatMap(({ key, text }) => (text === undefined ? [key] : []));
  const heads = await Promise.all([
    headOperations(kv, 'query-storages', of('query-storages'), of('query-routes').length > 0),
    headOperations(kv, 'query-routes', of('query-routes'), deleted.length > 0),
  ]);
  await checkStorages(kv, changes);
  if (deleted.length > 0) await checkUnused(kv, deleted, of('query-routes'));
  for (const family of new Set(changes.map((change) => change.family))) {
    const created = createdBy(of(family));
    if (family === 'dashboards') await checkDashboardCapacity(kv, of(family));
    else if (created > 0 && !isQueryFamily(family))
      checkCount(family, (await countKeys(kv, family)) + created);
  }
  return heads.flat();
}

/** The operation that updates a head for a purged tombstone. The relay repairs an unreadable head. */
export async function shrinkHead(kv: KvStore, family: QueryFamily): Promise<readonly KvOperation[]> {
  const entry = await kv.get(headKeyOf(family));
  const head = decodeHead(entry);
  if (entry === undefined || head === undefined) return [];
  const value = encodeHead({ ...head, count: Math.max(0, head.count - 1) });
  return [{ kind: 'put', key: entry.key, value, cas: entry.modifyIndex }];
}

async function headOperations(
  kv: KvStore,
  family: QueryFamily,
  changes: readonly Change[],
  isDependency: boolean,
): Promise<readonly KvOperation[]> {
  if (changes.length === 0 && !isDependency) return [];
  const key = headKeyOf(family);
  const entry = await kv.get(key);
  const cas = entry?.modifyIndex ?? 0;
  if (changes.length === 0) return [{ kind: 'check', key, index: cas }];
  const created = createdBy(changes);
  const isFirst = entry === undefined && created === changes.length;
  // A lost head restarts at its ModifyIndex, so that readers see a jump and list the family.
  let head: FamilyHead =
    decodeHead(entry) ??
    (isFirst ? EMPTY_HEAD : { sequence: cas, count: await countKeys(kv, family), recent: [] });
  if (created > 0 && head.count + created > QUERY_DOCUMENTS_MAX) {
    // Keys that were deleted directly in Consul may still be counted.
    head = { ...head, count: await countKeys(kv, family) };
    checkCount(family, head.count + created);
  }
  const keys = changes.map((change) => change.key);
  return [{ kind: 'put', key, value: encodeHead(advanceHead(head, keys, created)), cas }];
}

async function checkDashboardCapacity(kv: KvStore, changes: readonly Change[]): Promise<void> {
  const { entries } = await listFamily(kv, 'dashboards');
  const created = createdBy(changes);
  if (created > 0) checkCount('dashboards', entries.length + created);
  const storedBytes = entries.reduce((sum, entry) => sum + documentBytesOf(entry), 0);
  checkDashboardBytes(storedBytes, changes);
}

async function checkStorages(kv: KvStore, changes: readonly Change[]): Promise<void> {
  const { family, target } = QUERY_REFERENCE;
  const keys = new Set(
    changes.flatMap((one) => (one.family === family && targetOf(QUERY_REFERENCE, one.text)) || []),
  );
  for (const { key, text } of changes.filter((change) => change.family === target))
    if (keys.delete(key) && text === undefined) throw targetMissing(QUERY_REFERENCE, key);
  const names = [...keys].map((key) => ({ family: target, key }));
  const missing = (await readDocuments(kv, names)).find(({ read }) => !exists(read));
  if (missing !== undefined) throw targetMissing(QUERY_REFERENCE, missing.key);
}

async function checkUnused(kv: KvStore, storages: readonly string[], own: readonly Change[]): Promise<void> {
  const stored = await readFamily(kv, 'query-routes');
  const targets = new Map(
    [...stored].map(([key, read]) => [key, targetOf(QUERY_REFERENCE, read.document?.text)]),
  );
  for (const { key, text } of own) targets.set(key, targetOf(QUERY_REFERENCE, text));
  for (const storage of storages) {
    const routes = [...targets].flatMap(([key, target]) => (target === storage ? [key] : []));
    if (routes.length > 0) throw storageInUse(storage, routes);
  }
}

export function createdBy(changes: readonly Change[]): number {
  return changes.filter(({ read }) => read.cas === 0).length;
}

/** Concurrent transactions share a listing. */
const keyCounts = new WeakMap<KvStore, SingleFlight<number>>();

function countKeys(kv: KvStore, family: Family): Promise<number> {
  const counts = keyCounts.getOrInsertComputed(kv, () => new SingleFlight<number>());
  return counts.run(family, async () => (await listFamily(kv, family)).entries.length);
}
