/**
 * What a process may do in the embedded Consul by its certificate. All else takes a token that may operate.
 *
 * 1. None changes configuration: who does that can send reports, and the password of Redis, anywhere.
 * 2. An agent, which runs on every host, finds services and nothing else.
 *
 * Tested by kv-rights.spec.ts.
 */
import { CONFIG_PREFIX } from '@ringwatch/config-store';
import { CONSUL_PATH } from '@ringwatch/consul-client';

const KV_PATH = `${CONSUL_PATH}kv/`;

export interface KvRequest {
  readonly method: string;
  /** As it was sent. */
  readonly path: string;
  readonly query: URLSearchParams;
}

/** @param role in the certificate. @throws {URIError} for a key that cannot be decoded. */
export function mayMember(role: string, request: KvRequest): boolean {
  if (role !== 'agent') return !mayChangeConfiguration(request);
  return request.method === 'GET' && request.path.startsWith(`${CONSUL_PATH}health/`);
}

/** Of writes that are not known to be harmless, as transactions, any may. @throws as {@link mayMember}. */
export function mayChangeConfiguration({ method, path, query }: KvRequest): boolean {
  if (method === 'GET') return false;
  if (!path.startsWith(KV_PATH)) return !path.startsWith(`${CONSUL_PATH}agent/`);
  const key = decodeURIComponent(path.slice(KV_PATH.length));
  return key.startsWith(CONFIG_PREFIX) || (query.has('recurse') && CONFIG_PREFIX.startsWith(key));
}
