/**
 * Writes query storages to bk-monitor's Consul paths. The version key, which readers watch, changes in the
 * same transaction as the storages. Our entries carry a KV flag that a write by bk-monitor resets, and only
 * entries with that flag are deleted.
 */
import type { KvEntry, KvOperation, KvStore } from '@ringwatch/consul-client';
import { Fault, type Clock } from '@ringwatch/kernel';
import { readCredentials } from '@ringwatch/redis-client';
import type { FamilyValue } from '../families.ts';
import type { FollowedDocuments } from '../storages/followed-documents.ts';
import { encodeStorage } from './formats.ts';
import { batchesOf, type OutputTarget } from './output.ts';

/** The ASCII codes of "ring". */
const OWNER_FLAG = 0x72_69_6e_67;
const BATCH_STORAGES = 30;

export interface StorageTargetOptions {
  readonly documents: FollowedDocuments;
  readonly kv: KvStore;
  /** bk-monitor's metadata path. */
  readonly root: string;
  /** If set, user names and passwords from this directory are written in clear text. */
  readonly credentialsDir?: string | undefined;
  readonly clock: Clock;
}

export class StorageTarget implements OutputTarget {
  readonly family = 'query-storages';
  readonly #options: StorageTargetOptions;
  readonly #prefix: string;
  /** The key of a storage that Consul should have. Its absence reveals an emptied Consul. */
  #canary: string | undefined;

  constructor(options: StorageTargetOptions) {
    this.#options = options;
    this.#prefix = `${options.root}/unify-query/data/storage/`;
  }

  async update(keys: readonly string[], signal: AbortSignal): Promise<void> {
    if (keys.length > BATCH_STORAGES) return this.compare(signal);
    const entries = await Promise.all(keys.map((key) => this.#options.kv.get(this.#prefix + key, signal)));
    await this.#write(new Map(keys.map((key, i) => [key, entries[i]])), signal);
  }

  async compare(signal: AbortSignal): Promise<void> {
    const { documents, kv } = this.#options;
    const { entries } = await kv.list(this.#prefix, { signal });
    const current = new Map<string, KvEntry | undefined>();
    for (const { key } of documents.list(this.family)) current.set(key, undefined);
    for (const entry of entries) current.set(entry.key.slice(this.#prefix.length), entry);
    this.#canary = undefined;
    await this.#write(current, signal);
  }

  async hasLostEntries(signal: AbortSignal): Promise<boolean> {
    return this.#canary !== undefined && (await this.#options.kv.get(this.#canary, signal)) === undefined;
  }

  /** @param current the entry in Consul, by document key. */
  async #write(current: ReadonlyMap<string, KvEntry | undefined>, signal: AbortSignal): Promise<void> {
    const { kv, root, clock } = this.#options;
    const operations: KvOperation[] = [];
    for (const [key, entry] of current) operations.push(...(await this.#operationsOf(key, entry)));
    for (const batch of batchesOf(operations, BATCH_STORAGES)) {
      const value = JSON.stringify({ time: clock.nowMs() / 1_000 });
      const version = { kind: 'put', key: `${root}/unify-query/version/storage`, value } as const;
      const [refusal] = await kv.transact([...batch, version], signal);
      if (refusal !== undefined) throw new Fault('aborted', refusal.detail);
    }
  }

  async #operationsOf(documentKey: string, entry: KvEntry | undefined): Promise<KvOperation[]> {
    const { documents } = this.#options;
    const key = this.#prefix + documentKey;
    const cas = entry?.modifyIndex ?? 0;
    const isOurs = entry?.flags === OWNER_FLAG;
    const storage = documents.get(this.family, documentKey).value;
    if (storage === undefined)
      return isOurs && (await documents.isAbsent(this.family, documentKey))
        ? [{ kind: 'delete', key, cas }]
        : [];
    const value = this.#encode(storage);
    if (value === undefined) return [];
    this.#canary ??= key;
    return isOurs && entry.value.toString() === value
      ? []
      : [{ kind: 'put', key, value, cas, flags: OWNER_FLAG }];
  }

  /** Returns undefined while the credentials file is unusable, which the credentials check reports. */
  #encode(storage: FamilyValue<'query-storages'>): string | undefined {
    const { credentialsDir } = this.#options;
    if (credentialsDir === undefined || storage.credentials === undefined) return encodeStorage(storage);
    try {
      return encodeStorage(storage, readCredentials(credentialsDir, storage.credentials));
    } catch {
      return undefined;
    }
  }
}
