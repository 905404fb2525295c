/**
 * Serves the embedded Consul at `/v1/*`, so that brokers and gateways can follow it like a real Consul.
 *
 * It has its own Fastify scope outside Nest, because values are raw bytes regardless of content type, and a
 * blocking query must end when its client disconnects or the process stops. {@link BlockingQueries} limits
 * their number. Excess queries get 429, after which clients back off.
 */
import { CONSUL_PATH, handleConsulRequest, type EmbeddedConsul } from '@ringwatch/consul-client';
import { toFault, type Logger } from '@ringwatch/kernel';
import {
  faultToProblem,
  isInternal,
  isLocalPeer,
  peerOf,
  type Access,
  type Https,
  type TrustedProxies,
} from '@ringwatch/service';
import type { FastifyInstance, FastifyReply, RouteHandlerMethod } from 'fastify';
import { BlockingQueries } from './blocking-queries.ts';
import { HEALTH_PATH, isDiscovery, isRegistration, mayMember, type KvRequest } from './kv-rights.ts';

export interface KvMount {
  readonly kv: EmbeddedConsul;
  readonly logger: Logger;
  readonly trustedProxies: TrustedProxies;
  readonly access?: Access | undefined;
  /** Identifies the clients that are processes of the cluster. */
  readonly https?: Https | undefined;
  /** Aborts when the process stops. */
  readonly stopping: AbortSignal;
}

/** Adds the store to `fastify`. */
export async function mountKv(fastify: FastifyInstance, mount: KvMount): Promise<void> {
  const { kv, logger, trustedProxies, stopping } = mount;
  const blocking = new BlockingQueries();
  const shareOf = (address: string): string | undefined =>
    isLocalPeer(address) || trustedProxies.has(address) ? undefined : address;
  await fastify.register(async (scope) => {
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => done(null, body));
    const handler: RouteHandlerMethod = async (request, reply) => {
      const [path = '', text = ''] = (request.raw.url ?? '').split('?', 2);
      const query = new URLSearchParams(text);
      let leave = (): void => undefined;
      try {
        guard(mount, { method: request.method, path }, reply);
        if (query.has('index')) leave = blocking.enter(shareOf(peerOf(request.raw.socket)));
      } catch (error) {
        const fault = toFault(error);
        if (isInternal(fault.code)) logger.error({ error, path }, 'request failed with an internal error');
        const { status, headers, body } = faultToProblem(fault);
        return reply.status(status).headers(headers).send(JSON.stringify(body));
      }
      const gone = new AbortController();
      reply.raw.once('close', () => gone.abort());
      const consulRequest = {
        method: request.method,
        path,
        query,
        signal: AbortSignal.any([gone.signal, stopping]),
        ...(Buffer.isBuffer(request.body) ? { body: request.body } : {}),
      };
      const answer = await handleConsulRequest(kv, consulRequest, logger).finally(leave);
      return reply.status(answer.status).headers(answer.headers).send(answer.body);
    };
    const method = ['GET', 'PUT', 'DELETE'];
    scope.route({ method, url: `${CONSUL_PATH}*`, exposeHeadRoute: false, handler });
    // A separate route, because it requires a different right.
    scope.route({ method: 'GET', url: `${HEALTH_PATH}*`, exposeHeadRoute: false, handler });
  });
}

/**
 * Applies the checks that the route's right does not cover, and logs the author of each change.
 * @throws {Fault} if the client is not authorized.
 */
function guard({ access, https, trustedProxies }: KvMount, asked: KvRequest, reply: FastifyReply): void {
  if (access === undefined) return;
  const { headers, raw } = reply.request;
  const member = https?.memberAt(raw.socket);
  if (member !== undefined && mayMember(member.role, asked)) return;
  const address = trustedProxies.clientOf(raw);
  const need = isDiscovery(asked) ? 'report' : 'operate';
  const refusal = access.refusal(headers, need, address);
  if (refusal !== undefined) throw refusal;
  const changer = asked.method === 'GET' || isRegistration(asked) ? undefined : access.identify(headers);
  // A blocking query is closed when its token is no longer valid.
  const stopWatching = access.watch(headers, need, () => reply.raw.destroy());
  reply.raw.once('close', () => {
    stopWatching();
    const status = reply.raw.writableFinished ? reply.raw.statusCode : undefined;
    if (changer !== undefined)
      access.changed(changer, { method: asked.method, url: asked.path, status, address });
  });
}
