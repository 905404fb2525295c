/**
 * Authorizes gRPC calls from clients without a certificate. The token in the `authorization` metadata must
 * have the right that the method requires.
 *
 * 1. No message of a refused call reaches the handler.
 * 2. A stream ends when its client loses the right, as a WebSocket does.
 *
 * Tested by guests.full.e2e.spec.ts and without-certificates.e2e.spec.ts in apps/e2e/src/access.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { ServerInterceptingCall, type Metadata, type ServerInterceptor } from '@grpc/grpc-js';
import { Fault } from '@ringwatch/kernel';
import type { Access } from '../access.ts';
import { faultToGrpc } from '../fault-mapping.ts';
import type { PlaintextCallers } from './plaintext-callers.ts';
import { GuardedRoutes, type RouteRights } from './route-rights.ts';

const headersByMetadata = new WeakMap<Metadata, IncomingHttpHeaders>();

/**
 * @param plaintext is given if the listener has no TLS. The right `operate` then replaces a certificate.
 * @returns undefined without access rules, in which case a TLS server requires a client certificate.
 */
export function tokenInterceptor(
  access: Access | undefined,
  rights: RouteRights,
  plaintext?: PlaintextCallers,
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
    const refusalOf = (metadata: Metadata): Fault | undefined => {
      const headers = headersOf(metadata);
      const declared = routes.needOfCall(path);
      if (declared === 'member' && plaintext === undefined)
        return new Fault('permission_denied', 'this method requires a client certificate');
      const needsToken = !access.isLocal && headers.authorization === undefined;
      if (needsToken && plaintext?.isMember(call, metadata, declared)) return undefined;
      const need = declared === 'member' ? 'operate' : declared;
      const refusal = access.refusal(headers, need, call.getPeer().replace(/:\d+$/, ''));
      if (refusal === undefined) stopWatching = access.watch(headers, need, refuse);
      return refusal;
    };
    return new ServerInterceptingCall(call, {
      start: (next) =>
        next({
          onReceiveMetadata: (metadata, accept) => {
            const decide = (): void => {
              if (isOver) return;
              const refusal = refusalOf(metadata);
              if (refusal === undefined) accept(metadata);
              else refuse(refusal);
            };
            access.prepare(headersOf(metadata), decide, () => plaintext?.isOwner(call, metadata) ?? false);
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

/** Converts a call's credentials to HTTP headers. {@link Access} knows a call by this very object. */
export function headersOf(metadata: Metadata): IncomingHttpHeaders {
  return headersByMetadata.getOrInsertComputed(metadata, () => {
    const [authorization] = metadata.get('authorization');
    return authorization === undefined ? {} : { authorization: String(authorization) };
  });
}
