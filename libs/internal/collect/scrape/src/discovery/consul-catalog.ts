/**
 * `consul_sd_configs`. It polls over a few connections, so the number of services has no limit. Each service
 * keeps its last instances while its query fails.
 */
import { formatHostPort, sleep, toFault } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import { requestFault, type HttpSettings } from '../http-client.ts';
import { redactUrl } from '../target.ts';
import { getJson, metaLabels, WHOLE_SOURCE, type DiscoveryContext } from './polling.ts';

export interface CatalogDiscovery {
  readonly kind: 'consul';
  readonly url: string;
  readonly http: HttpSettings;
  /** The parameters of every request, such as the data center. */
  readonly query: string;
  /** An expression on the list of services. */
  readonly filter: string;
  /** An expression on the instances of a service. */
  readonly healthFilter: string;
  /** Empty for all services. */
  readonly services: readonly string[];
  readonly tags: readonly string[];
  readonly tagSeparator: string;
  readonly refreshMs: number;
}

interface HealthEntry {
  readonly Node: Record<'Node' | 'Address' | 'Datacenter', string> &
    Record<'Meta' | 'TaggedAddresses', Labels | null>;
  readonly Service: Record<'ID' | 'Address', string> & {
    readonly Port?: number;
    readonly Tags: readonly string[] | null;
    readonly Meta: Labels | null;
    readonly Namespace?: string;
    readonly Partition?: string;
  };
  readonly Checks: readonly Record<'CheckID' | 'Status', string>[];
}

interface ServiceState {
  targets?: readonly Labels[];
  problem?: string | undefined;
}

export const TOKEN_HEADER = 'x-consul-token';
const CONNECTIONS = 4;
/** A poll that takes longer publishes its results so far at this interval. */
const PROGRESS_MS = 1_000;

export async function discoverCatalog(
  config: CatalogDiscovery,
  context: DiscoveryContext,
  env: NodeJS.ProcessEnv,
): Promise<void> {
  const poller = new CatalogPoller(withVariables(config, env), context);
  while (!context.signal.aborted) {
    await poller.poll();
    await sleep(context.clock, config.refreshMs, context.signal);
  }
}

/** Applies the variables that Consul's Go client reads. Settings of the file take precedence. */
function withVariables(config: CatalogDiscovery, env: NodeJS.ProcessEnv): CatalogDiscovery {
  const query = new URLSearchParams(config.query);
  for (const [name, value] of Object.entries({
    ns: env['CONSUL_NAMESPACE'],
    partition: env['CONSUL_PARTITION'],
  }))
    if (value && !query.has(name)) query.set(name, value);
  const http = { ...config.http };
  const file = env['CONSUL_HTTP_TOKEN_FILE'];
  const token = file ? { file } : env['CONSUL_HTTP_TOKEN'];
  if (token && !hasToken(http)) http.headers = { ...http.headers, [TOKEN_HEADER]: [token] };
  const [username, ...password] = env['CONSUL_HTTP_AUTH']?.split(':') ?? [];
  if (username && http.authorization === undefined)
    http.basicAuth ??= { username, password: password.join(':') };
  return { ...config, http, query: query.toString() };
}

function hasToken({ authorization, headers = {} }: HttpSettings): boolean {
  return authorization !== undefined || TOKEN_HEADER in headers;
}

class CatalogPoller {
  /** Undefined until the services have been listed. */
  #services: Map<string, ServiceState> | undefined;
  #problem: string | undefined;
  #cancelProgress: (() => void) | undefined;

  constructor(
    private readonly config: CatalogDiscovery,
    private readonly context: DiscoveryContext,
  ) {}

  async poll(): Promise<void> {
    try {
      const names = await this.#listServices();
      this.#problem = undefined;
      this.#services = new Map(names.map((name) => [name, this.#services?.get(name) ?? {}]));
      const queue = this.#services.entries();
      await Promise.all(Array.from({ length: CONNECTIONS }, () => this.#pollServices(queue)));
    } catch (error) {
      this.#problem = this.#describe('targets', error);
    }
    this.#publish();
  }

  async #listServices(): Promise<readonly string[]> {
    const { services, tags, filter } = this.config;
    if (services.length > 0 && tags.length === 0 && filter === '') return services;
    const catalog = await this.#query<Record<string, string[]>>('catalog/services', filter);
    return Object.keys(catalog).filter(
      (name) => this.#hasTags(catalog[name]) && (services.length === 0 || services.includes(name)),
    );
  }

  async #pollServices(queue: Iterable<[string, ServiceState]>): Promise<void> {
    const { healthFilter, tagSeparator } = this.config;
    for (const [name, service] of queue) {
      try {
        const entries = await this.#query<HealthEntry[]>(
          `health/service/${encodeURIComponent(name)}`,
          healthFilter,
        );
        const tagged = entries.filter((entry) => this.#hasTags(entry.Service.Tags));
        service.targets = tagged.map((entry) => labelsOf(name, entry, tagSeparator));
        service.problem = undefined;
      } catch (error) {
        service.problem = this.#describe(`the service ${JSON.stringify(name)}`, error);
      }
      this.#cancelProgress ??= this.context.clock.after(PROGRESS_MS, () => this.#publish());
    }
  }

  /** Consul responds to a denied query with an empty result, which must not replace the last one. */
  async #query<T extends object>(path: string, filter: string): Promise<T> {
    const { url, http, query } = this.config;
    const parameters = filter === '' ? query : `${query}&filter=${encodeURIComponent(filter)}`;
    let isFiltered = false;
    const result = await getJson<T>(`${url}/v1/${path}?${parameters}`, http, this.context, (headers) => {
      isFiltered = headers['x-consul-results-filtered-by-acls'] === 'true';
    });
    if (Object.keys(result).length > 0) return result;
    // The catalog is also filtered when only services of other teams remain.
    if (isFiltered && Array.isArray(result))
      throw requestFault('ACLs hide all instances; grant the token service:read and node:read');
    if (!hasToken(http) && (await this.#isCatalogHidden()))
      throw requestFault('ACLs hide all services; set token or CONSUL_HTTP_TOKEN');
    return result;
  }

  /** A readable catalog lists at least the service `consul`. */
  async #isCatalogHidden(): Promise<boolean> {
    const { url, http } = this.config;
    const catalog = await getJson<object>(`${url}/v1/catalog/services?stale`, http, this.context).catch(
      () => undefined,
    );
    return catalog !== undefined && Object.keys(catalog).length === 0;
  }

  #hasTags(own: readonly string[] | null | undefined): boolean {
    return this.config.tags.every((tag) => own?.includes(tag));
  }

  #describe(subject: string, error: unknown): string {
    return `cannot discover ${subject} in Consul at ${redactUrl(this.config.url)}: ${toFault(error).detail}`;
  }

  #publish(): void {
    this.#cancelProgress?.();
    this.#cancelProgress = undefined;
    const services: [string, ServiceState][] =
      this.#services === undefined ? [[WHOLE_SOURCE, {}]] : [...this.#services];
    const problems = [this.#problem, ...services.map(([, { problem }]) => problem)];
    this.context.onChange({
      targets: services.flatMap(([, { targets = [] }]) => targets),
      problems: problems.filter((problem) => problem !== undefined),
      unanswered: services.filter(([, { targets }]) => targets === undefined).map(([name]) => name),
    });
  }
}

function labelsOf(service: string, { Node, Service, Checks }: HealthEntry, separator: string): Labels {
  const states = new Set(
    Checks.map(({ CheckID, Status }) =>
      /^_(?:node|service)_maintenance/.test(CheckID) ? 'maintenance' : Status,
    ),
  );
  return {
    __address__: formatHostPort(Service.Address || Node.Address, Service.Port ?? 0),
    ...metaLabels('consul', {
      address: Node.Address,
      dc: Node.Datacenter,
      health: ['maintenance', 'critical', 'warning'].find((state) => states.has(state)) ?? 'passing',
      namespace: Service.Namespace,
      node: Node.Node,
      partition: Service.Partition,
      service,
      service_address: Service.Address,
      service_id: Service.ID,
      service_port: Service.Port ?? 0,
      tags: separator + (Service.Tags ?? []).join(separator) + separator,
    }),
    ...metaLabels('consul_metadata', Node.Meta),
    ...metaLabels('consul_service_metadata', Service.Meta),
    ...metaLabels('consul_tagged_address', Node.TaggedAddresses),
  };
}
