/**
 * Discovers targets in Consul's catalog with blocking queries.
 *
 * 1. Instances are scraped whatever their health checks say, so a failing service has `up` 0.
 * 2. While Consul is unreachable or denies the query, the last known targets stay.
 */
import type { ConsulWatches, ServiceInstance, State, WatchStatesOptions } from '@ringwatch/consul-client';
import { formatHostPort, toFault } from '@ringwatch/kernel';
import {
  labelsOfHost,
  targetOfAddress,
  type Discovery,
  type Target,
  type TargetDefaults,
} from '../target.ts';

export interface ConsulDiscoveryOptions {
  readonly watches: Pick<ConsulWatches, 'service' | 'services'>;
  /** Service names. If empty, every service that has the tags is scraped. */
  readonly services: readonly string[];
  /** An instance must have all of these tags. */
  readonly tags: readonly string[];
  /** If set, only the instances on this Consul node are scraped. */
  readonly node?: string | undefined;
  readonly defaults: TargetDefaults;
  readonly onChange: (discovery: Discovery) => void;
}

/** Maximum watched services. Each holds a connection, and Consul allows 200 per client by default. */
const SERVICES_MAX = 128;
const CATALOG = '';

/** Runs until `signal` aborts. */
export function discoverConsul(options: ConsulDiscoveryOptions, signal: AbortSignal): void {
  new CatalogWatch(options, signal).start();
}

interface WatchedService {
  readonly stop: AbortController;
  found: Discovery;
}

class CatalogWatch {
  readonly #services = new Map<string, WatchedService>();
  /** The current failure of each query, by service name or {@link CATALOG}. */
  readonly #failures = new Map<string, string>();
  #selected = 0;

  constructor(
    private readonly options: ConsulDiscoveryOptions,
    private readonly signal: AbortSignal,
  ) {}

  start(): void {
    const { watches, services, tags } = this.options;
    if (services.length > 0) return this.#select([...new Set(services)]);
    const onCatalog = (catalog: Readonly<Record<string, readonly string[]>>): void =>
      this.#select(Object.keys(catalog).filter((name) => tags.every((tag) => catalog[name]?.includes(tag))));
    void this.#follow(CATALOG, this.signal, (options) => watches.services(options), onCatalog);
  }

  #select(names: readonly string[]): void {
    const { watches, tags } = this.options;
    const wanted = names.toSorted().slice(0, SERVICES_MAX);
    this.#selected = names.length;
    for (const [name, { stop }] of this.#services) {
      if (wanted.includes(name)) continue;
      stop.abort();
      this.#services.delete(name);
      this.#failures.delete(name);
    }
    for (const name of wanted.filter((each) => !this.#services.has(each))) {
      const service: WatchedService = { stop: new AbortController(), found: { targets: [], problems: [] } };
      this.#services.set(name, service);
      void this.#follow(
        name,
        AbortSignal.any([this.signal, service.stop.signal]),
        (options) => watches.service(name, { tags, health: 'any', allowsHiddenNodes: true }, options),
        (instances) => void (service.found = targetsOfInstances(instances, this.options)),
      );
    }
  }

  async #follow<T>(
    name: string,
    signal: AbortSignal,
    watch: (options: WatchStatesOptions) => AsyncIterable<State<T>>,
    apply: (value: T) => void,
  ): Promise<void> {
    const onFault = (error: unknown): void => {
      if (signal.aborted || this.#failures.has(name)) return;
      const subject = name === CATALOG ? 'the services' : `the service "${name}"`;
      this.#failures.set(name, `cannot query Consul for ${subject}: ${toFault(error).detail}`);
      this.#publish();
    };
    const onContact = (): void => {
      if (this.#failures.delete(name)) this.#publish();
    };
    try {
      for await (const { value } of watch({ signal, onFault, onContact })) {
        apply(value);
        this.#publish();
      }
    } catch (error) {
      onFault(error);
    }
  }

  #publish(): void {
    const found = [...this.#services.values()].map((service) => service.found);
    const problems = [...this.#failures.values(), ...found.flatMap((each) => each.problems)];
    if (this.#selected > SERVICES_MAX)
      problems.push(`${this.#selected} Consul services match (limit ${SERVICES_MAX}); select fewer by tag`);
    // A fleet's agents share their flags, and not every node runs a selected service.
    const isPerNode = this.options.node !== undefined;
    this.options.onChange({
      targets: found.flatMap(({ targets }) => targets),
      problems,
      ...(isPerNode && { mayBeEmpty: true }),
    });
  }
}

function targetsOfInstances(
  instances: readonly ServiceInstance[],
  { node, defaults }: ConsulDiscoveryOptions,
): Discovery {
  const [targets, problems]: [Target[], string[]] = [[], []];
  for (const instance of instances) {
    if (node !== undefined && instance.node !== node) continue;
    try {
      targets.push(targetOfInstance(instance, defaults));
    } catch (error) {
      problems.push(`Consul instance "${instance.id}" on "${instance.node}": ${toFault(error).detail}`);
    }
  }
  return { targets, problems };
}

function targetOfInstance(instance: ServiceInstance, defaults: TargetDefaults): Target {
  const { service, node, address, meta } = instance;
  const port = meta['metrics_port'] || instance.port;
  if (!port) throw new Error('it has no port; register one, or set the service metadata metrics_port');
  const labels = {
    job: service,
    __scheme__: meta['metrics_scheme'] ?? '',
    __metrics_path__: meta['metrics_path'] ?? '',
    ...(node === defaults.hostId && labelsOfHost(node, port)),
  };
  return targetOfAddress(formatHostPort(address, port), labels, defaults);
}
