/**
 * Writes documents, their history records and the heads of their families in one Consul transaction.
 *
 * 1. Every document is a compare-and-set against the version that was read.
 * 2. History never prevents a write. If Consul denies the records or has no space for them, the documents are
 * written without them, and the result gives the reason.
 * 3. A document that is too large for a transaction is written first, and its record afterwards.
 *
 * Tested by history.suite.ts and query-writes.suite.ts.
 */
import type { KvOperation } from '@ringwatch/consul-client';
import { Fault, Semaphore, toFault } from '@ringwatch/kernel';
import { hashOf } from '../canonical-json.ts';
import { trimDashboardHistory } from '../dashboards/dashboard-quota.ts';
import { encodeEnvelope, type ConfigDocument, type Stamp } from '../document.ts';
import {
  describeHistoryRemedy,
  listRecords,
  putRecord,
  recordOf,
  type HistoryRecord,
} from '../history/history.ts';
import type { FamilyKind, Namespace } from '../namespace.ts';
import type { ConfigVersion } from '../version.ts';
import { findUnrecorded, isOversized, type Change } from './change.ts';
import { guard, shrinkHead } from './guards.ts';
import { ensureEpoch, withRemedy, type DocumentKv } from './read-documents.ts';

/** Attempts while other processes change a head. Each conflict means that another write succeeded. */
const ATTEMPTS_MAX = 50;
const QUEUED_WRITES_MAX = 10_000;
const QUEUED_DASHBOARDS_MAX = 100;

type Put = KvOperation & { readonly kind: 'put' };

export interface Commit {
  readonly documents: readonly ConfigDocument[];
  /** Why the history lacks these versions. Absent if they were recorded. */
  readonly history?: string;
}

/** A change with its history records, oldest first. The last record is that of the change. */
interface Recorded extends Change {
  readonly records: readonly HistoryRecord[];
  /** True if the history was assumed to be empty without being listed. */
  readonly isAssumedNew?: boolean;
}

export class Transactions {
  /** Writes to the query families would conflict on a head, so this process sends one at a time. */
  readonly #heads = new Semaphore(1);
  /** Concurrent writes of dashboards would all pass the check of the family's size. */
  readonly #dashboards = new Semaphore(1);

  constructor(private readonly store: DocumentKv) {}

  /**
   * Commits one batch of `batchesOf`. Returns undefined if a document has changed since it was read.
   * @throws {Fault} as {@link guard}; `aborted` for contention; `unavailable` (the write may have happened).
   */
  async commit(changes: readonly Change[], stamp: Stamp): Promise<Commit | undefined> {
    if (!this.#hasKind(changes, 'dashboards')) return this.#commitInOrder(changes, stamp);
    return enqueue(this.store.namespace, this.#dashboards, QUEUED_DASHBOARDS_MAX, changes, async () => {
      const commit = await this.#commitInOrder(changes, stamp);
      // History never fails a write (invariant 2), and the next write trims it again.
      if (commit !== undefined) await trimDashboardHistory(this.store.kv).catch(() => undefined);
      return commit;
    });
  }

  #commitInOrder(changes: readonly Change[], stamp: Stamp): Promise<Commit | undefined> {
    if (!this.#hasKind(changes, 'query')) return this.#commit(changes, stamp);
    return enqueue(this.store.namespace, this.#heads, QUEUED_WRITES_MAX, changes, () =>
      this.#commit(changes, stamp),
    );
  }

  #hasKind(changes: readonly Change[], kind: FamilyKind): boolean {
    return changes.some(({ family }) => this.store.namespace.kindOf(family) === kind);
  }

  /** Removes a tombstone and its history, unless the document or its family's head has changed. */
  async purge({ family, key, version }: ConfigDocument): Promise<void> {
    const { namespace } = this.store;
    const operations: KvOperation[] = [
      // Unlike a conditional delete, the check fails for an absent key, so the count is reduced only once.
      { kind: 'check', key: namespace.kvKeyOf(family, key), index: version.index },
      { kind: 'delete', key: namespace.kvKeyOf(family, key) },
      ...(namespace.kindOf(family) === 'query' ? await shrinkHead(this.store.kv, family) : []),
    ];
    try {
      await this.store.kv.transact([
        ...operations,
        { kind: 'delete-tree', prefix: namespace.historyPrefixOf(family, key) },
      ]);
    } catch (error) {
      if (toFault(error).code !== 'permission_denied') throw error;
      await this.store.kv.transact(operations);
    }
  }

  async #commit(changes: readonly Change[], stamp: Stamp): Promise<Commit | undefined> {
    try {
      return await this.#attempt(await this.#record(changes, stamp, false), stamp);
    } catch (error) {
      const { code, reason } = toFault(error);
      if (code !== 'permission_denied' && reason !== 'kv_store_full') throw error;
      // Neither fault has written anything. If it was not caused by the history, it recurs.
      const unrecorded = changes.map((change) => ({ ...change, records: [] }));
      const commit = await this.#attempt(unrecorded, stamp);
      return commit && { ...commit, history: notRecorded(this.store.namespace, error) };
    }
  }

  async #attempt(given: readonly Recorded[], stamp: Stamp): Promise<Commit | undefined> {
    const { namespace } = this.store;
    let changes = given;
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const heads = await guard(this.store, changes);
      const epoch = await ensureEpoch(this.store);
      const oversized = changes.find((change) => isOversized(change, stamp));
      if (oversized !== undefined && heads.length === 0) return this.#writeApart(oversized, stamp, epoch);
      const documents = changes.map((change) => putDocument(namespace, change, stamp));
      const records = changes.flatMap((change) => putRecords(namespace, change));
      const refusals = await this.store.kv.transact([...documents, ...heads, ...records]);
      if (refusals.length === 0) {
        const proofs = [...documents, ...records.slice(-1), ...heads.filter((head) => head.kind === 'put')];
        const version = { epoch, index: await this.#indexOf(proofs) };
        return { documents: changes.map((change) => documentOf(change, stamp, version)) };
      }
      if (refusals.some(({ operation }) => operation < documents.length)) return undefined;
      // A document that was deleted directly in Consul has left its history behind.
      if (refusals.some(({ operation }) => operation >= documents.length + heads.length))
        changes = await this.#record(changes, stamp, true);
    }
    throw contended(ATTEMPTS_MAX);
  }

  /** Numbers the records. Only a version without a revision requires a listing of its history. */
  #record(changes: readonly Change[], stamp: Stamp, listsNew: boolean): Promise<readonly Recorded[]> {
    const recorded = changes.map(async ({ family, key, text, read }): Promise<Recorded> => {
      const change = { family, key, text, read };
      const next = (last: number): HistoryRecord => ({ ...stamp, text, revision: last + 1 });
      if (read.revision !== undefined) return { ...change, records: [next(read.revision)] };
      const previous = findUnrecorded(change);
      if (read.cas === 0 && previous === undefined && !listsNew && !isOversized(change, stamp))
        return { ...change, records: [next(0)], isAssumedNew: true };
      const [newest] = await listRecords(this.store, change);
      const last = newest?.revision ?? 0;
      if (previous === undefined || previous.version.index === newest?.index)
        return { ...change, records: [next(last)] };
      return { ...change, records: [recordOf(previous, last + 1), next(last + 1)] };
    });
    return Promise.all(recorded);
  }

  async #writeApart(change: Recorded, stamp: Stamp, epoch: number): Promise<Commit | undefined> {
    const { namespace } = this.store;
    const put = putDocument(namespace, change, stamp);
    if (!(await this.store.kv.put(put.key, put.value, { cas: change.read.cas }))) return undefined;
    const index = await this.#indexOf([put]);
    const documents = [documentOf(change, stamp, { epoch, index })];
    try {
      for (const record of change.records) {
        const { key, value, flags = 0 } = putRecord(namespace, change, { index, ...record });
        await this.store.kv.put(key, value, { flags });
      }
      return { documents };
    } catch (error) {
      return { documents, history: notRecorded(namespace, error) };
    }
  }

  /** All keys of a transaction have one ModifyIndex. Any key that still has its value reveals it. */
  async #indexOf(written: readonly Put[]): Promise<number> {
    for (const { key, value } of written) {
      const entry = await this.store.kv.get(key);
      if (entry?.value.equals(Buffer.from(value)) === true) return entry.modifyIndex;
    }
    throw new Fault('aborted', 'another writer replaced the document', { reason: 'document_superseded' });
  }
}

async function enqueue<T>(
  namespace: Namespace,
  queue: Semaphore,
  waitingMax: number,
  changes: readonly Change[],
  write: () => Promise<T>,
): Promise<T> {
  if (queue.waiting >= waitingMax) {
    const detail = `the write queue is full (limit ${waitingMax}); retry later, or use apply`;
    throw new Fault('resource_exhausted', detail, { reason: 'writes_queued', retryAfterMs: 1_000 });
  }
  return queue.run(write).catch((error: unknown) => {
    throw withRemedy(namespace, error, changes);
  });
}

export function contended(attempts: number): Fault {
  const detail = `the write conflicted with other writers ${attempts} times; retry`;
  return new Fault('aborted', detail, { reason: 'write_contended' });
}

/** The document that results from a change. */
export function documentOf(change: Change, { atMs, by }: Stamp, version: ConfigVersion): ConfigDocument {
  const { family, key, text } = change;
  const hash = text === undefined ? '' : hashOf(text);
  return { family, key, version, text, hash, atMs, ...(by !== undefined && { by }) };
}

function putDocument(
  namespace: Namespace,
  { family, key, text, read, records }: Recorded,
  stamp: Stamp,
): Put {
  const value = encodeEnvelope(text, stamp, records.at(-1)?.revision);
  return { kind: 'put', key: namespace.kvKeyOf(family, key), value, cas: read.cas };
}

function putRecords(namespace: Namespace, change: Recorded): readonly Put[] {
  const condition = change.isAssumedNew === true ? { cas: 0 } : {};
  return change.records.map((record) => ({ ...putRecord(namespace, change, record), ...condition }));
}

function notRecorded(namespace: Namespace, error: unknown): string {
  const { code, detail } = toFault(error);
  return `not recorded: ${code === 'permission_denied' ? describeHistoryRemedy(namespace) : detail}`;
}
