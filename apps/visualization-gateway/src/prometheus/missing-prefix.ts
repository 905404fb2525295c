/** Explains a request of a Prometheus client whose server URL lacks `/prometheus`. */
import { Fault } from '@ringwatch/kernel';
import { API_PREFIX } from '@ringwatch/query-frontend';
import type { FastifyInstance } from 'fastify';

/** The hook precedes the body's parser, which would refuse a form for its media type. */
export function explainMissingPrefix(fastify: FastifyInstance): void {
  fastify.addHook('onRequest', ({ is404, method, url }, _reply, done) => {
    const endpoint = is404 ? /^\/api\/v1\/([^?]+)/.exec(url)?.[1] : undefined;
    if (endpoint === undefined || fastify.findRoute({ method, url: API_PREFIX + endpoint }) === null)
      return done();
    const remedy = "in a Prometheus client such as Grafana, append /prometheus to the server's URL";
    done(new Fault('not_found', `cannot ${method} /api/v1/${endpoint}: it is below /prometheus; ${remedy}`));
  });
}
