/**
 * The rights that a certificate grants in the embedded Consul. Everything else requires a token.
 *
 * 1. No certificate allows changing configuration, which could redirect reports and the Redis password
 * anywhere. None allows filling the store either, which would prevent revoking tokens.
 * 2. An agent, which runs on every host, may only discover services.
 *
 * Tested by kv-rights.spec.ts.
 */
import { BOOTSTRAP_KEY } from '@ringwatch/config-store';
import { CONSUL_PATH } from '@ringwatch/consul-client';

export const HEALTH_PATH = `${CONSUL_PATH}health/`;
const REGISTRATION_PATHS = ['service/', 'check/update/'].map((part) => `${CONSUL_PATH}agent/${part}`);
const FOUNDING_PATHS = [BOOTSTRAP_KEY, encodeURIComponent(BOOTSTRAP_KEY)].map(
  (key) => `${CONSUL_PATH}kv/${key}`,
);

export interface KvRequest {
  readonly method: string;
  /** The raw request path, not decoded. */
  readonly path: string;
}

/** @param role the role in the certificate. */
export function mayMember(role: string, request: KvRequest): boolean {
  const { method, path } = request;
  if (method === 'GET') return role !== 'agent' || isDiscovery(request);
  if (isRegistration(request)) return role === 'broker' || role === 'gateway';
  return role === 'broker' && method === 'PUT' && FOUNDING_PATHS.includes(path);
}

export function isDiscovery({ method, path }: KvRequest): boolean {
  return method === 'GET' && path.startsWith(HEALTH_PATH);
}

/** True for a service registration or a health update, which processes send routinely. */
export function isRegistration({ path }: KvRequest): boolean {
  return REGISTRATION_PATHS.some((start) => path.startsWith(start));
}
