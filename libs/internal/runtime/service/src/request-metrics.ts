/** Counts HTTP requests by route and status code. */
import type { ServerResponse } from 'node:http';
import type { Counter } from 'prom-client';
import type { Metrics } from './metrics.ts';

const NAME = 'ringwatch_http_requests_total';
/** nginx's status for a request whose client disconnected before the response. */
const CLIENT_CLOSED = 499;

/**
 * Counts a request when its response ends.
 * @param route the method and the path pattern, or undefined if no route matched. Never the requested path,
 *   which would let clients create series.
 */
export type CountRequest = (route: string | undefined, response: ServerResponse) => void;

/** All listeners of a process share the counter. */
export function httpRequestCounter(metrics: Metrics): CountRequest {
  const requests =
    (metrics.registry.getSingleMetric(NAME) as Counter<'route' | 'code'> | undefined) ??
    metrics.counter(NAME, 'Finished HTTP requests by route and status code', ['route', 'code']);
  return (route, response) => {
    response.once('close', () => {
      const code = response.headersSent ? response.statusCode : CLIENT_CLOSED;
      requests.inc({ route: route ?? 'unmatched', code });
    });
  };
}
