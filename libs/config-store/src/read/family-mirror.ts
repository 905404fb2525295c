/**
 * One family of the source of truth in memory. An entry is decoded only when it has changed. For a query
 * family, the head names the changed documents, so that only those are fetched.
 *
 * Callers read the epoch and the head before the documents. A document is then never labelled with an epoch
 * that began after it was read, and a concurrent change is fetched again with the next head.
 *
 * Tested by query-families.spec.ts.
 */
import type { KvEntry, KvListing, KvStore } from '@ringwatch/consul-client';
import { toFault } from '@ringwatch/kernel';
import { decodeEntry, type ConfigDocument } from '../document.ts';
import { changedSince, decodeHead, EMPTY_HEAD } from '../layout.ts';
import type { Namespace } from '../namespace.ts';
import type { FamilyView } from './family-view.ts';

/** Returns the entry of exactly `key` from a listing of it as a prefix. */
export function entryAt({ entries }: KvListing, key: string): KvEntry | undefined {
  return entries.find((entry) => entry.key === key);
}

export class FamilyMirror implements FamilyView {
  readonly documents = new Map<string, ConfigDocument>();
  readonly unreadable = new Map<string, string>();
  readonly prefix: string;
  readonly #entries = new Map<string, KvEntry>();
  #epoch: number | undefined;
  /** The head that the documents are current with. Undefined if the family must be listed. */
  #position: { readonly head: KvEntry | undefined } | undefined;

  constructor(
    private readonly namespace: Namespace,
    readonly family: string,
  ) {
    this.prefix = namespace.kvKeyOf(family, '');
  }

  get epoch(): number | undefined {
    return this.#epoch;
  }

  /** Requires a listing, for example after an outage, during which the store may have been restored. */
  invalidate(): void {
    this.#position = undefined;
  }

  /** The keys that changed up to `head`, or undefined if the family must be listed. */
  changedKeys(head: KvEntry | undefined): readonly string[] | undefined {
    if (this.#position === undefined) return undefined;
    const before = this.#position.head;
    if (isSameEntry(before, head)) return [];
    const [from, to] = [before === undefined ? EMPTY_HEAD : decodeHead(before), decodeHead(head)];
    if (from === undefined || to === undefined || this.#epoch === undefined) return undefined;
    if ((head?.modifyIndex ?? 0) <= (before?.modifyIndex ?? 0)) return undefined;
    if (to.sequence === from.sequence && to.recent.join() !== from.recent.join()) return undefined;
    return changedSince(to, from.sequence);
  }

  /** Fetches the result of {@link changedKeys}. Returns undefined if a document is absent or unreadable. */
  async fetch(
    kv: KvStore,
    keys: readonly string[],
    head: KvEntry | undefined,
    signal?: AbortSignal,
  ): Promise<readonly ConfigDocument[] | undefined> {
    const entries = await Promise.all(keys.map((key) => kv.get(`${this.prefix}${key}`, signal)));
    for (const [at, key] of keys.entries()) this.#set(key, entries[at]);
    if (this.#position !== undefined) this.#position = { head };
    const documents = keys.flatMap((key) => this.documents.get(key) ?? []);
    return documents.length === keys.length ? documents : undefined;
  }

  /** Replaces the contents with a listing. Returns the keys that changed, except purged tombstones. */
  replace(entries: readonly KvEntry[], epoch: number | undefined, head?: KvEntry): readonly string[] {
    const isNewEpoch = epoch !== this.#epoch;
    this.#epoch = epoch;
    this.#position = { head };
    const listed = new Map<string, KvEntry>();
    // Without an epoch there are no versions, and so no documents.
    for (const entry of epoch === undefined ? [] : entries) {
      if (entry.key.startsWith(this.prefix)) listed.set(entry.key.slice(this.prefix.length), entry);
    }
    const changed: string[] = [];
    for (const key of new Set([...listed.keys(), ...this.#entries.keys()])) {
      const entry = listed.get(key);
      const isSame = isSameEntry(entry, this.#entries.get(key));
      const isPurged = entry === undefined && this.documents.get(key)?.hash === '';
      if (!isSame && !isPurged) changed.push(key);
      if (!isSame || isNewEpoch) this.#set(key, entry);
    }
    return changed;
  }

  #set(key: string, entry: KvEntry | undefined): void {
    for (const map of [this.#entries, this.documents, this.unreadable]) map.delete(key);
    if (entry === undefined || this.#epoch === undefined) return;
    this.#entries.set(key, entry);
    try {
      this.documents.set(key, decodeEntry(this.namespace, entry, this.#epoch));
    } catch (error) {
      this.unreadable.set(key, toFault(error).detail);
    }
  }
}

/** Compares values too, because a store that lost its state may reuse an index. */
function isSameEntry(a: KvEntry | undefined, b: KvEntry | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return a.modifyIndex === b.modifyIndex && a.value.equals(b.value);
}
