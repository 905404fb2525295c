/**
 * Authorizes gRPC calls from clients without a certificate. The token in the `authorization` metadata must
 * have the right that the method requires.
 *
 * 1. No message of a refused call reaches the handler.
 * 2. A stream ends when its client loses the right, as a WebSocket does.
 *
 * Tested by apps/e2e/src/access/guests.full.e2e.spec.ts.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { ServerInterceptingCall, type Metadata, type ServerInterceptor } from '@grpc/grpc-js';
import { Fault } from '@ringwatch/kernel';
import type { Access } from '../access.ts';
import { faultToGrpc } from '../fault-mapping.ts';
import { GuardedRoutes, type RouteRights } from './route-rights.ts';

/** @returns undefined without access rules, in which case a TLS server requires a client certificate. */
export function tokenInterceptor(
  access: Access | undefined,
  rights: RouteRights,
): ServerInterceptor | undefined {
  if (access === undefined) return undefined;
  const routes = new GuardedRoutes(rights);
  return ({ path }, call) => {
    let stopWatching = (): void => undefined;
    let isOver = false;
    const end = (): void => {
      isOver = true;
      stopWatching();
    };
    const refuse = (fault: Fault): void => call.sendStatus(faultToGrpc(fault));
    const refusalOf = (headers: IncomingHttpHeaders): Fault | undefined => {
      const need = routes.needOfCall(path);
      if (need === 'member')
        return new Fault('permission_denied', 'this method requires a client certificate');
      const refusal = access.refusal(headers, need, call.getPeer().replace(/:\d+$/, ''));
      if (refusal === undefined) stopWatching = access.watch(headers, need, refuse);
      return refusal;
    };
    return new ServerInterceptingCall(call, {
      start: (next) =>
        next({
          onReceiveMetadata: (metadata, accept) => {
            const headers = headersOf(metadata);
            access.prepare(headers, () => {
              if (isOver) return;
              const refusal = refusalOf(headers);
              if (refusal === undefined) accept(metadata);
              else refuse(refusal);
            });
          },
          onCancel: end,
        }),
      sendStatus: (status, next) => {
        end();
        next(status);
      },
    });
  };
}

/** Converts a call's credentials to HTTP headers. */
export function headersOf(metadata: Metadata): IncomingHttpHeaders {
  const [authorization] = metadata.get('authorization');
  return authorization === undefined ? {} : { authorization: String(authorization) };
}
