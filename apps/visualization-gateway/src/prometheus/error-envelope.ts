/**
 * Converts the error responses below `/prometheus/` from problem documents to the Prometheus envelope. As a
 * response hook, it also covers the errors that precede a handler, such as failed authentication.
 */
import type { FaultCode } from '@ringwatch/kernel';
import { PROMETHEUS_ROOT } from '@ringwatch/query-frontend';
import type { Problem } from '@ringwatch/service';
import type { FastifyInstance } from 'fastify';

export const JSON_TYPE = 'application/json';

/** Without `status`, the problem's own status stays. All other codes have the type `internal`. */
const ERRORS: Partial<Record<FaultCode, { readonly errorType: string; readonly status?: number }>> = {
  invalid_argument: { errorType: 'bad_data' },
  failed_precondition: { errorType: 'execution', status: 422 },
  out_of_range: { errorType: 'execution', status: 422 },
  deadline_exceeded: { errorType: 'timeout', status: 503 },
  cancelled: { errorType: 'canceled' },
  unavailable: { errorType: 'unavailable' },
  aborted: { errorType: 'unavailable', status: 503 },
  resource_exhausted: { errorType: 'unavailable' },
  not_found: { errorType: 'not_found' },
  unauthenticated: { errorType: 'unauthorized' },
  permission_denied: { errorType: 'forbidden' },
};

export function useErrorEnvelope(fastify: FastifyInstance): void {
  fastify.addHook('onSend', (request, reply, payload, done) => {
    if (reply.statusCode < 400 || typeof payload !== 'string') return done();
    const isProblem = String(reply.getHeader('content-type')).startsWith('application/problem+json');
    if (!isProblem || !(request.routeOptions.url ?? request.url).startsWith(PROMETHEUS_ROOT)) return done();
    const problem = JSON.parse(payload) as Problem;
    const { errorType, status = problem.status } = ERRORS[problem.code] ?? { errorType: 'internal' };
    void reply.status(status).header('content-type', JSON_TYPE);
    done(null, JSON.stringify({ status: 'error', errorType, error: problem.detail }));
  });
}
