/** Identifies the callers of a gRPC listener without TLS by the user of their loopback connection. */
import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { Metadata, ServerInterceptor } from '@grpc/grpc-js';
import type { Need } from '@ringwatch/access';
import { isOtherUserSocket, MEMBER_METADATA } from '@ringwatch/kernel/system';
import { isOwnerRequest } from '../owner-request.ts';

type Call = Pick<Parameters<ServerInterceptor>[1], 'getConnectionInfo' | 'getHost'>;

export class PlaintextCallers {
  /** By their addresses, because grpc-js does not expose the socket of a call. */
  readonly #sockets = new Map<string, Socket>();

  /** @param admitsFormerRelease returns whether processes of 0.5.0, which send no credential, may run. */
  constructor(private readonly admitsFormerRelease: () => boolean = () => false) {}

  /** Records a connection before its first call. */
  add(socket: Socket): void {
    const key = formatEnds(socket);
    // An earlier connection with these addresses has been reset. Its unread calls must not get this identity.
    this.#sockets.get(key)?.destroy();
    this.#sockets.set(key, socket);
    socket.once('close', () => {
      if (this.#sockets.get(key) === socket) this.#sockets.delete(key);
    });
  }

  isOwner(call: Call, metadata: Metadata): boolean {
    const socket = this.#socketOf(call);
    const headers = { ...metadata.getMap(), host: call.getHost() } as IncomingHttpHeaders;
    return socket !== undefined && isOwnerRequest(socket, headers);
  }

  /** Whether a call without a token comes from a process of this system. The owner's clients need tokens. */
  isMember(call: Call, metadata: Metadata, need: Need | 'member'): boolean {
    const claimsMembership = need === 'member' || metadata.get(MEMBER_METADATA).length > 0;
    if (claimsMembership && this.isOwner(call, metadata)) return true;
    const socket = this.#socketOf(call);
    if (socket === undefined || !this.admitsFormerRelease()) return false;
    // An agent often has a user of its own.
    return need === 'report' || !isOtherUserSocket(socket);
  }

  #socketOf(call: Call): Socket | undefined {
    return this.#sockets.get(formatEnds(call.getConnectionInfo()));
  }
}

function formatEnds(ends: ReturnType<Call['getConnectionInfo']>): string {
  return `${ends.localAddress} ${ends.remoteAddress} ${ends.remotePort}`;
}
