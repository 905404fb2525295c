/** Lists, retires and deletes hosts through a gateway. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { compileGlob } from '@ringwatch/kernel';
import { Failure, plural, showProgress, type BrokerApi } from '@ringwatch/operator-client';
import {
  gatewayFailure,
  requestGateway,
  RESPONSE_MS_MAX,
  throwUnreachable,
  ADDRESS_REMEDY,
} from '../query/gateway-flag.ts';

export type Host = Pick<
  GatewayResponses['getHost'],
  'hostId' | 'status' | 'firstSeen' | 'lastSeen' | 'latestTimestamp' | 'labels' | 'kind' | 'retiredAt'
>;

/** A host must match one of `patterns`, if there are any, and every other field. */
export interface HostFilter {
  readonly patterns: readonly string[];
  readonly label?: readonly string[] | undefined;
  readonly status?: string | undefined;
  readonly kind?: string | undefined;
  readonly retired?: boolean | undefined;
  /** Milliseconds. */
  readonly silentFor?: number | undefined;
}

export interface HostListing {
  readonly hosts: readonly Host[];
  readonly partial: boolean;
  /** Describes the parts of the fleet that did not respond. */
  readonly missing: readonly string[];
}

const PAGE_HOSTS = 1_000;

export async function listHosts(gateway: BrokerApi, filter: HostFilter): Promise<HostListing> {
  const parameters = new URLSearchParams({ limit: String(PAGE_HOSTS) });
  if (filter.status !== undefined) parameters.set('status', filter.status);
  if (filter.kind !== undefined) parameters.set('kind', filter.kind);
  for (const label of filter.label ?? []) parameters.append('label', label);
  const globs = filter.patterns.map((pattern) => compileGlob(pattern));
  const seenBefore = filter.silentFor === undefined ? Infinity : (Date.now() - filter.silentFor) / 1_000;
  const isWanted = ({ hostId, lastSeen, retiredAt }: Host): boolean =>
    (filter.retired !== true || retiredAt !== undefined) &&
    lastSeen <= seenBefore &&
    (globs.length === 0 || globs.some((matches) => matches(hostId)));
  const [hosts, missing] = [[] as Host[], new Set<string>()];
  for (let partial = false; ;) {
    const page = await get<GatewayResponses['listHosts']>(gateway, 'hosts', parameters, 'hosts');
    hosts.push(...page.hosts.filter(isWanted));
    for (const gap of page.missing) missing.add(gap);
    partial ||= page.partial;
    if (!page.nextAfter) return { hosts, partial, missing: [...missing] };
    parameters.set('after', page.nextAfter);
    showProgress(`${plural(hosts.length, 'host')} found`);
  }
}

/** @throws {Failure} if the host does not exist. */
export function getHost(gateway: BrokerApi, id: string): Promise<Host> {
  return get<Host>(gateway, 'host', new URLSearchParams({ id }), 'hostId');
}

/** A host that is already gone counts as deleted. */
export async function deleteHost(gateway: BrokerApi, id: string): Promise<void> {
  await gateway.request('DELETE', `host?id=${encodeURIComponent(id)}`).catch((error: Failure) => {
    if (error.reason !== 'host_not_found') throw error;
  });
}

export async function retireHost(gateway: BrokerApi, id: string): Promise<void> {
  await requestGateway(gateway, 'PUT', `host/retirement?id=${encodeURIComponent(id)}`);
}

async function get<R>(gateway: BrokerApi, path: string, query: URLSearchParams, field: keyof R): Promise<R> {
  const { status, body } = await gateway
    .get(`/api/v1/${path}?${query.toString()}`, RESPONSE_MS_MAX)
    .catch(throwUnreachable);
  const { detail, reason } = (body ?? {}) as { readonly detail?: string; readonly reason?: string };
  if (status === 200 && (body as R | undefined)?.[field] !== undefined) return body as R;
  if (reason === 'host_not_found') throw new Failure(`no host "${query.get('id')}"; see ringwatch hosts`);
  if (status !== 404 && detail !== undefined) throw gatewayFailure(status, detail);
  throw new Failure(`the server returned status ${status} and no hosts; ${ADDRESS_REMEDY}`);
}
