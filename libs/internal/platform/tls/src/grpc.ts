/**
 * Mutual TLS for gRPC. Clients and servers use renewed certificates from the next connection on. A server may
 * also accept token clients (`guests` in the options), which present a token instead of a certificate.
 *
 * Tested by libs/internal/platform/tls/src/mutual-tls-grpc.spec.ts.
 */
import { isIP, type Socket } from 'node:net';
import {
  connect,
  createSecureContext,
  type ConnectionOptions,
  type SecureContext,
  type Server,
  type TLSSocket,
} from 'node:tls';
import {
  CallCredentials,
  ChannelCredentials,
  Metadata,
  ServerCredentials,
  ServerInterceptingCall,
  type ServerInterceptor,
} from '@grpc/grpc-js';
import { parseHostPort, stripBrackets, TIMER_MAX_MS, type Clock, type Logger } from '@ringwatch/kernel';
import { FRAMED_CHANNEL_OPTION, MEMBER_METADATA, PolledFiles, systemClock } from '@ringwatch/kernel/system';
import type { Certificates } from './certificates.ts';
import type { GrpcCallers } from './grpc-callers.ts';
import { authorizeMemberCall } from './member-calls.ts';
import { certifiedUntil, clientOptions, serverOptions, watchHandshakes } from './mutual-tls.ts';
import type { Role } from './tls-member.ts';
import { PendingConnections } from './pending-connections.ts';
import { PlaintextCredentials } from './plaintext-credentials.ts';

export { authorizeMemberSocket } from './member-calls.ts';
export { PlaintextCredentials };
export { tunnelAllChannels } from './tunnelled-credentials.ts';

/** After a restart, a whole fleet connects at once. A thread completes about this many in their timeout. */
const HANDSHAKES_MAX = 2_048;

/** By the options of a set of certificates, which are then parsed once for all connections. */
const secureContexts = new WeakMap<Certificates['current']['context'], SecureContext>();

type Connector = ReturnType<ChannelCredentials['_createSecureConnector']>;

/** Returns server credentials that authorize members by role, or plaintext ones without `certificates`. */
export function serverCredentials(
  certificates: Certificates | undefined,
  callers: GrpcCallers = {},
): ServerCredentials {
  return certificates === undefined
    ? ServerCredentials.createInsecure()
    : new MutualServerCredentials(certificates, callers);
}

/** Returns a listener's {@link serverCredentials} and a hook that guards its TLS connections. */
export function guardedGrpc(certificates: Certificates | undefined, callers?: GrpcCallers) {
  const pending = new PendingConnections();
  return {
    credentials: serverCredentials(certificates, { ...callers, observer: pending }),
    onSecureServer: (server: Server): void => {
      if (certificates === undefined) return;
      server.prependListener('secureConnection', (socket: TLSSocket) => {
        if (socket.authorized) closeAtCertificateExpiry(socket, certificates);
        else if (hasPeerCertificate(socket)) rejectPeer(socket, certificates);
        else pending.enter(socket);
      });
      watchHandshakes(server, certificates, HANDSHAKES_MAX);
    },
  };
}

/**
 * Closes the connection when the peer's certificate expires, because open streams would outlive it. After a
 * timely renewal, the maximum connection age replaces the connection first.
 */
function closeAtCertificateExpiry(socket: TLSSocket, certificates: Certificates): void {
  const leftMs = certifiedUntil(socket) - certificates.nowMs();
  if (leftMs > TIMER_MAX_MS) return;
  const timer = setTimeout(() => socket.destroy(), leftMs).unref();
  socket.once('close', () => clearTimeout(timer));
}

/** Node returns an empty object if the peer sent no certificate, and null once the socket has closed. */
function hasPeerCertificate(socket: TLSSocket): boolean {
  return Object.keys(socket.getPeerCertificate() ?? {}).length > 0;
}

function rejectPeer(socket: TLSSocket, certificates: Certificates): void {
  const why = `the peer certificate was rejected: ${String(socket.authorizationError)}`;
  certificates.refused(why, { address: socket.remoteAddress });
  socket.destroy();
}

/** Returns client credentials for members with one of `roles`, or plaintext ones without `certificates`. */
export function channelCredentials(
  certificates: Certificates | undefined,
  roles: readonly Role[] = ['broker'],
): ChannelCredentials {
  if (certificates === undefined) return ChannelCredentials.createInsecure();
  return new ReloadingChannelCredentials(() => ({
    ...clientOptions(certificates, { roles }),
    secureContext: secureContexts.getOrInsertComputed(certificates.current.context, createSecureContext),
  }));
}

/**
 * Returns the credentials of a ringwatch process. Without `certificates`, it declares that it is a member,
 * which the server verifies by the connection's user or by the token.
 * @throws if the token file cannot be read.
 */
export function memberCredentials(
  certificates: Certificates | undefined,
  { memberTokenFile }: { readonly memberTokenFile?: string | undefined },
  roles?: readonly Role[],
): ChannelCredentials {
  if (certificates !== undefined) return channelCredentials(certificates, roles);
  const parse = ([token = '']: readonly string[]): string => `Bearer ${token.trim()}`;
  const file =
    memberTokenFile === undefined
      ? undefined
      : new PolledFiles({ paths: [memberTokenFile], parse, clock: systemClock });
  return new PlaintextCredentials(() => ({ [MEMBER_METADATA]: 'true', authorization: file?.current }));
}

/** Options of a client that authenticates with a token instead of a certificate. */
export interface TokenClientOptions {
  /** Path of the file that holds the token. */
  readonly tokenFile: string;
  /** Path of the PEM file with the CAs that sign broker certificates. Default: the system's CAs. */
  readonly authority?: string | undefined;
  readonly clock: Clock;
  readonly logger?: Logger;
  /** Disables reloading, for short-lived programs. */
  readonly readsOnce?: boolean;
}

/**
 * Returns credentials that send a token and verify the broker's certificate by host name. The token and CA
 * files are reloaded when they change.
 * @throws if a file cannot be read.
 */
export function tokenCredentials({
  tokenFile,
  authority,
  ...options
}: TokenClientOptions): ChannelCredentials {
  const paths = [tokenFile, ...(authority === undefined ? [] : [authority])];
  const parse = ([token = '', ca]: readonly string[]) => ({ token: token.trim(), ca });
  const files = new PolledFiles({ paths, parse, ...options });
  const calls = CallCredentials.createFromMetadataGenerator((_options, answer) => {
    const metadata = new Metadata();
    metadata.set('authorization', `Bearer ${files.current.token}`);
    answer(null, metadata);
  });
  return new ReloadingChannelCredentials((host) => {
    const { ca } = files.current;
    // SNI does not allow IP addresses.
    const server = isIP(host) === 0 ? { host, servername: host } : { host };
    return {
      ...server,
      minVersion: 'TLSv1.3',
      ...(ca !== undefined && { ca, allowPartialTrustChain: true }),
    };
  }, calls);
}

class MutualServerCredentials extends ServerCredentials {
  readonly #interceptors: ServerInterceptor[];

  constructor(certificates: Certificates, callers: GrpcCallers) {
    const { requestCert, handshakeTimeout } = serverOptions(certificates);
    const rejectUnauthorized = callers.guests === undefined;
    super({ requestCert, handshakeTimeout, rejectUnauthorized }, certificates.current.context);
    certificates.onRenewed(({ context }) => this.updateSecureContextOptions(context));
    this.#interceptors = [authorizeCalls(certificates, callers)];
  }

  override _getInterceptors(): ServerInterceptor[] {
    return this.#interceptors;
  }

  override _equals(other: ServerCredentials): boolean {
    return this === other;
  }
}

/** Reads its options at each connection, because certificates and tokens change during a client's life. */
class ReloadingChannelCredentials extends ChannelCredentials {
  constructor(
    private readonly optionsFor: (host: string) => ConnectionOptions,
    private readonly ownCalls = CallCredentials.createEmpty(),
  ) {
    super();
  }

  override _isSecure(): boolean {
    return true;
  }

  override _equals(other: ChannelCredentials): boolean {
    return this === other;
  }

  override _createSecureConnector(
    ...[{ path }, options, callCredentials = CallCredentials.createEmpty()]: Parameters<
      ChannelCredentials['_createSecureConnector']
    >
  ): Connector {
    const host = parseHostPort(path)?.host ?? stripBrackets(path);
    const protocols = FRAMED_CHANNEL_OPTION in options ? {} : { ALPNProtocols: ['h2'] };
    return {
      connect: async (socket) => ({ socket: await this.#secure(socket, host, protocols), secure: true }),
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => this.ownCalls.compose(callCredentials),
      destroy: () => undefined,
    };
  }

  #secure(socket: Socket, host: string, protocols: ConnectionOptions): Promise<Socket> {
    const secured = connect({ socket, ...protocols, ...this.optionsFor(host) });
    return new Promise((resolve, reject) => {
      const ended = (): void => reject(new Error('the connection closed during the TLS handshake'));
      secured.once('error', reject).once('close', ended);
      secured.once('secureConnect', () => {
        secured.off('error', reject).off('close', ended);
        resolve(secured);
      });
    });
  }
}

/** Rejects calls from unauthorized peers and from members with the wrong role, before reading a message. */
function authorizeCalls(certificates: Certificates, callers: GrpcCallers): ServerInterceptor {
  const { guests, observer } = callers;
  return (method, call) => {
    const { path } = method;
    // Undefined unless TLS has verified the certificate against the CA.
    const peerCertificate = call.getAuthContext().sslPeerCertificate;
    if (peerCertificate === undefined && guests !== undefined)
      return authorizeTokenClient(method, call, guests, observer);
    const refusal = authorizeMemberCall(certificates, callers, {
      path,
      address: call.getPeer(),
      peerCertificate,
    });
    if (refusal === undefined) return new ServerInterceptingCall(call);
    // The call is not forwarded, so no handler runs.
    return new ServerInterceptingCall(call, {
      start: () => call.sendStatus(refusal),
    });
  };
}

/**
 * Lets `guests` authorize the call and reports the outcome to `observer`. The call counts as accepted when
 * the interceptor forwards its metadata.
 */
function authorizeTokenClient(
  method: Parameters<ServerInterceptor>[0],
  call: Parameters<ServerInterceptor>[1],
  guests: ServerInterceptor,
  observer: GrpcCallers['observer'],
): ServerInterceptingCall {
  let isAccepted = false;
  const observed = new ServerInterceptingCall(call, {
    sendStatus: (callStatus, next) => {
      next(callStatus);
      if (!isAccepted) observer?.refuse(call.getPeer());
    },
  });
  return new ServerInterceptingCall(guests(method, observed), {
    start: (next) =>
      next({
        onReceiveMetadata: (metadata, forward) => {
          isAccepted = true;
          observer?.accept(call.getPeer());
          forward(metadata);
        },
      }),
  });
}
