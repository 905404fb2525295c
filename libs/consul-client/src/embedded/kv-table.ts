/**
 * The KV table of the embedded Consul, checked against Consul 1.8.7 by a differential test. It does no I/O:
 * the owner changes a clone, persists it and then publishes it.
 *
 * 1. The index increases by one for every mutation that changes something, and only then.
 * 2. Writing an entry's current value and flags again succeeds and changes nothing.
 * 3. A deleted key leaves a tombstone with its index, so that blocking queries on its prefix see the
 * deletion.
 *    Tombstones are bounded; a listing without any entry or tombstone has the index of the whole store.
 * 4. A write that would exceed a limit first evicts the oldest entries that are marked as evictable.
 *
 * Tested by libs/consul-client/src/kv/kv-store-differential.contract.spec.ts.
 */
import { Fault } from '@ringwatch/kernel';
import { chooseEvictions } from './eviction.ts';
import { SessionTable, type Session } from './session-table.ts';
import { VALUE_BYTES_MAX, type KvEntry, type KvListing, type KvRefusal } from '../kv/kv-store.ts';

/** Maximum number of entries. */
export const ENTRIES_MAX = 50_000;
/** Maximum total size of all keys and values. */
export const TOTAL_BYTES_MAX = 32 * 1024 * 1024;
/** Maximum size of one key in UTF-8. */
export const KEY_BYTES_MAX = 1_024;
const TOMBSTONES_MAX = 4_096;

/** One mutation of Consul's KV API. `cas` works as in {@link KvStore}. */
export type KvMutation =
  | {
      readonly kind: 'put';
      readonly key: string;
      readonly value: Buffer;
      readonly flags: number | bigint;
      readonly cas?: number;
    }
  | { readonly kind: 'delete'; readonly key: string; readonly cas?: number }
  | { readonly kind: 'delete-tree'; readonly prefix: string }
  /** Writes the entry and acquires or releases its lock for a session. */
  | {
      readonly kind: 'lock' | 'unlock';
      readonly key: string;
      readonly value: Buffer;
      readonly flags: number | bigint;
      readonly session: string;
    };

/** A precondition of a transaction: an entry is unchanged, is held by a session, exists or is absent. */
type KvCondition =
  | { readonly kind: 'check'; readonly key: string; readonly index: number }
  | { readonly kind: 'check-session'; readonly key: string; readonly session: string }
  | { readonly kind: 'get'; readonly key: string }
  | { readonly kind: 'absent'; readonly key: string };

/** One operation of a transaction. */
export type KvStep = KvMutation | KvCondition;

/** The result of a transaction. If there are refusals, nothing was applied. */
export interface KvOutcome {
  readonly refusals: readonly KvRefusal[];
  /** For each step that yields an entry, the entry as of that step. */
  readonly entries: readonly { readonly step: KvStep; readonly entry: KvEntry }[];
}

/** The state of a key before a transaction, for rollback. */
interface Touched {
  readonly entry: KvEntry | undefined;
  readonly tombstone: number | undefined;
}

/** Entries by key, with the index of the last change. */
export class KvTable {
  #index: number;
  #bytes = 0;
  readonly #entries = new Map<string, KvEntry>();
  readonly #tombstones = new Map<string, number>();
  /** The keys that the current transaction has changed, if one is running. */
  #touched: Map<string, Touched> | undefined;

  /** @param sessions the sessions that may lock keys. */
  constructor(
    index = 1,
    entries: Iterable<KvEntry> = [],
    private readonly sessions = SessionTable.of(),
  ) {
    this.#index = index;
    for (const entry of entries) this.#set(entry);
  }

  /** Index of the last change. It starts at 1, because clients interpret 0 as "do not block". */
  get index(): number {
    return this.#index;
  }

  get entries(): Iterable<KvEntry> {
    return this.#entries.values();
  }

  clone(sessions: SessionTable): KvTable {
    const copy = new KvTable(this.#index, this.#entries.values(), sessions);
    for (const [key, index] of this.#tombstones) copy.#tombstones.set(key, index);
    return copy;
  }

  /** Returns an entry and the index to block on: that of the entry, its tombstone or the whole store. */
  get(key: string): { readonly entry: KvEntry | undefined; readonly index: number } {
    const entry = this.#entries.get(key);
    return { entry, index: entry?.modifyIndex ?? this.#tombstones.get(key) ?? this.#index };
  }

  list(prefix: string): KvListing {
    const entries = [...this.#entries.values()]
      .filter(({ key }) => key.startsWith(prefix))
      .map((entry) => ({ entry, bytes: byteTextOf(entry.key) }))
      .sort((a, b) => (a.bytes < b.bytes ? -1 : 1))
      .map(({ entry }) => entry);
    let index = entries.reduce((max, entry) => Math.max(max, entry.modifyIndex), 0);
    for (const [key, at] of this.#tombstones) if (at > index && key.startsWith(prefix)) index = at;
    return { entries, index: prefix === '' || index === 0 ? this.#index : index };
  }

  /**
   * Applies one mutation and returns whether its condition held, as Consul does.
   * @throws {Fault} `invalid_argument` for input that Consul rejects, `resource_exhausted` when the store is
   * full.
   */
  apply(mutation: KvMutation): boolean {
    switch (mutation.kind) {
      case 'put': {
        const { key, cas } = mutation;
        const existing = this.#entries.get(key);
        checkEntry(key, mutation.value);
        if (cas !== undefined && cas !== (existing?.modifyIndex ?? 0)) return false;
        // The session keeps the lock, but Consul resets the lock index.
        return this.#put(mutation, existing, { ...existing, lockIndex: 0 });
      }
      case 'lock':
        return this.#lock(mutation);
      case 'unlock': {
        const existing = this.#entries.get(mutation.key);
        if (existing?.session === undefined || existing.session !== mutation.session) return false;
        const { session: _, ...free } = existing;
        return this.#put(mutation, existing, free);
      }
      case 'delete': {
        const entry = this.#entries.get(mutation.key);
        if (entry === undefined) return true; // An absent key counts as deleted, whatever `cas` is.
        if (mutation.cas !== undefined && mutation.cas !== entry.modifyIndex) return false;
        this.#remove([entry]);
        return true;
      }
      case 'delete-tree':
        this.#remove(this.list(mutation.prefix).entries);
        return true;
    }
  }

  /**
   * Releases or deletes all keys of a session as one change.
   * @returns the keys.
   */
  releaseAll({ id, behavior }: Session): readonly string[] {
    const held = [...this.#entries.values()].filter(({ session }) => session === id);
    if (behavior === 'delete') this.#remove(held);
    else if (held.length > 0) {
      this.#index += 1;
      for (const { session: _, ...free } of held) this.#set({ ...free, modifyIndex: this.#index });
    }
    return held.map(({ key }) => key);
  }

  /**
   * Applies all steps atomically.
   * @throws {Fault} `resource_exhausted`, like {@link apply}.
   */
  transact(steps: readonly KvStep[]): KvOutcome {
    const before = this.#index;
    const touched = new Map<string, Touched>();
    this.#touched = touched;
    let outcome: KvOutcome | undefined;
    try {
      outcome = this.#take(steps);
      return outcome;
    } finally {
      this.#touched = undefined;
      if (outcome === undefined || outcome.refusals.length > 0) {
        for (const [key, was] of touched) this.#restore(key, was);
        this.#index = before;
      }
    }
  }

  #take(steps: readonly KvStep[]): KvOutcome {
    const refusals: KvRefusal[] = [];
    const entries: { step: KvStep; entry: KvEntry }[] = [];
    const before = this.#index;
    let after = before;
    for (const [operation, step] of steps.entries()) {
      const keys =
        step.kind === 'delete-tree' ? this.list(step.prefix).entries.map(({ key }) => key) : [step.key];
      for (const key of keys) this.#touch(key);
      this.#index = before;
      const detail = this.#refusalOf(step);
      if (detail !== undefined) refusals.push({ operation, detail });
      const entry = step.kind === 'delete-tree' ? undefined : this.#entries.get(step.key);
      if (entry !== undefined) entries.push({ step, entry });
      after = Math.max(after, this.#index);
    }
    this.#index = after;
    return { refusals, entries };
  }

  #touch(key: string): void {
    if (this.#touched?.has(key) === false)
      this.#touched.set(key, { entry: this.#entries.get(key), tombstone: this.#tombstones.get(key) });
  }

  #restore(key: string, { entry, tombstone }: Touched): void {
    this.#bytes -= this.#sizeOf(key);
    this.#entries.delete(key);
    this.#tombstones.delete(key);
    if (entry !== undefined) this.#set(entry);
    if (tombstone !== undefined) this.#tombstones.set(key, tombstone);
  }

  /**
   * Applies a step.
   * @returns Consul's error text if the step fails.
   */
  #refusalOf(step: KvStep): string | undefined {
    if (isCondition(step)) return unmet(step, this.#entries.get(step.key));
    try {
      return this.apply(step) ? undefined : refusalText(step);
    } catch (error) {
      if (error instanceof Fault && error.code !== 'resource_exhausted') return error.detail;
      throw error;
    }
  }

  #lock(mutation: Extract<KvMutation, { kind: 'lock' | 'unlock' }>): boolean {
    const { key, session } = mutation;
    checkEntry(key, mutation.value);
    if (this.sessions.isDelayed(key)) return false;
    if (this.sessions.get(session) === undefined)
      throw new Fault('failed_precondition', `invalid session "${session}"`, {
        reason: 'kv_session_invalid',
      });
    const existing = this.#entries.get(key);
    if (existing?.session === session) return this.#put(mutation, existing, existing);
    if (existing?.session !== undefined) return false;
    return this.#put(mutation, existing, { lockIndex: (existing?.lockIndex ?? 0) + 1, session });
  }

  /** Writes an entry with the given lock state. */
  #put(
    { key, value, flags }: Pick<KvEntry, 'key' | 'value' | 'flags'>,
    existing: KvEntry | undefined,
    { lockIndex, session }: Pick<KvEntry, 'lockIndex' | 'session'>,
  ): true {
    const isLocked = existing?.session === session && existing?.lockIndex === lockIndex;
    const isSame = isLocked && existing?.flags === flags && existing.value.equals(value);
    if (isSame) return true;
    const growth =
      existing === undefined ? Buffer.byteLength(key) + value.length : value.length - existing.value.length;
    const evicted = chooseEvictions(this.#entries.values(), key, {
      entries: existing === undefined ? this.#entries.size + 1 - ENTRIES_MAX : 0,
      bytes: this.#bytes + growth - TOTAL_BYTES_MAX,
    });
    if (evicted === undefined) {
      throw new Fault(
        'resource_exhausted',
        `KV store is full (limit ${ENTRIES_MAX} entries, ${TOTAL_BYTES_MAX} bytes); delete unused keys`,
        { reason: 'kv_store_full' },
      );
    }
    for (const entry of evicted) this.#touch(entry.key);
    // The eviction and the write are one change, with one index.
    if (evicted.length > 0) this.#remove(evicted);
    else this.#index += 1;
    this.#tombstones.delete(key);
    const createIndex = existing?.createIndex ?? this.#index;
    const held = session === undefined ? {} : { session };
    this.#set({ key, value, flags, createIndex, modifyIndex: this.#index, lockIndex, ...held });
    return true;
  }

  #set(entry: KvEntry): void {
    this.#bytes += Buffer.byteLength(entry.key) + entry.value.length - this.#sizeOf(entry.key);
    this.#entries.set(entry.key, entry);
  }

  #remove(entries: readonly KvEntry[]): void {
    if (entries.length === 0) return;
    this.#index += 1;
    for (const { key } of entries) {
      this.#bytes -= this.#sizeOf(key);
      this.#entries.delete(key);
      this.#tombstones.delete(key); // Insertion order is age: the oldest tombstone goes first.
      this.#tombstones.set(key, this.#index);
    }
    for (const key of this.#tombstones.keys()) {
      if (this.#tombstones.size <= TOMBSTONES_MAX) break;
      this.#tombstones.delete(key);
    }
  }

  #sizeOf(key: string): number {
    const entry = this.#entries.get(key);
    return entry === undefined ? 0 : Buffer.byteLength(key) + entry.value.length;
  }
}

/** A text that sorts like the UTF-8 bytes of the key. */
function byteTextOf(key: string): string {
  return Buffer.byteLength(key) === key.length ? key : Buffer.from(key).toString('latin1');
}

function isCondition(step: KvStep): step is KvCondition {
  return ['check', 'check-session', 'get', 'absent'].includes(step.kind);
}

/** Consul's error text for a failed mutation. */
function refusalText(mutation: KvMutation): string {
  if (mutation.kind === 'delete-tree') return '';
  const key = `key "${mutation.key}"`;
  switch (mutation.kind) {
    case 'put':
      return `failed to set ${key}, index is stale`;
    case 'delete':
      return `failed to delete ${key}, index is stale`;
    case 'lock':
      return `failed to lock ${key}, lock is already held`;
    case 'unlock':
      return `failed to unlock ${key}, lock isn't held, or is held by another session`;
  }
}

/** Consul's error text if the condition does not hold. */
function unmet(condition: KvCondition, entry: KvEntry | undefined): string | undefined {
  const key = `key "${condition.key}"`;
  switch (condition.kind) {
    case 'get':
      return entry === undefined ? `${key} doesn't exist` : undefined;
    case 'absent':
      return entry === undefined ? undefined : `${key} exists`;
    case 'check-session': {
      if (entry === undefined) return `failed to check session, ${key} doesn't exist`;
      const { session = '' } = entry;
      if (session === condition.session) return undefined;
      return `failed session check for ${key}, current session "${session}" != "${condition.session}"`;
    }
    case 'check': {
      if (entry === undefined) return `failed to check index, ${key} doesn't exist`;
      if (entry.modifyIndex === condition.index) return undefined;
      const differs = `current modify index ${entry.modifyIndex} != ${condition.index}`;
      return `failed index check for ${key}, ${differs}`;
    }
  }
}

function checkEntry(key: string, value: Buffer): void {
  const keyBytes = Buffer.byteLength(key);
  if (keyBytes === 0 || keyBytes > KEY_BYTES_MAX) {
    throw new Fault('invalid_argument', `key has ${keyBytes} bytes: expected 1 to ${KEY_BYTES_MAX}`, {
      reason: 'kv_key_size',
    });
  }
  if (value.length > VALUE_BYTES_MAX) {
    const detail = `value has ${value.length} bytes, which exceeds the limit of ${VALUE_BYTES_MAX}`;
    throw new Fault('invalid_argument', detail, { reason: 'value_too_large' });
  }
}
