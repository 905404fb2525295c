import { Fault } from '@ringwatch/kernel';
import { isLocalPeer, peerOf } from '@ringwatch/service';
import type { FastifyRequest } from 'fastify';

/** @throws {Fault} `permission_denied` unless the request comes from the broker's own machine. */
export function checkLocal({ socket }: Pick<FastifyRequest, 'socket'>): void {
  const peer = peerOf(socket);
  // A local connection to a non-loopback listener has equal local and remote addresses. A closed connection
  // has no addresses.
  if (isLocalPeer(peer) || (peer !== '' && socket.remoteAddress === socket.localAddress)) return;
  const detail = "this operation is allowed only from the broker's own machine";
  throw new Fault('permission_denied', detail, { reason: 'not_local' });
}
