/** `consul_sd_configs`. It polls over one connection at a time, so the number of services has no limit. */
import type { Labels } from '@ringwatch/metrics';
import type { HttpSettings } from '../http-client.ts';
import { joinHostPort, redactUrl } from '../target.ts';
import { getJson, metaLabels, pollTargets, type DiscoveryContext } from './polling.ts';

export interface CatalogDiscovery {
  readonly kind: 'consul';
  readonly url: string;
  readonly http: HttpSettings;
  /** The parameters of every request, such as the data center. */
  readonly query: string;
  /** An expression on the list of services. */
  readonly filter: string;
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

export function discoverCatalog(config: CatalogDiscovery, context: DiscoveryContext): Promise<void> {
  const { url, http, query, filter, services, tags } = config;
  const hasTags = (own: readonly string[] | null | undefined): boolean =>
    tags.every((tag) => own?.includes(tag));
  const listServices = async (): Promise<readonly string[]> => {
    if (services.length > 0 && tags.length === 0) return services;
    const path = `${url}/v1/catalog/services?${query}${filter && `&filter=${encodeURIComponent(filter)}`}`;
    const catalog = await getJson<Record<string, string[]>>(path, http, context);
    return Object.keys(catalog).filter(
      (name) => hasTags(catalog[name]) && (services.length === 0 || services.includes(name)),
    );
  };
  return pollTargets(context, `Consul at ${redactUrl(url)}`, config.refreshMs, async () => {
    const targets: Labels[] = [];
    for (const service of await listServices()) {
      const path = `${url}/v1/health/service/${encodeURIComponent(service)}?${query}`;
      for (const entry of await getJson<HealthEntry[]>(path, http, context))
        if (hasTags(entry.Service.Tags)) targets.push(labelsOf(service, entry, config.tagSeparator));
    }
    return targets;
  });
}

function labelsOf(service: string, { Node, Service, Checks }: HealthEntry, separator: string): Labels {
  const states = new Set(
    Checks.map(({ CheckID, Status }) =>
      /^_(?:node|service)_maintenance/.test(CheckID) ? 'maintenance' : Status,
    ),
  );
  return {
    __address__: joinHostPort(Service.Address || Node.Address, Service.Port ?? 0),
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
