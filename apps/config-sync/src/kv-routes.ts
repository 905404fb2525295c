/**
 * The embedded Consul at `/v1/*`, so that brokers and gateways follow it as they would follow
 * Consul.
 *
 * It is a scope of its own beside Nest's routes: values are bytes whatever their content type says, and a
 * blocking query ends when its client goes away or the process stops. As many as may wait are
 * {@link BlockingQueries}'s matter; one too many gets 429, after which clients pause.
 */
import { CONSUL_PATH, handleConsulRequest, type EmbeddedConsul } from '@ringwatch/consul-client';
import { toFault } from '@ringwatch/kernel';
import {
  faultToProblem,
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
  readonly trustedProxies: TrustedProxies;
  readonly access?: Access | undefined;
  /** Tells which clients are processes of the cluster. */
  readonly https?: Https | undefined;
  /** Aborts when the process stops. */
  readonly stopping: AbortSignal;
}

/** Adds the store to `fastify`. */
export async function mountKv(fastify: FastifyInstance, mount: KvMount): Promise<void> {
  const { kv, trustedProxies, stopping } = mount;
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
        const { status, headers, body } = faultToProblem(toFault(error));
        return reply.status(status).headers(headers).send(JSON.stringify(body));
      }
      const gone = new AbortController();
      reply.raw.once('close', () => gone.abort());
      const answer = await handleConsulRequest(kv, {
        method: request.method,
        path,
        query,
        signal: AbortSignal.any([gone.signal, stopping]),
        ...(Buffer.isBuffer(request.body) ? { body: request.body } : {}),
      }).finally(leave);
      return reply.status(answer.status).headers(answer.headers).send(answer.body);
    };
    const method = ['GET', 'PUT', 'DELETE'];
    scope.route({ method, url: `${CONSUL_PATH}*`, exposeHeadRoute: false, handler });
    // A route of its own, for it has a right of its own.
    scope.route({ method: 'GET', url: `${HEALTH_PATH}*`, exposeHeadRoute: false, handler });
  });
}

/**
 * Decides what the right of the route does not settle, and logs who changes something.
 * @throws {Fault} when the client may not do this.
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
  // One that waits ends with its token.
  const stopWatching = access.watch(headers, need, () => reply.raw.destroy());
  reply.raw.once('close', () => {
    stopWatching();
    const status = reply.raw.writableFinished ? reply.raw.statusCode : undefined;
    if (changer !== undefined)
      access.changed(changer, { method: asked.method, url: asked.path, status, address });
  });
}
