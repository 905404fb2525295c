/** The request bodies of the Prometheus API: a URL-encoded form, or nothing. */
import { Fault } from '@ringwatch/kernel';
import { API_PREFIX } from '@ringwatch/query-frontend';
import type { FastifyInstance, onRequestHookHandler } from 'fastify';
import { READ_PATH } from './read-bodies.ts';

export const FORM_TYPE = 'application/x-www-form-urlencoded';
/** The longest expression, 256 Ki characters, fits even if every ASCII character is percent-encoded. */
const FORM_BYTES_MAX = 1024 * 1024;

export function useFormBodies(fastify: FastifyInstance): void {
  fastify.addHook('onRoute', (route) => {
    if ((route.method !== 'POST' && route.method !== 'PUT') || !route.url.startsWith(API_PREFIX)) return;
    if (route.url === READ_PATH) return;
    route.bodyLimit = FORM_BYTES_MAX;
    route.onRequest = checkContentType;
  });
}

const checkContentType: onRequestHookHandler = ({ raw: { headers } }, _reply, done) => {
  const isEmpty = headers['transfer-encoding'] === undefined && Number(headers['content-length'] ?? 0) === 0;
  // vmalert puts its parameters in the URL and declares the empty body as JSON.
  if (isEmpty) delete headers['content-type'];
  if (isEmpty || headers['content-type']?.split(';')[0]?.trim().toLowerCase() === FORM_TYPE) return done();
  const detail = `the request body is not a form; send the parameters as ${FORM_TYPE}, or in the URL`;
  done(new Fault('invalid_argument', detail, { reason: 'unsupported_media_type' }));
};
