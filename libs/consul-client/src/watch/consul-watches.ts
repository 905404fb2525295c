/**
 * Consul watches as async iterators over states.
 *
 * 1. A watch survives outages, restarts and state loss of Consul, and converges on Consul's current state.
 * 2. Identical watches share a query, as do watches of many keys in one folder.
 * 3. A listing of keys or of one service that ACLs filtered is a fault. Catalog-wide listings contain only
 *    the items that the token may read.
 *
 * Tested by libs/consul-client/src/watch/watches.suite.ts.
 */
import { isDeepStrictEqual } from 'node:util';
import type { KvEntry } from '../kv/kv-store.ts';
import { sameEntries, sameEntry } from '../kv/watch-prefix.ts';
import { readServiceListing, type ServiceQuery } from '../link/acl-filter.ts';
import { linkOf, type ConsulLink, type LinkOptions } from '../link/consul-link.ts';
import type { Send } from '../link/npm-consul.ts';
import {
  instancesOf,
  instancesQuery,
  type HealthStatus,
  type InstanceSelection,
  type ServiceInstance,
} from '../service/instance.ts';
import { endable } from './endable.ts';
import { WAIT_MS, type Answer, type Query } from './follow.ts';
import { keyQuery, prefixQuery } from './entry-queries.ts';
import { SharedQuery, type State, type View, type WatchStatesOptions } from './states.ts';
import { eventsOf, newEvents, type UserEvent } from './user-events.ts';

/** Beyond this many watched keys in a folder, further watches share one listing of the folder. */
const UNSHARED_KEYS_MAX = 8;

export interface ConsulNode {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly dataCenter: string;
  readonly meta: Readonly<Record<string, string>>;
}

export interface ServiceCheck {
  readonly id: string;
  readonly node: string;
  readonly name: string;
  readonly status: HealthStatus;
  /** The check's latest output. */
  readonly output: string;
  /** '' for a check of the node. */
  readonly serviceId: string;
  readonly service: string;
}

type States<T> = AsyncIterableIterator<State<T>>;

export class ConsulWatches {
  readonly #link: ConsulLink;
  readonly #close: () => void;
  readonly #queries = new Map<string, SharedQuery<unknown>>();
  readonly #readers = new Map<string, number>();
  readonly #end = new AbortController();

  /** @throws {Fault} `invalid_argument` for an invalid URL or timeout. */
  constructor(options: LinkOptions) {
    [this.#link, this.#close] = linkOf(options);
  }

  /** The entry of a key; undefined while there is none. */
  key(key: string, options: WatchStatesOptions = {}): States<KvEntry | undefined> {
    const folder = key.slice(0, key.lastIndexOf('/') + 1);
    const ofFolder = `folder ${folder}`;
    const isShared = folder !== '' && (this.#readers.get(ofFolder) ?? 0) >= UNSHARED_KEYS_MAX;
    this.#count(ofFolder, 1);
    const select = ({ value, index }: Answer<readonly KvEntry[]>): Answer<KvEntry | undefined> => {
      const entry = value.find((one) => one.key === key);
      return { value: entry, index: entry?.modifyIndex ?? index };
    };
    const onEnd = (): void => void this.#count(ofFolder, -1);
    const view = { select, isSame: sameEntry };
    if (isShared) return this.#entries(folder, view, options, onEnd);
    return this.#follow(`key ${key}`, keyQuery(this.#link, key), view, options, onEnd);
  }

  /** All entries whose keys begin with `prefix`. */
  prefix(prefix: string, options: WatchStatesOptions = {}): States<readonly KvEntry[]> {
    return this.#entries(prefix, { select: (answer) => answer, isSame: sameEntries }, options);
  }

  /** The tags of all services, by name. */
  services(options: WatchStatesOptions = {}): States<Readonly<Record<string, readonly string[]>>> {
    const send: Send = ({ catalog }, common) => catalog.service.list(common);
    return this.#states(['services'], send, (body) => body as Record<string, string[]>, options);
  }

  /** The instances of a service. */
  service(
    name: string,
    selection: InstanceSelection = {},
    options: WatchStatesOptions = {},
  ): States<readonly ServiceInstance[]> {
    const read = (body: unknown): readonly ServiceInstance[] => instancesOf(body, selection);
    return this.#states(['service', name, selection], instancesQuery(name, selection), read, options);
  }

  nodes(options: WatchStatesOptions = {}): States<readonly ConsulNode[]> {
    return this.#states(['nodes'], ({ catalog }, common) => catalog.node.list(common), nodesOf, options);
  }

  /** Checks of one service, or all in one status. Default all. */
  checks(
    which: { readonly service?: string; readonly status?: HealthStatus } = {},
    options: WatchStatesOptions = {},
  ): States<readonly ServiceCheck[]> {
    const { service, status = 'any' } = which;
    const query: Send | ServiceQuery =
      service === undefined
        ? ({ health }, common) => health.state({ state: status, ...common })
        : { service, send: ({ health }, common) => health.checks({ service, ...common }) };
    const read = (body: unknown): readonly ServiceCheck[] =>
      checksOf(body).filter((check) => status === 'any' || check.status === status);
    return this.#states(['checks', service, status], query, read, options);
  }

  /**
   * Yields each future user event once. A burst may lose events, because Consul keeps only the last 256.
   * @param name selects events with this name.
   */
  events(name?: string, options: WatchStatesOptions = {}): AsyncIterableIterator<UserEvent> {
    const view = { select: (answer: Answer<readonly UserEvent[]>) => answer, isSame: Object.is };
    const follow = (signal: AbortSignal): States<readonly UserEvent[]> =>
      this.#follow(`events ${name}`, eventsOf(this.#link, name), view, { ...options, signal });
    return endable(async function* (signal) {
      let seen: readonly UserEvent[] | undefined;
      for await (const { value } of follow(signal)) {
        if (seen !== undefined) yield* newEvents(seen, value);
        seen = value;
      }
    }, options.signal);
  }

  /** Ends all watches. */
  close(): void {
    this.#end.abort();
    this.#close();
  }

  #entries<V>(
    prefix: string,
    view: View<readonly KvEntry[], V>,
    options: WatchStatesOptions,
    onEnd?: () => void,
  ): States<V> {
    return this.#follow(`entries ${prefix}`, prefixQuery(this.#link, prefix), view, options, onEnd);
  }

  /** @param key watches with equal keys share one query. */
  #states<T>(
    key: readonly unknown[],
    query: Send | ServiceQuery,
    read: (body: unknown) => T,
    options: WatchStatesOptions,
  ): States<T> {
    const ask = async (index: number | undefined, signal: AbortSignal): Promise<Answer<T>> => {
      const call = { index, waitMs: WAIT_MS, signal };
      const { body, index: now } = await (typeof query === 'function'
        ? this.#link.read(query, call)
        : readServiceListing(this.#link, query, call));
      return { value: read(body), index: now };
    };
    const view = { select: (answer: Answer<T>) => answer, isSame: isDeepStrictEqual };
    const name = JSON.stringify(key);
    return this.#follow(name, { ask, isSame: isDeepStrictEqual }, view, options);
  }

  /** Subscribes to the query with this name, and starts it unless it is already running. */
  #follow<T, V>(
    name: string,
    query: Query<T>,
    view: View<T, V>,
    options: WatchStatesOptions,
    onEnd?: () => void,
  ): States<V> {
    const { clock, random } = this.#link;
    const shared =
      (this.#queries.get(name) as SharedQuery<T> | undefined) ?? new SharedQuery(query, { clock, random });
    this.#queries.set(name, shared as SharedQuery<unknown>);
    this.#count(name, 1);
    const signals = [this.#end.signal, ...(options.signal ? [options.signal] : [])];
    return shared.read(view, { ...options, signal: AbortSignal.any(signals) }, () => {
      if (this.#count(name, -1) === 0) this.#queries.delete(name);
      onEnd?.();
    });
  }

  /** Adjusts and returns the reader count for `name`. */
  #count(name: string, change: 1 | -1): number {
    const readers = (this.#readers.get(name) ?? 0) + change;
    if (readers === 0) this.#readers.delete(name);
    else this.#readers.set(name, readers);
    return readers;
  }
}

function nodesOf(body: unknown): readonly ConsulNode[] {
  type Item = Record<'ID' | 'Node' | 'Address' | 'Datacenter', string> & {
    readonly Meta: Readonly<Record<string, string>> | null;
  };
  return ((body ?? []) as readonly Item[]).map(({ ID, Node, Address, Datacenter, Meta }) => {
    return { id: ID, name: Node, address: Address, dataCenter: Datacenter, meta: Meta ?? {} };
  });
}

function checksOf(body: unknown): readonly ServiceCheck[] {
  type Item = Record<'CheckID' | 'Node' | 'Name' | 'Output' | 'ServiceID' | 'ServiceName', string> & {
    readonly Status: HealthStatus;
  };
  return ((body ?? []) as readonly Item[]).map((item) => ({
    id: item.CheckID,
    node: item.Node,
    name: item.Name,
    status: item.Status,
    output: item.Output,
    serviceId: item.ServiceID,
    service: item.ServiceName,
  }));
}
