/**
 * Consul's KV store.
 *
 * 1. npm `consul` resolves a failed CAS to undefined or false, so only `=== true` means success.
 * 2. A missing key or prefix is a valid result. A listing that ACLs filtered is a fault.
 *
 * Tested by consul-kv.spec.ts and libs/consul-client/src/kv/kv-store.contract.spec.ts.
 */
import { Fault } from '@ringwatch/kernel';
import { checkKeyListing, explainKeyListing } from '../link/acl-filter.ts';
import { linkOf, type ConsulLink, type LinkOptions } from '../link/consul-link.ts';
import { emptyIfMissing } from '../link/npm-consul.ts';
import { encodeOperations } from './kv-operations.ts';
import {
  checkKvOptions,
  type KvEntry,
  type KvListing,
  type KvListOptions,
  type KvOperation,
  type KvPutOptions,
  type KvRefusal,
  type KvStore,
} from './kv-store.ts';

/** The KV store of a Consul. `close` ends its keep-alive connections. */
export class ConsulKv implements KvStore {
  readonly #link: ConsulLink;
  readonly #close: () => void;
  /** Undefined for the agent's own data center. */
  #dc: string | undefined;

  /** @throws {Fault} `invalid_argument` for an invalid URL or timeout. */
  constructor(options: LinkOptions) {
    [this.#link, this.#close] = linkOf(options);
  }

  /**
   * Returns the KV store of another data center, to which the agent forwards each request. It uses this
   * client's connections and needs no `close`.
   * @throws {Fault} `invalid_argument` for an empty name.
   */
  inDataCenter(dataCenter: string): ConsulKv {
    // Consul would take an empty name for the local data center.
    if (typeof dataCenter !== 'string' || dataCenter === '')
      throw new Fault('invalid_argument', 'the data center name is empty: pass a name such as dc2');
    const remote = new ConsulKv(this.#link);
    remote.#dc = dataCenter;
    return remote;
  }

  async get(key: string, signal?: AbortSignal): Promise<KvEntry | undefined> {
    const { body } = await this.#link.read(
      ({ kv }, common) => kv.get({ key, buffer: true, ...this.#readOptions, ...common }),
      {
        signal,
      },
    );
    return body === undefined ? undefined : entryOf(body);
  }

  async list(prefix: string, options: KvListOptions = {}): Promise<KvListing> {
    checkKvOptions(options);
    const listing = await this.#link
      .read(
        ({ kv }, common) =>
          kv.get({ key: prefix, recurse: true, buffer: true, ...this.#readOptions, ...common }),
        options,
      )
      .catch((error: unknown) => explainKeyListing(prefix, error));
    await checkKeyListing(this.#link, prefix, listing, options.signal, this.#dc);
    const { body, index } = listing;
    return { entries: ((body ?? []) as unknown[]).map(entryOf), index };
  }

  /**
   * Lists the keys under `prefix`, without their values.
   * @param separator truncates each key after the first separator that follows the prefix, and removes
   * duplicates. Use `/` to list one folder level.
   */
  async keys(prefix: string, separator?: string): Promise<readonly string[]> {
    const listing = await this.#link
      .read(
        emptyIfMissing(({ kv }, common) =>
          kv.keys({ key: prefix, separator, ...this.#readOptions, ...common }),
        ),
      )
      .catch((error: unknown) => explainKeyListing(prefix, error));
    await checkKeyListing(this.#link, prefix, listing, undefined, this.#dc);
    return (listing.body ?? []) as readonly string[];
  }

  async put(key: string, value: string | Buffer, options: KvPutOptions = {}): Promise<boolean> {
    checkKvOptions(options);
    const { cas, flags, signal } = options;
    const conditions = { ...(cas === undefined ? {} : { cas }), ...(flags === undefined ? {} : { flags }) };
    const written = await this.#link.write(
      ({ kv }, common) => kv.set({ key, value: Buffer.from(value), dc: this.#dc, ...common, ...conditions }),
      { signal },
    );
    return written === true;
  }

  async delete(key: string, options: { cas?: number; signal?: AbortSignal } = {}): Promise<boolean> {
    checkKvOptions(options);
    const { cas, signal } = options;
    const condition = cas === undefined ? {} : { cas };
    const deleted = await this.#link.write(
      ({ kv }, common) => kv.del({ key, dc: this.#dc, ...common, ...condition }),
      {
        signal,
      },
    );
    return deleted === true;
  }

  async transact(operations: readonly KvOperation[], signal?: AbortSignal): Promise<readonly KvRefusal[]> {
    const steps = encodeOperations(operations);
    if (steps.length === 0) return [];
    try {
      await this.#link.write(
        ({ transaction }, common) => transaction.create(steps, { dc: this.#dc, ...common }),
        { signal },
      );
      return [];
    } catch (error) {
      const refusals = refusalsOf(error);
      if (refusals === undefined) throw error;
      return refusals;
    }
  }

  /** Closes the connections. In-flight requests fail as `unavailable`. */
  close(): void {
    this.#close();
  }

  get #readOptions(): { readonly dc: string | undefined; readonly consistent: boolean } {
    return { dc: this.#dc, consistent: this.#link.consistentReads };
  }
}

interface ConsulItem {
  readonly Key: string;
  readonly Value: Buffer | null;
  readonly Flags: number;
  readonly CreateIndex: number;
  readonly ModifyIndex: number;
  readonly LockIndex: number;
  readonly Session?: string;
}

/** Returns Consul's reasons for rolling back a transaction, or undefined for any other failure. */
function refusalsOf(error: unknown): readonly KvRefusal[] | undefined {
  const { cause, reason } = error as Fault;
  const { response } = (cause ?? {}) as {
    readonly response?: { readonly body?: { readonly Errors?: readonly ConsulRefusal[] } };
  };
  if (reason !== 'consul_conflict') return undefined;
  return response?.body?.Errors?.map(({ OpIndex, What }) => ({ operation: OpIndex, detail: What }));
}

interface ConsulRefusal {
  readonly OpIndex: number;
  readonly What: string;
}

/** Decodes an entry of a Consul response. */
export function entryOf(body: unknown): KvEntry {
  const item = body as ConsulItem;
  return {
    key: item.Key,
    value: item.Value ?? Buffer.alloc(0), // Consul writes an empty value as null.
    flags: item.Flags,
    createIndex: item.CreateIndex,
    modifyIndex: item.ModifyIndex,
    lockIndex: item.LockIndex,
    ...(item.Session !== undefined && { session: item.Session }),
  };
}
