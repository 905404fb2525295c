/**
 * Detects listings that Consul filtered by ACL. Consul omits the entries that a token may not read and still
 * responds with success, so a denied listing looks like an empty one. The header that marks a filtered
 * response is missing in old versions, and in every version when the request has no token. An empty listing
 * is therefore confirmed by a read that Consul refuses with 403.
 *
 * Tested by acl-filter.contract.spec.ts and consul-responses.spec.ts.
 */
import { Fault, toFault } from '@ringwatch/kernel';
import type { CallOptions, ConsulLink } from './consul-link.ts';
import { byPath, type ConsulHeaders, type Send } from './npm-consul.ts';

/** The list of nodes can be long, so a confirmed `node:read` is remembered for this time. */
const NODES_CONFIRMED_MS = 60_000;
const nodesConfirmedAtMs = new WeakMap<ConsulLink, number>();

type Listing = Awaited<ReturnType<ConsulLink['read']>>;

/** @throws {Fault} `permission_denied`, reason `consul_filtered`, when keys under `prefix` were hidden. */
export async function checkKeyListing(
  link: ConsulLink,
  prefix: string,
  { body, headers }: Listing,
  signal?: AbortSignal,
  dc?: string,
): Promise<void> {
  const denied = (): Fault => filtered(`keys under "${prefix}"`, `key_prefix "${prefix}"`);
  if (isMarked(headers)) throw denied();
  if (prefix === '' || !isEmpty(body)) return;
  const probe = link.read(({ kv }, common) => kv.get({ key: prefix, dc, ...common }), { signal });
  if (await isForbidden(probe)) throw denied();
}

/** Adds the remedy to a refused listing. Consul refuses with `acl.enable_key_list_policy`. */
export function explainKeyListing(prefix: string, error: unknown): never {
  const { code, reason, detail } = toFault(error);
  if (reason !== 'consul_forbidden') throw error;
  const remedy = `use a token whose policy grants list on key_prefix "${prefix}"`;
  throw new Fault(code, `cannot list the keys under "${prefix}": ${detail}; ${remedy}`, {
    cause: error,
    reason,
  });
}

/** A health query about one service. */
export interface ServiceQuery {
  readonly service: string;
  readonly dc?: string | undefined;
  readonly allowsHiddenNodes?: boolean | undefined;
  readonly send: Send;
}

/**
 * Reads a health listing of one service.
 * @throws {Fault} as `ConsulLink.read`; `permission_denied`, reason `consul_filtered`, when entries were
 *   hidden.
 */
export async function readServiceListing(
  link: ConsulLink,
  { service, dc, allowsHiddenNodes = false, send }: ServiceQuery,
  options: CallOptions = {},
): Promise<Listing> {
  const listing = await link.read(send, options);
  const denied = (rules: string): Fault => filtered(`instances of service "${service}"`, rules);
  if (isMarked(listing.headers) && !allowsHiddenNodes)
    throw denied(`service "${service}" and node_prefix ""`);
  if (!isEmpty(listing.body) || !isFromConsul(listing.headers)) return listing;
  const query = { dc };
  const { signal } = options;
  // This endpoint needs `service:read`, whether or not the entry exists.
  const path = `/config/service-defaults/${encodeURIComponent(service)}`;
  if (await isForbidden(link.ask(byPath({ path, query }), { signal }))) throw denied(`service "${service}"`);
  const nowMs = link.clock.monotonicMs();
  if (nowMs - (nodesConfirmedAtMs.get(link) ?? -Infinity) < NODES_CONFIRMED_MS) return listing;
  // The catalog always has the servers, so an empty list of nodes was filtered.
  const nodes = await link.read(({ catalog }, common) => catalog.node.list({ dc, ...common }), { signal });
  if (isEmpty(nodes.body)) throw denied('node_prefix ""');
  nodesConfirmedAtMs.set(link, nowMs);
  return listing;
}

function isMarked(headers: ConsulHeaders): boolean {
  return headers['x-consul-results-filtered-by-acls'] === 'true';
}

/** The embedded store sends neither header. It never filters, and denies the probes to an agent. */
function isFromConsul(headers: ConsulHeaders): boolean {
  return 'x-consul-effective-consistency' in headers || 'x-consul-default-acl-policy' in headers;
}

function isEmpty(body: unknown): boolean {
  return ((body ?? []) as readonly unknown[]).length === 0;
}

/** @throws {Fault} when Consul did not respond, because the listing is then unconfirmed. */
async function isForbidden(probe: Promise<unknown>): Promise<boolean> {
  try {
    await probe;
    return false;
  } catch (error) {
    const { code, reason, retryable } = toFault(error);
    // Some versions report a missing configuration entry with status 500.
    if (code === 'cancelled' || (retryable && reason !== 'consul_failing')) throw error;
    return code === 'permission_denied';
  }
}

function filtered(subject: string, rules: string): Fault {
  const detail = `Consul ACLs hide ${subject}: use a token whose policy grants read on ${rules}`;
  return new Fault('permission_denied', detail, { reason: 'consul_filtered' });
}
