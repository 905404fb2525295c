/**
 * Finds the instances of services through Consul's health endpoints.
 *
 * 1. Equal questions at the same time are one request.
 * 2. Of several data centers the first one counts that has instances.
 *
 * Tested by libs/consul-client/src/service/services.suite.ts.
 */
import { Fault, SharedReads, toFault } from '@ringwatch/kernel';
import type { BalancerOptions } from '../balance/balancer.ts';
import { readServiceListing } from '../link/acl-filter.ts';
import { linkOf, type ConsulLink, type LinkOptions } from '../link/consul-link.ts';
import { ConsulWatches } from '../watch/consul-watches.ts';
import { instancesOf, instancesRequest, type InstanceSelection, type ServiceInstance } from './instance.ts';
import { ServiceGroup, type ServiceGroupOptions } from './service-group.ts';

export interface FindOptions extends Omit<InstanceSelection, 'dataCenter'> {
  /** In the order in which they are asked. Default that of the agent alone. */
  readonly dataCenters?: readonly string[];
  /** The agent may answer from memory what is at most so old, whole seconds. Default: it asks the servers. */
  readonly maxAgeSeconds?: number;
}

export interface FoundInstances {
  readonly instances: readonly ServiceInstance[];
  /** How old the answer is, seconds; 0 unless the agent had it in memory. */
  readonly ageSeconds: number;
}

export class ConsulDiscovery {
  readonly #link: ConsulLink;
  readonly #close: () => void;
  readonly #watches: ConsulWatches;
  readonly #reads = new SharedReads<FoundInstances>();
  readonly #groups = new Set<ServiceGroup>();

  /** @throws {Fault} as `ConsulLink`. */
  constructor(options: LinkOptions) {
    [this.#link, this.#close] = linkOf(options);
    this.#watches = new ConsulWatches(this.#link);
  }

  /**
   * Asks once. No instances are an answer. @throws {Fault} when no data center answers, and
   * `invalid_argument`
   *   for a filter that is none.
   */
  async find(service: string, options: FindOptions = {}): Promise<FoundInstances> {
    checkDataCenters(options);
    return this.#reads.run(JSON.stringify([service, options]), async () => {
      const { dataCenters = [undefined], maxAgeSeconds, ...selection } = options;
      let [answer, fault]: [FoundInstances | undefined, unknown] = [undefined, undefined];
      for (const dataCenter of dataCenters) {
        try {
          const found = await this.#findIn(
            service,
            { ...selection, ...(dataCenter && { dataCenter }) },
            maxAgeSeconds,
          );
          if (found.instances.length > 0) return found;
          answer ??= found;
        } catch (error) {
          if (toFault(error).code !== 'unavailable') throw error;
          fault ??= error;
        }
      }
      if (answer === undefined) throw fault;
      return answer;
    });
  }

  /**
   * Follows a service, and chooses among its instances for calls. Resolves when Consul has answered, or does
   * not: then it has no instances yet. @throws {Fault} what only the caller can change.
   */
  async follow(
    service: string,
    options: Omit<FindOptions, 'maxAgeSeconds'> &
      BalancerOptions &
      Pick<ServiceGroupOptions, 'onFault' | 'onContact'> = {},
  ): Promise<ServiceGroup> {
    const { clock, random } = this.#link;
    checkDataCenters(options);
    const ended = (group: ServiceGroup): void => void this.#groups.delete(group);
    const group = new ServiceGroup(this.#watches, service, { clock, random, ...options }, ended);
    this.#groups.add(group);
    try {
      await group.ready;
      return group;
    } catch (error) {
      group.close();
      throw error;
    }
  }

  /** Ends what follows services, too. */
  close(): void {
    for (const group of this.#groups) group.close();
    this.#watches.close();
    this.#close();
  }

  async #findIn(
    service: string,
    selection: InstanceSelection,
    maxAgeSeconds: number | undefined,
  ): Promise<FoundInstances> {
    const request = instancesRequest(service, selection);
    const cached = { cached: '', ...request.query };
    const { body, headers } = await readServiceListing(
      this.#link,
      service,
      maxAgeSeconds === undefined
        ? request
        : { ...request, query: cached, headers: { 'cache-control': `max-age=${maxAgeSeconds}` } },
    );
    return { instances: instancesOf(body, selection), ageSeconds: Number(headers['age'] ?? 0) };
  }
}

function checkDataCenters({ dataCenters }: Pick<FindOptions, 'dataCenters'>): void {
  if (dataCenters?.length === 0) throw new Fault('invalid_argument', 'no data center is named');
}
