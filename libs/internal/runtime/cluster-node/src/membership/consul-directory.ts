/**
 * Broker discovery and cluster bootstrap through Consul.
 *
 * 1. One check-and-set write creates the bootstrap key. It succeeds only once, so two groups of empty brokers
 *    cannot both bootstrap a cluster.
 * 2. A running cluster needs Consul only to find new or moved brokers. Members rewrite the key if Consul
 *    loses it.
 *
 * Tested by consul-directory.spec.ts and apps/e2e/src/chaos/short.full.e2e.spec.ts.
 */
import { isDeepStrictEqual } from 'node:util';
import { BROKER_SERVICE } from '@ringwatch/broker-client';
import type { InitialCluster, MemberProfile } from '@ringwatch/cluster';
import { BOOTSTRAP_KEY } from '@ringwatch/config-store';
import { CONFIG_SYNC_SERVICE } from '@ringwatch/config-store/internal';
import {
  Consul,
  type ConsulOptions,
  type Health,
  type KvEntry,
  type ServiceRegistration,
  type WatchStatesOptions,
} from '@ringwatch/consul-client';
import { reportDenial, SavedAddresses } from '@ringwatch/consul-client/internal';
import { Fault, sleep, stripBrackets, toFault, type Logger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';

const RETRY_MS = 1_000;

/** The part of a process's readiness that the directory reports to. */
export interface ReadinessChecks {
  set(name: string, state: 'degraded', detail?: string): void;
  clear(name: string): void;
}

export interface DirectoryOptions {
  readonly consul: ConsulOptions;
  readonly health: () => Health;
  readonly logger: Logger;
  /** Gets a degraded check for each watch or registration that Consul refuses. */
  readonly readiness?: ReadinessChecks;
  /** The file that keeps the other brokers' addresses for a restart during an outage of Consul. */
  readonly peersPath?: string;
}

export class ConsulDirectory {
  readonly #consul: Consul;
  readonly #end = new AbortController();
  readonly #saved: SavedAddresses;
  /** The cluster port addresses of the other brokers. Undefined until Consul responds. */
  #others: readonly string[] | undefined;
  #member: MemberProfile | undefined;
  #registered: Promise<ServiceRegistration> | undefined;

  constructor(private readonly options: DirectoryOptions) {
    const { consul, peersPath: path, logger } = options;
    this.#consul = new Consul(consul);
    this.#saved = new SavedAddresses(consul.url, path === undefined ? undefined : { path, logger });
  }

  /** The last known `host:port` of each other broker's cluster port. */
  get addresses(): readonly string[] {
    return this.#others ?? this.#saved.current;
  }

  /**
   * Starts watching the other brokers, and returns immediately. With `isSought`, this broker registers now,
   * so that others can find it for the bootstrap. Otherwise it registers once it has a cluster
   * ({@link keep}).
   */
  enter(member: MemberProfile, isSought: boolean): void {
    this.#member = member;
    if (isSought) this.#register();
    void this.#follow(member.id);
  }

  /** Registers this broker again if its addresses have changed. */
  update(member: MemberProfile): void {
    if (isDeepStrictEqual(member.addresses, this.#member?.addresses)) return;
    this.#member = member;
    if (this.#registered === undefined) return;
    // The service id stays the same, so the previous registration must end first.
    const ended = this.#registered.then((previous) => previous.deregister()).catch(() => undefined);
    this.#registered = ended.then(() => this.#registerService(member));
    this.#registered.catch(() => undefined); // `#registerService` has logged the cause.
  }

  #register(): void {
    if (this.#member !== undefined) this.#registered ??= this.#registerService(this.#member);
  }

  #registerService({ id, addresses, zone }: MemberProfile): Promise<ServiceRegistration> {
    const { logger, health, readiness } = this.options;
    const { signal } = this.#end;
    const grpc = new URL(`grpc://${addresses.grpc}`);
    const service = {
      name: BROKER_SERVICE,
      id: `${BROKER_SERVICE}-${id}`,
      address: stripBrackets(grpc.hostname),
      port: Number(grpc.port),
      meta: { broker: id, zone, ...addresses },
      checks: [{ kind: 'ttl', health }],
    } as const;
    const options = reportDenial(readiness, (fault) =>
      logger.warn({ fault }, 'cannot register this broker in Consul; retrying'),
    );
    const onNodeChange = (warning: string): void => logger.warn({}, warning);
    const registered = this.#consul.services.register(service, { ...options, onNodeChange, signal });
    registered.catch((error: unknown) => {
      const fault = toFault(error).message;
      if (!signal.aborted) logger.warn({ fault }, 'cannot register this broker in Consul');
    });
    return registered;
  }

  /**
   * Returns the bootstrap record, or undefined if there is none.
   * @throws {Fault} `unavailable`, or `failed_precondition` if the key's value is invalid.
   */
  async founding(): Promise<InitialCluster | undefined> {
    const entry = await this.#consul.kv.get(BOOTSTRAP_KEY, this.#end.signal);
    return entry && foundingIn(entry);
  }

  /**
   * Writes the bootstrap record unless one exists.
   * @throws {Fault} `unavailable`: the outcome is unknown.
   */
  async found(founding: InitialCluster): Promise<void> {
    await this.#consul.kv.put(BOOTSTRAP_KEY, JSON.stringify(founding), { cas: 0 });
  }

  /**
   * Keeps this cluster's bootstrap record in Consul, and rewrites it if it is lost. While the key names a
   * different cluster, this broker is deregistered.
   */
  async keep(founding: InitialCluster): Promise<void> {
    const states = this.#watch('bootstrap', (options) => this.#consul.watches.key(BOOTSTRAP_KEY, options));
    for await (const { value } of states) {
      if (value === undefined) await this.#restore(founding);
      else if (isOf(founding, value)) this.#register();
      else await this.#leave(founding);
    }
  }

  /**
   * Returns the `host:port` of a registered config-sync. With a single Consul address, it falls back to that
   * address, which is correct when config-sync embeds Consul.
   * @param lastKnown the instances to use while Consul fails, or has lost the registration.
   */
  async findConfigSync(
    formatHostPort: (host: string, port: number) => string,
    lastKnown: readonly { readonly url: string }[] = [],
  ): Promise<string | undefined> {
    const found = await this.#consul.discovery
      .find(CONFIG_SYNC_SERVICE, { health: 'any' })
      .catch(() => undefined);
    const instance = found?.instances.find(({ status }) => status !== 'critical') ?? found?.instances[0];
    if (instance !== undefined) return formatHostPort(instance.address, instance.port);
    const consulUrl = this.options.consul.url;
    const mayBeEmbedded = !consulUrl.includes(',');
    const url = lastKnown[0]?.url ?? (mayBeEmbedded ? consulUrl : '');
    return URL.canParse(url) ? new URL(url).host : undefined;
  }

  async close(): Promise<void> {
    this.#end.abort();
    await this.#consul.close();
    await this.#saved.flush();
  }

  /** Retries until the key exists. Another broker may write it first. */
  async #restore(founding: InitialCluster): Promise<void> {
    const { signal } = this.#end;
    while (!signal.aborted) {
      try {
        return await this.found(founding);
      } catch {
        await sleep(systemClock, RETRY_MS, signal);
      }
    }
  }

  async #leave({ clusterId }: InitialCluster): Promise<void> {
    const detail = `Consul key ${BOOTSTRAP_KEY} names another cluster, so this broker is not registered`;
    this.options.logger.warn({ clusterId }, `${detail}; delete the key if that cluster no longer exists`);
    const registered = await this.#registered?.catch(() => undefined);
    this.#registered = undefined;
    await registered?.deregister();
  }

  /** Yields the states of a watch until `close`, and reopens the watch when Consul rejects its query. */
  async *#watch<T>(check: string, open: (options: WatchStatesOptions) => AsyncIterable<T>): AsyncIterable<T> {
    const { signal } = this.#end;
    const { readiness } = this.options;
    const onFault = ({ retryable, detail }: Fault): void => {
      if (!retryable) readiness?.set(check, 'degraded', detail);
    };
    while (!signal.aborted) {
      try {
        return yield* open({ signal, onFault, onContact: () => readiness?.clear(check) });
      } catch {
        await sleep(systemClock, RETRY_MS, signal); // `onFault` has reported the cause.
      }
    }
  }

  async #follow(ownId: string): Promise<void> {
    const { watches } = this.#consul;
    const states = this.#watch('discovery', (options) =>
      watches.service(BROKER_SERVICE, { health: 'any' }, options),
    );
    for await (const { value } of states) {
      const others = value.filter(({ meta }) => meta['broker'] !== ownId);
      const byId = new Map(others.map(({ meta }) => [meta['broker'], meta['cluster'] ?? '']));
      this.#others = [...byId.values()].filter((address) => address !== '');
      this.#saved.update(this.#others);
    }
  }
}

/** @throws {Fault} `failed_precondition` if the value is not a bootstrap record. */
function foundingIn({ value }: KvEntry): InitialCluster {
  const damaged = new Fault(
    'failed_precondition',
    `Consul key ${BOOTSTRAP_KEY} is not a valid bootstrap record: delete it`,
    {
      reason: 'founding_damaged',
    },
  );
  let founding: Partial<InitialCluster> | null;
  try {
    founding = JSON.parse(value.toString()) as typeof founding;
  } catch {
    throw damaged;
  }
  const { clusterId, partitions, members, replicas } = founding ?? {};
  const isWhole = typeof clusterId === 'string' && Number.isSafeInteger(partitions);
  if (isWhole && Array.isArray(members) && Array.isArray(replicas)) return founding as InitialCluster;
  throw damaged;
}

function isOf({ clusterId }: InitialCluster, entry: KvEntry): boolean {
  try {
    return foundingIn(entry).clusterId === clusterId;
  } catch {
    return false;
  }
}
