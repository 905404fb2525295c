/**
 * What a process may do in the embedded Consul by its certificate. All else takes a token.
 *
 * 1. None changes configuration: who does that can send reports, and the password of Redis, anywhere. Nor can
 *    one fill the store, after which no token could be revoked.
 * 2. An agent, which runs on every host, finds services and nothing else.
 *
 * Tested by kv-rights.spec.ts.
 */
import { FOUNDING_KEY } from '@ringwatch/config-store';
import { CONSUL_PATH } from '@ringwatch/consul-client';

export const HEALTH_PATH = `${CONSUL_PATH}health/`;
const REGISTRATION_PATHS = ['service/', 'check/update/'].map((part) => `${CONSUL_PATH}agent/${part}`);
const FOUNDING_PATHS = [FOUNDING_KEY, encodeURIComponent(FOUNDING_KEY)].map(
  (key) => `${CONSUL_PATH}kv/${key}`,
);

export interface KvRequest {
  readonly method: string;
  /** As it was sent. */
  readonly path: string;
}

/** @param role in the certificate. */
export function mayMember(role: string, request: KvRequest): boolean {
  const { method, path } = request;
  if (method === 'GET') return role !== 'agent' || isDiscovery(request);
  if (isRegistration(request)) return role === 'broker' || role === 'gateway';
  return role === 'broker' && method === 'PUT' && FOUNDING_PATHS.includes(path);
}

export function isDiscovery({ method, path }: KvRequest): boolean {
  return method === 'GET' && path.startsWith(HEALTH_PATH);
}

/** Of a service, or its health: processes do that all the time. */
export function isRegistration({ path }: KvRequest): boolean {
  return REGISTRATION_PATHS.some((start) => path.startsWith(start));
}
