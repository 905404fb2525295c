/**
 * Copies the entries of the embedded store to a Consul that has no epoch.
 *
 * 1. Readers ignore all documents until there is an epoch, so an incomplete copy is invisible.
 * 2. Every write requires that there is still no epoch. The copy therefore never changes a visible document.
 * 3. A repeated copy skips equal entries, and removes the entries that the embedded store no longer has.
 * 4. Consul assigns new versions. The history records of a document go into separate transactions, oldest
 *    first, so that their versions stay distinct and ordered.
 *
 * Tested by carry-over-model.spec.ts and carry-over.contract.spec.ts.
 */
import { OPERATIONS_MAX, type KvEntry, type KvOperation, type KvStore } from '@ringwatch/consul-client';
import { Fault, toFault } from '@ringwatch/kernel';
import { decodeRecord, withRecordIndex } from '../history/history.ts';
import { META_KEY, HISTORY_PREFIX, idOfKvKey } from '../layout.ts';
import { BATCH_BYTES_MAX, operationBytes } from '../write/change.ts';
import { isDocumentKey, listPrefix, OWN_PREFIXES } from './embedded-contents.ts';

type Put = Extract<KvOperation, { kind: 'put' }> & { readonly value: Buffer; readonly flags: number };

const NO_EPOCH: KvOperation = { kind: 'check', key: META_KEY, index: 0 };

/** A history record, with the key of its document if it records that document's current version. */
interface StoredRecord {
  readonly entry: KvEntry;
  readonly id: string;
  readonly revision: number;
  readonly currentOf: string | undefined;
}

export class EntryCopy {
  readonly #consul: KvStore;
  readonly #entries: readonly KvEntry[];
  #stored = new Map<string, KvEntry>();

  constructor(consul: KvStore, entries: readonly KvEntry[]) {
    this.#consul = consul;
    this.#entries = entries.filter(({ key }) => key !== META_KEY);
  }

  /** Lists Consul's entries, and returns their number. */
  async listDestination(): Promise<number> {
    const listings = await Promise.all(OWN_PREFIXES.map((prefix) => this.#listIfNeeded(prefix)));
    this.#stored = new Map(listings.flat().map((entry) => [entry.key, entry]));
    return this.#stored.size;
  }

  /**
   * Call {@link listDestination} first.
   * @throws {Fault} `aborted` if another process has written to Consul since; any fault of Consul.
   */
  async run(): Promise<void> {
    const documents = this.#entries.filter(({ key }) => isDocumentKey(key));
    const records = decodeRecords(this.#entries, documents);
    const rest = this.#entries.filter(({ key }) => !isDocumentKey(key) && !key.startsWith(HISTORY_PREFIX));
    await this.#removeLeftovers();
    const earlier = records.filter(({ currentOf }) => currentOf === undefined);
    for (const round of groupByAge(earlier)) await this.#write(round.map((entry) => putRecord(entry)));
    await this.#write(documents.map((entry) => putEntry(entry, entry.value)));
    await this.listDestination();
    await this.#write(records.flatMap((record) => this.#putCurrentRecord(record)));
    // A document that is newer than its family's head would look like a manual edit.
    await this.#write(rest.map((entry) => putEntry(entry, entry.value)));
  }

  /** A policy may lack the prefixes of features that are not in use. */
  async #listIfNeeded(prefix: string): Promise<readonly KvEntry[]> {
    try {
      return await listPrefix(this.#consul, prefix);
    } catch (cause) {
      const { code, reason } = toFault(cause);
      if (code !== 'permission_denied') throw cause;
      if (!this.#entries.some(({ key }) => key.startsWith(prefix))) return [];
      const detail = `Consul denies access; grant the token of config-sync write on key_prefix "${prefix}"`;
      throw new Fault(code, detail, { reason, cause });
    }
  }

  #putCurrentRecord({ entry, currentOf }: StoredRecord): readonly Put[] {
    if (currentOf === undefined) return [];
    const document = this.#stored.get(currentOf);
    if (document === undefined) throw interferenceFault();
    return [putRecord(entry, document.modifyIndex)];
  }

  async #removeLeftovers(): Promise<void> {
    const wanted = new Set(this.#entries.map(({ key }) => key));
    const leftovers = [...this.#stored.keys()].filter((key) => !wanted.has(key));
    for (let start = 0; start < leftovers.length; start += OPERATIONS_MAX - 1) {
      const keys = leftovers.slice(start, start + OPERATIONS_MAX - 1);
      await this.#transact(keys.map((key) => ({ kind: 'delete', key })));
    }
  }

  async #write(puts: readonly Put[]): Promise<void> {
    const pending = puts.filter(({ key, value }) => !this.#stored.get(key)?.value.equals(value));
    let batch: Put[] = [];
    let batchBytes = 0;
    for (const put of pending) {
      const bytes = operationBytes(put.value.length);
      if (bytes > BATCH_BYTES_MAX) {
        await this.#writeAlone(put);
        continue;
      }
      if (batch.length === OPERATIONS_MAX - 1 || batchBytes + bytes > BATCH_BYTES_MAX) {
        await this.#transact(batch);
        batch = [];
        batchBytes = 0;
      }
      batch.push(put);
      batchBytes += bytes;
    }
    if (batch.length > 0) await this.#transact(batch);
  }

  /** Writes a value that is too large for a transaction. The compare-and-set stands in for invariant 2. */
  async #writeAlone({ key, value, flags }: Put): Promise<void> {
    const cas = this.#stored.get(key)?.modifyIndex ?? 0;
    if (!(await this.#consul.put(key, value, { flags, cas }))) throw interferenceFault();
  }

  async #transact(operations: readonly KvOperation[]): Promise<void> {
    const refusals = await this.#consul.transact([NO_EPOCH, ...operations]);
    if (refusals.length > 0) throw interferenceFault();
  }
}

function decodeRecords(entries: readonly KvEntry[], documents: readonly KvEntry[]): readonly StoredRecord[] {
  const byId = new Map(documents.map((entry) => [idOfKvKey(entry.key), entry]));
  return entries.flatMap((entry) => {
    const record = entry.key.startsWith(HISTORY_PREFIX) ? decodeRecord(entry) : undefined;
    if (record === undefined) return [];
    const id = entry.key.slice(HISTORY_PREFIX.length, entry.key.lastIndexOf('/'));
    const document = byId.get(id);
    const currentOf = document?.modifyIndex === record.index ? document?.key : undefined;
    return [{ entry, id, revision: record.revision, currentOf }];
  });
}

/** Group N has the Nth oldest record of each document. */
function groupByAge(records: readonly StoredRecord[]): readonly (readonly KvEntry[])[] {
  const groups: KvEntry[][] = [];
  const counts = new Map<string, number>();
  for (const { entry, id } of records.toSorted((a, b) => a.revision - b.revision)) {
    const position = counts.get(id) ?? 0;
    counts.set(id, position + 1);
    const group = groups[position] ?? [];
    group.push(entry);
    groups[position] = group;
  }
  return groups;
}

function putEntry({ key, flags }: KvEntry, value: Buffer): Put {
  return { kind: 'put', key, value, flags: Number(flags) };
}

/** Without `index`, the record's own ModifyIndex is its version. */
function putRecord(entry: KvEntry, index?: number): Put {
  return putEntry(entry, withRecordIndex(entry, index));
}

function interferenceFault(): Fault {
  return new Fault('aborted', 'another process wrote to Consul during the copy', {
    reason: 'write_contended',
  });
}
