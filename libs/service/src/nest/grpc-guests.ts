/**
 * Decides about gRPC calls of clients that show no certificate: their token, in the metadata
 * `authorization`, has to have the right that the method needs.
 *
 * 1. No message of a call that is refused is handed on.
 * 2. A stream ends when its client may not go on, as an open socket does.
 *
 * Tested by apps/e2e/src/access/guests.e2e.spec.ts.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { ServerInterceptingCall, type Metadata, type ServerInterceptor } from '@grpc/grpc-js';
import { Fault } from '@ringwatch/kernel';
import type { Access } from '../access.ts';
import { faultToGrpc } from '../fault-mapping.ts';
import { GuardedRoutes, type RouteRights } from './route-rights.ts';

/** @returns undefined where there are no rules: then there are no guests. */
export function grpcGuests(access: Access | undefined, rights: RouteRights): ServerInterceptor | undefined {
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
        return new Fault('permission_denied', 'only processes with a certificate may call it');
      const refusal = access.refusal(headers, need, call.getPeer().replace(/:\d+$/, ''));
      if (refusal === undefined) stopWatching = access.watch(headers, need, refuse);
      return refusal;
    };
    return new ServerInterceptingCall(call, {
      start: (next) =>
        next({
          onReceiveMetadata: (metadata, letIn) => {
            const headers = headersOf(metadata);
            access.prepare(headers, () => {
              if (isOver) return;
              const refusal = refusalOf(headers);
              if (refusal === undefined) letIn(metadata);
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

/** What a call says of its client, as a request over HTTP would. */
export function headersOf(metadata: Metadata): IncomingHttpHeaders {
  const [authorization] = metadata.get('authorization');
  return authorization === undefined ? {} : { authorization: String(authorization) };
}
