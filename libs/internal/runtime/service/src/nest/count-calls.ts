import { ServerInterceptingCall, status, type ServerInterceptor } from '@grpc/grpc-js';
import type { Counter } from 'prom-client';
import type { Metrics } from '../metrics.ts';

export type CountCall = (route: string, code: status) => void;

/** All transports of a process share the counter. */
export function callCounter(metrics: Metrics): CountCall {
  const help = 'Finished gRPC calls by method and status';
  const calls =
    (metrics.registry.getSingleMetric('ringwatch_grpc_requests_total') as
      | Counter<'route' | 'code'>
      | undefined) ?? metrics.counter('ringwatch_grpc_requests_total', help, ['route', 'code']);
  return (route, code) => calls.inc({ route, code: status[code] });
}

/**
 * Returns an interceptor that counts gRPC calls by method and status when they end. A call that the
 * credentials' interceptors deny never reaches it, and is counted as a refusal instead.
 */
export function countCalls(countCall: CountCall): ServerInterceptor {
  return ({ path: route }, call) => {
    let isOpen = false;
    const count = (code: status): void => {
      if (isOpen) countCall(route, code);
      isOpen = false;
    };
    return new ServerInterceptingCall(call, {
      start: (next) =>
        next({
          onReceiveMetadata: (metadata, accept) => {
            isOpen = true;
            accept(metadata);
          },
          // grpc-js also calls this after a call has sent its status.
          onCancel: () => count(status.CANCELLED),
        }),
      sendStatus: (sent, next) => {
        count(sent.code);
        next(sent);
      },
    });
  };
}
