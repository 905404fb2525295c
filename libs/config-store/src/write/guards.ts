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
import { QUERY_DOCUMENTS_MAX } from '../families.ts';
import { advanceHead, decodeHead, EMPTY_HEAD, encodeHead, headKeyOf, type FamilyHead } from '../layout.ts';
import type { Namespace } from '../namespace.ts';
import { exists, isDeletable, type Change, type Read } from './change.ts';
import { listFamily, readDocuments, readFamily, type DocumentKv } from './read-documents.ts';
import { QUERY_REFERENCE, storageInUse, targetMissing, targetOf } from './references.ts';

/** @throws {Fault} `resource_exhausted`, reason `family_full`, if `count` keys exceed the family's limit. */
export function checkCount(namespace: Namespace, family: string, count: number): void {
  const max = namespace.definitionOf(family).documentsMax;
  if (count <= max) return;
  const detail = `family ${family} is full (limit ${max} documents, deleted ones included)`;
  throw new Fault('resource_exhausted', detail, { reason: 'family_full' });
}

/**
 * Checks `changes`, and returns the operations on heads that must be part of their transaction.
 * @throws {Fault} `family_full`, `query_storage_missing`, `query_storage_in_use`.
 */
export async function guard(store: DocumentKv, changes: readonly Change[]): Promise<readonly KvOperation[]> {
  const { namespace } = store;
  const queryChanges = changes.filter(({ family }) => namespace.kindOf(family) === 'query');
  const heads = await guardQueryFamilies(store, queryChanges);
  for (const [family, own] of Map.groupBy(changes, (change) => change.family)) {
    const kind = namespace.kindOf(family);
    const created = createdBy(own);
    if (kind === 'dashboards') await checkDashboardCapacity(store, own);
    else if (created > 0 && kind !== 'query')
      checkCount(namespace, family, (await countKeys(store, family)) + created);
  }
  return heads;
}

async function guardQueryFamilies(
  store: DocumentKv,
  changes: readonly Change[],
): Promise<readonly KvOperation[]> {
  const of = (family: string): readonly Change[] => changes.filter((change) => change.family === family);
  const deleted = of('query-storages').filter(({ text }) => text === undefined);
  const heads = await Promise.all([
    headOperations(store, 'query-storages', of('query-storages'), of('query-routes').length > 0),
    headOperations(store, 'query-routes', of('query-routes'), deleted.length > 0),
  ]);
  await checkStorages(store, changes);
  if (deleted.length > 0) await checkUnused(store, deleted, of('query-routes'));
  return heads.flat();
}

/** The operation that updates a head for a purged tombstone. The relay repairs an unreadable head. */
export async function shrinkHead(kv: KvStore, family: string): Promise<readonly KvOperation[]> {
  const entry = await kv.get(headKeyOf(family));
  const head = decodeHead(entry);
  if (entry === undefined || head === undefined) return [];
  const value = encodeHead({ ...head, count: Math.max(0, head.count - 1) });
  return [{ kind: 'put', key: entry.key, value, cas: entry.modifyIndex }];
}

async function headOperations(
  store: DocumentKv,
  family: string,
  changes: readonly Change[],
  isDependency: boolean,
): Promise<readonly KvOperation[]> {
  if (changes.length === 0 && !isDependency) return [];
  const key = headKeyOf(family);
  const entry = await store.kv.get(key);
  const cas = entry?.modifyIndex ?? 0;
  if (changes.length === 0) return [{ kind: 'check', key, index: cas }];
  const created = createdBy(changes);
  const isFirst = entry === undefined && created === changes.length;
  // A lost head restarts at its ModifyIndex, so that readers see a jump and list the family.
  let head: FamilyHead =
    decodeHead(entry) ??
    (isFirst ? EMPTY_HEAD : { sequence: cas, count: await countKeys(store, family), recent: [] });
  if (created > 0 && head.count + created > QUERY_DOCUMENTS_MAX) {
    // Keys that were deleted directly in Consul may still be counted.
    head = { ...head, count: await countKeys(store, family) };
    checkCount(store.namespace, family, head.count + created);
  }
  const keys = changes.map((change) => change.key);
  return [{ kind: 'put', key, value: encodeHead(advanceHead(head, keys, created)), cas }];
}

async function checkDashboardCapacity(store: DocumentKv, changes: readonly Change[]): Promise<void> {
  const { entries } = await listFamily(store, 'dashboards');
  const created = createdBy(changes);
  if (created > 0) checkCount(store.namespace, 'dashboards', entries.length + created);
  const storedBytes = entries.reduce((sum, entry) => sum + documentBytesOf(entry), 0);
  checkDashboardBytes(storedBytes, changes);
}

async function checkStorages(store: DocumentKv, changes: readonly Change[]): Promise<void> {
  const { family, target } = QUERY_REFERENCE;
  const keys = new Set(
    changes.flatMap((one) => (one.family === family && targetOf(QUERY_REFERENCE, one.text)) || []),
  );
  for (const { key, text } of changes.filter((change) => change.family === target))
    if (keys.delete(key) && text === undefined) throw targetMissing(QUERY_REFERENCE, key);
  const names = [...keys].map((key) => ({ family: target, key }));
  const missing = (await readDocuments(store, names)).find(({ read }) => !exists(read));
  if (missing !== undefined) throw targetMissing(QUERY_REFERENCE, missing.key);
}

async function checkUnused(
  store: DocumentKv,
  deletions: readonly Change[],
  own: readonly Change[],
): Promise<void> {
  const stored = await readFamily(store, 'query-routes');
  const targets = new Map(
    [...stored].map(([key, read]) => [key, targetOf(QUERY_REFERENCE, (read.document ?? read.lost)?.text)]),
  );
  for (const { key, text } of own) targets.set(key, targetOf(QUERY_REFERENCE, text));
  for (const { key: storage, read } of deletions) {
    // A release reads no document, and must succeed whichever query family is released first.
    const isRelease = !isDeletable(read);
    const routes = [...targets]
      .flatMap(([key, target]) => (target === storage ? [key] : []))
      .filter((key) => !isRelease || stored.get(key)?.lost === undefined);
    if (routes.length > 0) throw storageInUse(storage, routes);
  }
}

export function countStored(reads: ReadonlyMap<string, Read>): number {
  return [...reads.values()].filter(({ cas }) => cas !== 0).length;
}

export function createdBy(changes: readonly Change[]): number {
  return changes.filter(({ read }) => read.cas === 0).length;
}

/** Concurrent transactions share a listing. */
const keyCounts = new WeakMap<KvStore, SingleFlight<number>>();

function countKeys(store: DocumentKv, family: string): Promise<number> {
  const counts = keyCounts.getOrInsertComputed(store.kv, () => new SingleFlight<number>());
  return counts.run(
    store.namespace.kvKeyOf(family, ''),
    async () => (await listFamily(store, family)).entries.length,
  );
}
