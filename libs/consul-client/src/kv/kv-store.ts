/**
 * A key-value store with Consul's semantics. {@link ConsulKv} (any server with Consul's KV API) and {@link
 * EmbeddedConsul} (a file) implement it, and one contract suite runs against both.
 *
 * 1. Every change gives the entry a `modifyIndex` above all earlier ones. A failed write changes nothing.
 * 2. A `cas` write succeeds only if the entry still has that `modifyIndex`; 0 requires an absent key.
 * 3. `list` with an index blocks until the prefix changes after that index or the wait time elapses. The
 *    returned index can decrease when the server loses its state; {@link watchPrefix} handles that.
 * 4. A transaction is atomic.
 * 5. Failures are faults. `unavailable` is retryable, and leaves the outcome of a write unknown.
 *
 * Tested by libs/consul-client/src/kv/kv-store.suite.ts.
 */

import { checkIntegers, TIMER_MAX_MS } from '@ringwatch/kernel';

/** One KV entry. */
export interface KvEntry {
  readonly key: string;
  readonly value: Buffer;
  /** The embedded Consul returns a bigint from 2^53 upwards; npm `consul` rounds such numbers. */
  readonly flags: number | bigint;
  readonly createIndex: number;
  readonly modifyIndex: number;
  /** Number of times the entry was locked. */
  readonly lockIndex: number;
  /** The session that holds the entry's lock. */
  readonly session?: string;
}

/** A snapshot of all entries under a prefix, in byte order of their keys. */
export interface KvListing {
  readonly entries: readonly KvEntry[];
  /** Pass it to the next `list` to wait for a change. */
  readonly index: number;
}

export interface KvPutOptions {
  /**
   * Write only if the entry has this `modifyIndex`; 0 requires an absent key. Unset writes unconditionally.
   */
  readonly cas?: number;
  /** Opaque number kept with the entry. Default 0. */
  readonly flags?: number;
  readonly signal?: AbortSignal;
}

export interface KvListOptions {
  /** Block until the prefix changes after this index. If unset, return immediately. */
  readonly index?: number;
  /** How long to wait for a change, milliseconds. */
  readonly waitMs?: number;
  /** Raises the client's request timeout to this many milliseconds, for a listing of many entries. */
  readonly minTimeoutMs?: number;
  readonly signal?: AbortSignal;
}

/** One operation of a transaction: a write or a precondition. */
export type KvOperation =
  | {
      readonly kind: 'put';
      readonly key: string;
      readonly value: string | Buffer;
      readonly cas?: number;
      readonly flags?: number;
    }
  | { readonly kind: 'delete'; readonly key: string; readonly cas?: number }
  | { readonly kind: 'delete-tree'; readonly prefix: string }
  /** Requires the entry to have this `modifyIndex`; 0 requires an absent key. */
  | { readonly kind: 'check'; readonly key: string; readonly index: number };

/** The reason why an operation of a transaction failed. */
export interface KvRefusal {
  /** Index of the operation in the transaction. */
  readonly operation: number;
  readonly detail: string;
}

const DURATION = { max: TIMER_MAX_MS };
const RANGES = { cas: {}, flags: {}, index: {}, waitMs: DURATION, minTimeoutMs: DURATION };

/**
 * Validates the numeric options of a call. Every implementation calls this first.
 * @throws {Fault} `invalid_argument`, reason `number_out_of_range`.
 */
export function checkKvOptions(options: KvPutOptions | KvListOptions): void {
  checkIntegers<KvPutOptions & KvListOptions>(options, RANGES);
}

export interface KvStore {
  /** The entry, or undefined when there is none. */
  get(key: string, signal?: AbortSignal): Promise<KvEntry | undefined>;
  /** Lists all entries under `prefix`. An empty listing is not a fault. */
  list(prefix: string, options?: KvListOptions): Promise<KvListing>;
  /** True when it was written, false when `cas` did not hold. */
  put(key: string, value: string | Buffer, options?: KvPutOptions): Promise<boolean>;
  /** True when the key is gone, false when `cas` did not hold. */
  delete(key: string, options?: { readonly cas?: number; readonly signal?: AbortSignal }): Promise<boolean>;
  /**
   * Applies all `operations` atomically, or none if one of them fails.
   * @returns one refusal per failed operation; an empty array means success.
   * @throws {Fault} `invalid_argument` for more than 64 operations or 512 KiB of JSON.
   */
  transact(operations: readonly KvOperation[], signal?: AbortSignal): Promise<readonly KvRefusal[]>;
}

/** Consul's size limit for one value. */
export const VALUE_BYTES_MAX = 512 * 1024;
