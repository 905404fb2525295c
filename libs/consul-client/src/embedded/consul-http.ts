/**
 * Consul's HTTP API (1.8) over the embedded Consul, so that one client works with both: KV and transactions,
 * sessions, services with TTL checks, catalog, health and agent information. The caller supplies the HTTP
 * server, passes in each request and sends the response.
 *
 * An unsupported feature is rejected with status 501 and an explanation, never ignored.
 *
 * Tested by libs/consul-client/src/embedded/consul-api.spec.ts and kv-store-differential.contract.spec.ts.
 */
import { posix } from 'node:path';
import { toFault, type Fault, type Logger } from '@ringwatch/kernel';
import type { EmbeddedConsul } from './embedded-consul.ts';
import { answerKv, KV_PATH, transact, TXN_PATH } from './kv-http.ts';
import { answerNode, DATA_CENTER } from './node-http.ts';
import { text, unsupported, type ConsulRequest, type ConsulResponse } from './request.ts';
import { answerService } from './service-http.ts';
import { answerSession } from './session-http.ts';

/** Path prefix of the whole API. */
export const CONSUL_PATH = '/v1/';

/** Handles one request as Consul would. Never rejects. `logger` receives internal errors. */
export async function handleConsulRequest(
  consul: EmbeddedConsul,
  request: ConsulRequest,
  logger?: Logger,
): Promise<ConsulResponse> {
  try {
    const { path, query, method } = request;
    const dataCenter = query.get('dc') ?? DATA_CENTER;
    if (dataCenter !== DATA_CENTER) throw unsupported(`the data center ${dataCenter}`);
    for (const name of ['ns', 'partition', 'filter'])
      if (query.has(name)) throw unsupported(`the parameter ${name}`);
    const cleaned = cleanPath(path);
    if (cleaned !== path) return { ...text(301, ''), headers: { location: cleaned } };
    if (path === TXN_PATH) return await transact(consul, request);
    if (path.startsWith(KV_PATH)) return await answerKv(consul, request);
    const parts = path.slice(CONSUL_PATH.length).split('/').map(decodeURIComponent);
    const answer =
      (await answerSession(consul, request, parts)) ??
      (await answerService(consul, request, parts)) ??
      answerNode(consul, request, parts);
    if (answer !== undefined) return answer;
    throw unsupported(`${method} ${path.slice(0, 100)}`);
  } catch (error) {
    if (error instanceof URIError) return text(400, 'the path is not well-formed');
    const fault = toFault(error);
    if (fault.code === 'internal')
      logger?.error({ error, path: request.path }, 'request failed with an internal error');
    return text(statusOf(fault), fault.detail);
  }
}

/** Consul's router removes `//`, `/./` and `/../` from a path, even when encoded, and redirects there. */
function cleanPath(path: string): string {
  const decoded = decodeURIComponent(path);
  const cleaned = posix.normalize(decoded);
  return cleaned === decoded ? path : encodeURI(cleaned);
}

function statusOf({ code, reason }: Fault): number {
  if (reason === 'value_too_large') return 413;
  if (code === 'invalid_argument') return 400;
  if (code === 'not_found') return 404;
  if (code === 'unimplemented') return 501;
  if (code === 'resource_exhausted') return 429;
  return 500; // Consul returns 500 for every transient failure and failed precondition.
}
