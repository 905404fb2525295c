/** Service instances, as Consul's health endpoints return them. */
import type { ServiceQuery } from '../link/acl-filter.ts';
import { byPath } from '../link/npm-consul.ts';

export type HealthStatus = 'passing' | 'warning' | 'critical';

export interface ServiceInstance {
  /** Unique on its node. */
  readonly id: string;
  readonly service: string;
  readonly node: string;
  /** The service's address, or the node's address if the service has none. */
  readonly address: string;
  readonly port: number;
  readonly tags: readonly string[];
  readonly meta: Readonly<Record<string, string>>;
  readonly dataCenter: string;
  /** The worst status among the checks of the service and its node. */
  readonly status: HealthStatus;
  /** Relative share of calls at the current health status. */
  readonly weight: number;
}

/** Selects instances of a service. */
export interface InstanceSelection {
  /** An instance must have all of these tags. */
  readonly tags?: readonly string[];
  /** An instance must have all of these metadata values. */
  readonly meta?: Readonly<Record<string, string>>;
  /** An expression that Consul evaluates: `Service.Port != 80`. */
  readonly filter?: string;
  /** `usable` (default) selects passing and warning instances, `passing` only passing ones, and `any` all. */
  readonly health?: 'usable' | 'passing' | 'any';
  /** Sorts by round-trip time from this node. `_agent` means the queried agent. */
  readonly near?: string;
  /** Defaults to the agent's data center. */
  readonly dataCenter?: string;
  /** Accepts a listing in which ACLs hide some nodes. The token must still read the service and one node. */
  readonly allowsHiddenNodes?: boolean;
}

interface HealthEntry {
  readonly Node: { readonly Node: string; readonly Address: string; readonly Datacenter: string };
  readonly Service: {
    readonly ID: string;
    readonly Service: string;
    readonly Address: string;
    readonly Port: number;
    readonly Tags: readonly string[] | null;
    readonly Meta: Readonly<Record<string, string>> | null;
    readonly Weights?: { readonly Passing: number; readonly Warning: number };
    readonly ModifyIndex: number;
  };
  readonly Checks: readonly { readonly Status: string }[] | null;
}

/** The query for the instances of `service`. With `maxAgeSeconds`, the agent's cache may respond. */
export function instancesQuery(
  service: string,
  selection: InstanceSelection,
  maxAgeSeconds?: number,
): ServiceQuery {
  const { tags = [], filter, near, dataCenter: dc, health, allowsHiddenNodes } = selection;
  // The package sends an option that is present, even if it is undefined.
  const query = {
    tag: tags,
    dc,
    ...(filter !== undefined && { filter }),
    ...(near !== undefined && { near }),
    ...(health === 'passing' && { passing: '1' }),
  };
  if (maxAgeSeconds === undefined)
    return {
      service,
      dc,
      allowsHiddenNodes,
      send: (client, common) => client.health.service({ service, ...query, ...common }),
    };
  const path = `/health/service/${encodeURIComponent(service)}`;
  const headers = { 'cache-control': `max-age=${maxAgeSeconds}` };
  return { service, dc, allowsHiddenNodes, send: byPath({ path, query: { cached: '', ...query }, headers }) };
}

/** A unique key for an instance. The ID alone is not enough, because it can repeat across nodes. */
export function identityOf({ id, address, port }: ServiceInstance): string {
  return `${id} ${address} ${port}`;
}

/** Decodes and deduplicates the instances of a response. After a move, the old agent may still list one. */
export function instancesOf(body: unknown, selection: InstanceSelection): readonly ServiceInstance[] {
  const { health = 'usable', meta = {} } = selection;
  const found = new Map<string, readonly [HealthEntry, ServiceInstance]>();
  for (const entry of (body ?? []) as readonly HealthEntry[]) {
    const instance = instanceOf(entry);
    const isWanted = Object.entries(meta).every(([key, value]) => instance.meta[key] === value);
    if (!isWanted || (health === 'usable' && instance.status === 'critical')) continue;
    const identity = identityOf(instance);
    const [other] = found.get(identity) ?? [];
    if (other === undefined || other.Service.ModifyIndex < entry.Service.ModifyIndex)
      found.set(identity, [entry, instance]);
  }
  return Array.from(found.values(), ([, instance]) => instance);
}

function instanceOf({ Node, Service, Checks }: HealthEntry): ServiceInstance {
  const statuses = new Set((Checks ?? []).map(({ Status }) => Status));
  const status = statuses.has('critical') ? 'critical' : statuses.has('warning') ? 'warning' : 'passing';
  const { Passing = 1, Warning = 1 } = Service.Weights ?? {};
  return {
    id: Service.ID,
    service: Service.Service,
    node: Node.Node,
    address: Service.Address || Node.Address,
    port: Service.Port,
    tags: Service.Tags ?? [],
    meta: Service.Meta ?? {},
    dataCenter: Node.Datacenter,
    status,
    weight: status === 'passing' ? Passing : status === 'warning' ? Warning : 0,
  };
}
