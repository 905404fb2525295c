/**
 * An in-process, file-backed Consul for deployments without a Consul cluster. In the process it is a KV
 * store; over HTTP (`handleConsulRequest`) it also provides sessions, locks and services.
 *
 * 1. A write is acknowledged, and visible to readers, only after it is durable.
 * 2. Writes that arrive during a sync share the next sync, in arrival order (group commit).
 * 3. When a disk write fails, all writes of that sync fail and the state is unchanged.
 * 4. One process locks the file; a second process is rejected.
 * 5. Blocking queries and queued writes are bounded; the excess is rejected as `resource_exhausted`.
 * 6. Sessions and checks expire unless renewed. Their TTLs restart when the process restarts.
 *
 * Tested by embedded-consul.spec.ts and consul-http.spec.ts.
 */
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { Fault, toFault, type Clock } from '@ringwatch/kernel';
import { acquireFileLock, systemClock } from '@ringwatch/kernel/system';
import { ConsulState, type Expiring } from './consul-state.ts';
import { Expiry } from './expiry.ts';
import { readState, writeState } from './state-file.ts';
import { encodeOperations } from '../kv/kv-operations.ts';
import {
  checkKvOptions,
  type KvEntry,
  type KvListing,
  type KvListOptions,
  type KvOperation,
  type KvPutOptions,
  type KvRefusal,
  type KvStore,
} from '../kv/kv-store.ts';
import type { KvMutation, KvOutcome, KvStep } from './kv-table.ts';

const QUEUED_WRITES_MAX = 1_000;
const WAITERS_MAX = 1_000;

export interface EmbeddedConsulOptions {
  /**
   * Path of the state file; its directory is created. `PATH.lock` and `PATH.next` are used too. If unset, the
   * state is kept only in memory.
   */
  readonly path?: string;
  /** Defaults to the system clock. */
  readonly clock?: Clock;
}

interface QueuedWrite {
  /**
   * Changes the next state.
   * @returns a callback that settles the write once that state is durable.
   */
  readonly apply: (next: ConsulState) => () => void;
  readonly reject: (fault: Fault) => void;
}

/** A durable key-value store with Consul's semantics. Open it with {@link EmbeddedConsul.open}. */
export class EmbeddedConsul implements KvStore {
  readonly #path: string | undefined;
  readonly #clock: Clock;
  readonly #unlock: () => void;
  readonly #waiters = new Set<() => void>();
  readonly #expiry: Expiry;
  #state: ConsulState;
  #queue: QueuedWrite[] = [];
  #isWriting = false;
  #writing: Promise<void> | undefined;
  #closed = false;

  private constructor(path: string | undefined, clock: Clock, unlock: () => void, state: ConsulState) {
    this.#path = path;
    this.#clock = clock;
    this.#unlock = unlock;
    this.#state = state;
    this.#expiry = new Expiry(clock, (expired) => void this.#expire(expired));
    this.#expiry.follow(state.expiring);
  }

  /**
   * Opens the store, taking its lock.
   * @throws {Fault} `failed_precondition` (`store_locked`, `kv_file_version`) or `data_loss`
   *   (`kv_file_damaged`).
   */
  static async open({ path, clock = systemClock }: EmbeddedConsulOptions = {}): Promise<EmbeddedConsul> {
    if (path === undefined) return new EmbeddedConsul(path, clock, () => undefined, new ConsulState());
    mkdirSync(dirname(path), { recursive: true });
    const unlock = acquireFileLock(`${path}.lock`);
    try {
      return new EmbeddedConsul(path, clock, unlock, await readState(path));
    } catch (error) {
      unlock();
      throw error;
    }
  }

  async get(key: string): Promise<KvEntry | undefined> {
    return this.#state.kv.get(key).entry;
  }

  async list(prefix: string, options: KvListOptions = {}): Promise<KvListing> {
    return this.waitFor('kv', (kv) => kv.list(prefix), options);
  }

  async put(key: string, value: string | Buffer, options: KvPutOptions = {}): Promise<boolean> {
    checkKvOptions(options);
    const { cas, flags = 0 } = options;
    const condition = cas === undefined ? {} : { cas };
    return this.mutate({ kind: 'put', key, value: Buffer.from(value), flags, ...condition });
  }

  async delete(key: string, options: { readonly cas?: number } = {}): Promise<boolean> {
    checkKvOptions(options);
    const { cas } = options;
    return this.mutate({ kind: 'delete', key, ...(cas === undefined ? {} : { cas }) });
  }

  /** Removes everything under `prefix` in one step. */
  async deleteTree(prefix: string): Promise<void> {
    await this.mutate({ kind: 'delete-tree', prefix });
  }

  /**
   * A blocking query: returns the result of `read` once its index exceeds `options.index`, or when the wait
   * time elapses.
   */
  async waitFor<K extends 'kv' | 'sessions' | 'services', T extends { readonly index: number }>(
    table: K,
    read: (table: ConsulState[K]) => T,
    options: KvListOptions,
  ): Promise<T> {
    checkKvOptions(options);
    const { index, waitMs = 0, signal } = options;
    const deadlineMs = this.#clock.monotonicMs() + waitMs;
    for (;;) {
      this.#checkOpen();
      const answer = read(this.#state[table]);
      const leftMs = deadlineMs - this.#clock.monotonicMs();
      // An index beyond the table's comes from a lost state. Waiting for it would miss current changes.
      const news = index === undefined || answer.index > index || index > this.#state[table].index;
      if (news || leftMs <= 0) return answer;
      await this.#nextWrite(leftMs, signal);
      if (signal?.aborted) throw new Fault('cancelled', 'the wait was cancelled');
    }
  }

  async transact(operations: readonly KvOperation[]): Promise<readonly KvRefusal[]> {
    encodeOperations(operations); // Enforces Consul's transaction limits.
    const steps = operations.map(stepOf);
    return (await this.take(steps)).refusals;
  }

  /** Applies one mutation durably; resolves to whether its condition held. */
  mutate(mutation: KvMutation): Promise<boolean> {
    return this.change(({ kv }) => kv.apply(mutation));
  }

  /** Applies a transaction durably. */
  take(steps: readonly KvStep[]): Promise<KvOutcome> {
    return this.change(({ kv }) => kv.transact(steps));
  }

  /** Increases with every change of any table. */
  get revision(): number {
    return this.#state.revision;
  }

  /** Restarts the item's TTL. */
  renew(expiring: Expiring): void {
    this.#expiry.renew(expiring);
  }

  /**
   * Changes the state durably and resolves to the result of `change`.
   * @throws {Fault} any fault that `change` throws.
   */
  change<T>(change: (next: ConsulState) => T): Promise<T> {
    this.#checkOpen();
    if (this.#queue.length >= QUEUED_WRITES_MAX) {
      const full = new Fault(
        'resource_exhausted',
        `write queue is full (limit ${QUEUED_WRITES_MAX}); retry later`,
        {
          reason: 'kv_busy',
          retryAfterMs: 1_000,
        },
      );
      return Promise.reject(full);
    }
    const written = new Promise<T>((resolve, reject) => {
      const apply = (next: ConsulState): (() => void) => {
        const done = change(next);
        return () => resolve(done);
      };
      this.#queue.push({ apply, reject });
    });
    // Check the flag, not the promise, which settles later than the last write.
    if (!this.#isWriting) this.#writing = this.#drain();
    return written;
  }

  /** Ends blocking queries, finishes queued writes and releases the file lock. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#expiry.close();
    this.#wake();
    await this.#writing;
    this.#unlock();
  }

  async #drain(): Promise<void> {
    this.#isWriting = true;
    // Writes from the same event-loop tick share the first sync.
    await Promise.resolve();
    while (this.#queue.length > 0) {
      const batch = this.#queue;
      this.#queue = [];
      const next = this.#state.clone();
      const settle = batch.map((write) => outcomeOf(next, write));
      try {
        if (next.revision !== this.#state.revision) {
          if (this.#path !== undefined) await writeState(this.#path, next);
          this.#state = next;
          this.#wake();
          if (!this.#closed) this.#expiry.follow(next.expiring);
        }
        for (const settleOne of settle) settleOne();
      } catch (error) {
        for (const { reject } of batch) reject(toFault(error, 'unavailable'));
      }
    }
    this.#isWriting = false;
  }

  async #expire(expired: Expiring): Promise<void> {
    try {
      await this.change((next) => next.expire(expired));
    } catch {
      // The disk write failed or the store is closed. Restart the TTL, here or at the next start.
      if (!this.#closed) this.#expiry.renew(expired);
    }
  }

  #nextWrite(timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted) return Promise.resolve();
    if (this.#waiters.size >= WAITERS_MAX) {
      const full = new Fault(
        'resource_exhausted',
        `too many blocking queries (limit ${WAITERS_MAX}); retry later`,
        {
          reason: 'kv_busy',
          retryAfterMs: 1_000,
        },
      );
      return Promise.reject(full);
    }
    return new Promise((resolve) => {
      const done = (): void => {
        cancel();
        this.#waiters.delete(done);
        signal?.removeEventListener('abort', done);
        resolve();
      };
      const cancel = this.#clock.after(timeoutMs, done);
      signal?.addEventListener('abort', done, { once: true });
      this.#waiters.add(done);
    });
  }

  #wake(): void {
    for (const waiter of this.#waiters) waiter();
  }

  #checkOpen(): void {
    if (this.#closed) throw new Fault('unavailable', 'the store is closed', { reason: 'kv_closed' });
  }
}

/** Applies one write to the next state. Returns a callback that settles it once that state is durable. */
function outcomeOf(next: ConsulState, { apply, reject }: QueuedWrite): () => void {
  try {
    return apply(next);
  } catch (error) {
    const fault = toFault(error);
    return () => reject(fault);
  }
}

function stepOf(operation: KvOperation): KvStep {
  if (operation.kind === 'put')
    return { ...operation, value: Buffer.from(operation.value), flags: operation.flags ?? 0 };
  const isAbsence = operation.kind === 'check' && operation.index === 0;
  return isAbsence ? { kind: 'absent', key: operation.key } : operation;
}
