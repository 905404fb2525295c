/**
 * A key-value store with Consul's semantics: the port that configuration needs. Implemented by {@link
 * ConsulKv} (a real Consul, or anything that speaks its KV API) and {@link EmbeddedConsul} (a file). One
 * contract suite runs over both.
 *
 * 1. Every change of an entry gives it a greater `modifyIndex` than any entry had before; a failed one
 *    changes nothing.
 * 2. A `cas` write happens only if the entry still has that `modifyIndex`; 0 means only if there is none.
 * 3. `list` with an index answers when something under the prefix changed after it, or when the wait is over.
 *    Its own index may go back when the server lost its state, so use {@link watchPrefix}, which handles
 *    that.
 * 4. Of a transaction all is done, as one change, or nothing.
 * 5. Failures are faults: `unavailable` may be tried again. The outcome of a write that ended so is unknown.
 *
 * Tested by libs/consul-client/src/kv/kv-store.suite.ts.
 */

import { checkIntegers, TIMER_MAX_MS } from '@ringwatch/kernel';

/** One entry, as Consul keeps it. */
export interface KvEntry {
  readonly key: string;
  readonly value: Buffer;
  /** A bigint from 2^53 on, in the embedded Consul; npm `consul` rounds such numbers. */
  readonly flags: number | bigint;
  readonly createIndex: number;
  readonly modifyIndex: number;
  /** How often it was locked. */
  readonly lockIndex: number;
  /** The session that holds it. */
  readonly session?: string;
}

/** All entries under a prefix, in the byte order of their keys, at one moment. */
export interface KvListing {
  readonly entries: readonly KvEntry[];
  /** Pass it to the next `list` to wait for a change. */
  readonly index: number;
}

export interface KvPutOptions {
  /**
   * Write only if the entry's `modifyIndex` is this; 0: only if there is no entry. Absent: whatever is there.
   */
  readonly cas?: number;
  /** Opaque number kept with the entry. Default 0. */
  readonly flags?: number;
  readonly signal?: AbortSignal;
}

export interface KvListOptions {
  /** Answer only when something under the prefix changed after this index. Absent: at once. */
  readonly index?: number;
  /** How long to wait for a change, milliseconds. */
  readonly waitMs?: number;
  readonly signal?: AbortSignal;
}

/** A part of a transaction: a write as {@link KvStore} does it, or a condition. */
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
  /** The entry has this `modifyIndex`; 0: there is none. */
  | { readonly kind: 'check'; readonly key: string; readonly index: number };

/** Why an operation does not hold. */
export interface KvRefusal {
  /** Its place in the transaction. */
  readonly operation: number;
  readonly detail: string;
}

const RANGES = { cas: {}, flags: {}, index: {}, waitMs: { max: TIMER_MAX_MS } };

/**
 * The numbers in the options of a call, checked: every implementation does so first.
 * @throws {Fault} `invalid_argument`, reason `number_out_of_range`.
 */
export function checkKvOptions(options: KvPutOptions | KvListOptions): void {
  checkIntegers<KvPutOptions & KvListOptions>(options, RANGES);
}

export interface KvStore {
  /** The entry, or undefined when there is none. */
  get(key: string, signal?: AbortSignal): Promise<KvEntry | undefined>;
  /** Everything under `prefix`; no entries is an answer, not a fault. */
  list(prefix: string, options?: KvListOptions): Promise<KvListing>;
  /** True when it was written, false when `cas` did not hold. */
  put(key: string, value: string | Buffer, options?: KvPutOptions): Promise<boolean>;
  /** True when the key is gone, false when `cas` did not hold. */
  delete(key: string, options?: { readonly cas?: number; readonly signal?: AbortSignal }): Promise<boolean>;
  /**
   * Does all `operations`, or none when one of them does not hold. @returns why not, of each such one; none:
   * it was done. @throws {Fault} `invalid_argument` for more than 64, or 512 KiB as JSON.
   */
  transact(operations: readonly KvOperation[], signal?: AbortSignal): Promise<readonly KvRefusal[]>;
}

/** Consul's limit of one value. */
export const VALUE_BYTES_MAX = 512 * 1024;
