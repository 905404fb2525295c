/**
 * Finds service instances through Consul's health endpoints.
 *
 * 1. Identical concurrent queries share one request.
 * 2. With several data centers, the first one that has instances is used.
 *
 * Tested by libs/consul-client/src/service/services.suite.ts.
 */
import { Fault, SingleFlight, toFault } from '@ringwatch/kernel';
import type { BalancerOptions } from '../balance/balancer.ts';
import { readServiceListing } from '../link/acl-filter.ts';
import { linkOf, type ConsulLink, type LinkOptions } from '../link/consul-link.ts';
import { ConsulWatches } from '../watch/consul-watches.ts';
import { instancesOf, instancesQuery, type InstanceSelection, type ServiceInstance } from './instance.ts';
import { ServiceGroup, type ServiceGroupOptions } from './service-group.ts';

export interface FindOptions extends Omit<InstanceSelection, 'dataCenter'> {
  /** Data centers in order of preference. Defaults to the agent's own. */
  readonly dataCenters?: readonly string[];
  /**
   * Allows a response from the agent's cache up to this age in whole seconds. By default the servers respond.
   */
  readonly maxAgeSeconds?: number;
}

export interface FoundInstances {
  readonly instances: readonly ServiceInstance[];
  /** Age of the response in seconds; 0 unless it came from the agent's cache. */
  readonly ageSeconds: number;
}

export class ConsulDiscovery {
  readonly #link: ConsulLink;
  readonly #close: () => void;
  readonly #watches: ConsulWatches;
  readonly #reads = new SingleFlight<FoundInstances>();
  readonly #groups = new Set<ServiceGroup>();

  /** @throws {Fault} `invalid_argument` for an invalid URL or timeout. */
  constructor(options: LinkOptions) {
    [this.#link, this.#close] = linkOf(options);
    this.#watches = new ConsulWatches(this.#link);
  }

  /**
   * Queries the instances once. An empty list is not a fault.
   * @throws {Fault} if no data center responds; `invalid_argument` for an invalid filter.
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
          if (!toFault(error).retryable) throw error;
          fault ??= error;
        }
      }
      if (answer === undefined) throw fault;
      return answer;
    });
  }

  /**
   * Watches a service and balances calls over its instances. Resolves after Consul responds or fails to
   * respond; in the latter case the group has no instances yet.
   * @throws {Fault} a non-retryable fault.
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

  /** Closes the client and all service groups. */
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
    const query = instancesQuery(service, selection, maxAgeSeconds);
    const { body, headers } = await readServiceListing(this.#link, query);
    return { instances: instancesOf(body, selection), ageSeconds: Number(headers['age'] ?? 0) };
  }
}

function checkDataCenters({ dataCenters }: Pick<FindOptions, 'dataCenters'>): void {
  if (dataCenters?.length === 0) throw new Fault('invalid_argument', 'dataCenters must not be empty');
}
