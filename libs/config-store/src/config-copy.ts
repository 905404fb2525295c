/**
 * The interface of the copy of all documents. It has two implementations, Redis and memory (for tests and
 * tools), and one contract suite.
 *
 * 1. A document changes only to a later version. Different content at the same version is repaired.
 * 2. Subscribers are notified after each change is applied. A notification is only a hint and may be lost.
 *
 * Tested by libs/config-store/src/config-copy.suite.ts.
 */
import { Fault } from '@ringwatch/kernel';
import type { ConfigMessage, FenceOutcome } from '@ringwatch/redis-keyspace';
import { hashOf } from './canonical-json.ts';
import type { ConfigDocument } from './document.ts';
import { isQueryFamily } from './families.ts';
import type { Namespace } from './namespace.ts';
import { compareVersions, NO_VERSION } from './version.ts';

export interface CopyListener {
  /** A document was changed. */
  readonly onMessage: (message: ConfigMessage) => void;
  /** The subscription was established or restored. Earlier messages may have been lost. */
  readonly onSubscribed: () => void;
  /** The connection was lost. */
  readonly onDisconnected?: () => void;
}

/** The data about the copy that is small enough to poll. */
export interface CopyState {
  /** The revision of each query family that was ever changed. It increases by one with each change. */
  readonly revisions: Readonly<Record<string, number>>;
  /** The text of the last {@link ConfigCopy.confirm}. */
  readonly confirmation: string | undefined;
}

export interface ConfigCopy {
  /** The prefix of its keys, or '' for none. Absent if it shares its storage with no other copy. */
  readonly prefix?: string;
  /** Applies one document. @throws {Fault} `unavailable` while the copy cannot be reached. */
  apply(document: ConfigDocument): Promise<FenceOutcome>;
  /**
   * Returns all documents of a family, including tombstones. An invalid version becomes {@link NO_VERSION}.
   * @throws {Fault} `unavailable` while the copy cannot be reached.
   */
  read(family: string): Promise<readonly ConfigDocument[]>;
  /**
   * Purges a tombstone, unless it has changed. Subscribers are not notified.
   * @throws {Fault} `unavailable` while the copy cannot be reached.
   */
  forget(document: ConfigDocument): Promise<void>;
  /** Calls the listener until the returned function is called. */
  subscribe(listener: CopyListener): () => void;
  /** Like `read`, for those of `keys` that exist. Without it, a notification reads the whole family. */
  readDocuments?(family: string, keys: readonly string[]): Promise<readonly ConfigDocument[]>;
  /** Without it, every family is read every 5 s, and `redis-first` has no effect. */
  readState?(): Promise<CopyState>;
  /** Stores the relay's confirmation. */
  confirm?(confirmation: string): Promise<void>;
}

/**
 * Two namespaces in one copy would overwrite each other's confirmations, and their families of the same name.
 * @throws {Fault} `invalid_argument`, reason `namespace_invalid`.
 */
export function checkCopyPrefix({ redisPrefix }: Namespace, copy: ConfigCopy | undefined): void {
  if (redisPrefix === undefined || copy?.prefix === undefined || copy.prefix === redisPrefix) return;
  const detail =
    `cannot use a Redis copy with the prefix "${copy.prefix}" for the namespace ${redisPrefix}; ` +
    `create it with new RedisCopy({ url, prefix: '${redisPrefix}' })`;
  throw new Fault('invalid_argument', detail, { reason: 'namespace_invalid' });
}

/** The implementation in memory. `down` simulates an outage. */
export class MemoryCopy implements ConfigCopy {
  readonly #documents = new Map<string, ConfigDocument>();
  readonly #listeners = new Set<CopyListener>();
  #revisions: Record<string, number> = {};
  #changes = 0;
  #confirmation: string | undefined;
  #fault: Error | undefined;

  /** Deletes everything without notifying the subscribers, as FLUSHALL does. */
  clear(): void {
    this.#documents.clear();
    this.#revisions = {};
    this.#confirmation = undefined;
  }

  /** Makes every call fail with `fault`. Undefined ends the outage and notifies the subscribers. */
  down(fault: Error | undefined): void {
    this.#fault = fault;
    if (fault === undefined) for (const { onSubscribed } of this.#listeners) onSubscribed();
    else for (const { onDisconnected } of this.#listeners) onDisconnected?.();
  }

  async apply(document: ConfigDocument): Promise<FenceOutcome> {
    if (this.#fault !== undefined) throw this.#fault;
    const id = `${document.family}/${document.key}`;
    const stored = this.#documents.get(id);
    const order = stored === undefined ? 1 : compareVersions(document.version, stored.version);
    if (order < 0) return 'stale';
    if (order === 0 && stored?.text === document.text) return 'same';
    this.#documents.set(id, document);
    const { family, key, version, hash } = document;
    this.#changes += 1;
    const revision = isQueryFamily(family) ? (this.#revisions[family] ?? this.#changes) + 1 : undefined;
    if (revision !== undefined) this.#revisions[family] = revision;
    const message = { family, key, version, hash, ...(revision !== undefined && { revision }) };
    for (const { onMessage } of this.#listeners) onMessage(message);
    return 'applied';
  }

  async read(family: string): Promise<readonly ConfigDocument[]> {
    if (this.#fault !== undefined) throw this.#fault;
    return [...this.#documents.values()].filter((document) => document.family === family);
  }

  async readDocuments(family: string, keys: readonly string[]): Promise<readonly ConfigDocument[]> {
    if (this.#fault !== undefined) throw this.#fault;
    return keys.flatMap((key) => this.#documents.get(`${family}/${key}`) ?? []);
  }

  async readState(): Promise<CopyState> {
    if (this.#fault !== undefined) throw this.#fault;
    return { revisions: { ...this.#revisions }, confirmation: this.#confirmation };
  }

  async confirm(confirmation: string): Promise<void> {
    if (this.#fault !== undefined) throw this.#fault;
    this.#confirmation = confirmation;
  }

  async forget({ family, key, version }: ConfigDocument): Promise<void> {
    if (this.#fault !== undefined) throw this.#fault;
    const stored = this.#documents.get(`${family}/${key}`);
    const deleted = stored !== undefined && stored.text === undefined;
    if (deleted && compareVersions(stored.version, version) === 0) this.#documents.delete(`${family}/${key}`);
  }

  subscribe(listener: CopyListener): () => void {
    this.#listeners.add(listener);
    if (this.#fault === undefined) listener.onSubscribed();
    return () => this.#listeners.delete(listener);
  }

  /** Makes a document's version invalid. */
  garble(family: string, key: string): void {
    const id = `${family}/${key}`;
    const stored = this.#documents.get(id);
    if (stored !== undefined) this.#documents.set(id, { ...stored, version: NO_VERSION });
  }

  /** Changes a document's content without its version, as a manual edit would. */
  tamper(family: string, key: string, text: string): void {
    const id = `${family}/${key}`;
    const stored = this.#documents.get(id);
    if (stored !== undefined) this.#documents.set(id, { ...stored, text, hash: hashOf(text) });
  }
}
