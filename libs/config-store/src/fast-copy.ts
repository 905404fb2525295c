/**
 * The fast copy of all documents: Redis, or memory for tests and for tools. A port with two implementations
 * and one contract suite.
 *
 * 1. A document changes only to a later version; the same version with other content is repaired.
 * 2. A subscriber learns of each applied change, once it is applied. A message is a hint and may be
 *    lost.
 *
 * Tested by libs/config-store/src/fast-copy.suite.ts.
 */
import type { ConfigMessage, FenceOutcome } from '@ringwatch/redis-keyspace';
import { hashOf } from './canonical-json.ts';
import type { ConfigDocument } from './document.ts';
import type { Family } from './families.ts';
import { compareVersions, NO_VERSION } from './version.ts';

export interface CopyListener {
  /** A document was changed. */
  readonly onMessage: (message: ConfigMessage) => void;
  /** The subscription stands (again): messages before this moment may have been lost. */
  readonly onSubscribed: () => void;
}

export interface FastCopy {
  /** Applies one document. @throws {Fault} `unavailable` while the copy cannot be reached. */
  apply(document: ConfigDocument): Promise<FenceOutcome>;
  /**
   * All documents of a family, deleted ones too. One whose version is none of ours has {@link NO_VERSION}.
   * @throws {Fault} `unavailable` while the copy cannot be reached.
   */
  read(family: Family): Promise<readonly ConfigDocument[]>;
  /**
   * Forgets a deletion, if it is still exactly that; subscribers are not notified. @throws {Fault}
   * `unavailable` as above.
   */
  forget(document: ConfigDocument): Promise<void>;
  /** Calls the listener until the returned function is called. */
  subscribe(listener: CopyListener): () => void;
}

/** The implementation in memory. `down` simulates an outage. */
export class MemoryCopy implements FastCopy {
  readonly #documents = new Map<string, ConfigDocument>();
  readonly #listeners = new Set<CopyListener>();
  #fault: Error | undefined;

  /** Makes every call fail with `fault`; undefined ends the outage and tells the subscribers. */
  down(fault: Error | undefined): void {
    this.#fault = fault;
    if (fault === undefined) for (const { onSubscribed } of this.#listeners) onSubscribed();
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
    for (const { onMessage } of this.#listeners) onMessage({ family, key, version, hash });
    return 'applied';
  }

  async read(family: Family): Promise<readonly ConfigDocument[]> {
    if (this.#fault !== undefined) throw this.#fault;
    return [...this.#documents.values()].filter((document) => document.family === family);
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

  /** Makes a document's version one that is none of ours. */
  garble(family: Family, key: string): void {
    const id = `${family}/${key}`;
    const stored = this.#documents.get(id);
    if (stored !== undefined) this.#documents.set(id, { ...stored, version: NO_VERSION });
  }

  /** Changes a document behind the fence's back, as a careless operator would. */
  tamper(family: Family, key: string, text: string): void {
    const id = `${family}/${key}`;
    const stored = this.#documents.get(id);
    if (stored !== undefined) this.#documents.set(id, { ...stored, text, hash: hashOf(text) });
  }
}
