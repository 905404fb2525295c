/**
 * Mutual TLS for gRPC. Renewed certificates are used from the next connection on, at both ends. A server may
 * let guests in: clients that show no certificate, and are known by something else.
 *
 * Tested by libs/tls/src/mutual-tls-grpc.spec.ts.
 */
import { isIP, type Socket } from 'node:net';
import { connect, type ConnectionOptions, type Server, type TLSSocket } from 'node:tls';
import {
  CallCredentials,
  ChannelCredentials,
  Metadata,
  ServerCredentials,
  ServerInterceptingCall,
  status,
  type ServerInterceptor,
} from '@grpc/grpc-js';
import { TIMER_MAX_MS, type Clock, type Logger } from '@ringwatch/kernel';
import { FollowedFiles } from '@ringwatch/kernel/system';
import type { Certificates } from './certificates.ts';
import { certifiedUntil, clientOptions, watchHandshakes, serverOptions, strangerIn } from './mutual-tls.ts';
import { memberIn, ROLES, type Role } from './tls-member.ts';
import { WaitingGuests } from './waiting-guests.ts';

/** Roles that may call a method, `/ringwatch.v1.PeerService/Forward`. */
export type RolesOf = (path: string) => readonly Role[];

type Connector = ReturnType<ChannelCredentials['_createSecureConnector']>;

export interface GrpcCallers {
  /** Which members of the cluster may call what; default: all of them everything. */
  readonly rolesOf?: RolesOf;
  /** Decides about calls of guests; default: there are none. */
  readonly guests?: ServerInterceptor | undefined;
  /** Told of each guest, by its address, whether a call was let in. */
  readonly waiting?: Pick<WaitingGuests, 'letIn' | 'refuse'>;
}

/** For a server that members of the cluster may call, each by its role; plain ones without certificates. */
export function serverCredentials(
  certificates: Certificates | undefined,
  callers: GrpcCallers = {},
): ServerCredentials {
  return certificates === undefined
    ? ServerCredentials.createInsecure()
    : new MutualServerCredentials(certificates, callers);
}

/** What a gRPC listener needs: {@link serverCredentials}, and to be watched. */
export function guardedGrpc(certificates: Certificates | undefined, callers?: GrpcCallers) {
  const waiting = new WaitingGuests();
  return {
    credentials: serverCredentials(certificates, { ...callers, waiting }),
    onSecureServer: (server: Server): void => {
      if (certificates === undefined) return;
      server.prependListener('secureConnection', (socket: TLSSocket) => {
        if (socket.authorized) endWithCertificate(socket, certificates);
        else if (showsCertificate(socket)) endStranger(socket, certificates);
        else waiting.enter(socket);
      });
      watchHandshakes(server, certificates);
    },
  };
}

/** Open streams would outlive it. If it is renewed in time, the connection is replaced by its age before. */
function endWithCertificate(socket: TLSSocket, certificates: Certificates): void {
  const leftMs = certifiedUntil(socket) - certificates.nowMs();
  if (leftMs > TIMER_MAX_MS) return;
  const timer = setTimeout(() => socket.destroy(), leftMs).unref();
  socket.once('close', () => clearTimeout(timer));
}

/** Guests show none. Node has an empty one of them, and none of a connection that has ended. */
function showsCertificate(socket: TLSSocket): boolean {
  return Object.keys(socket.getPeerCertificate() ?? {}).length > 0;
}

function endStranger(socket: TLSSocket, certificates: Certificates): void {
  const why = `its certificate is refused: ${String(socket.authorizationError)}`;
  certificates.refused(why, { address: socket.remoteAddress });
  socket.destroy();
}

/** For a client of brokers, or of other processes of the cluster; plain ones without certificates. */
export function channelCredentials(
  certificates: Certificates | undefined,
  roles: readonly Role[] = ['broker'],
): ChannelCredentials {
  return certificates === undefined
    ? ChannelCredentials.createInsecure()
    : new CurrentChannelCredentials(() => clientOptions(certificates, { roles }));
}

/** How a client connects that has no certificate. */
export interface GuestOptions {
  /** File with its token. */
  readonly tokenFile: string;
  /** File with the authorities that certificates of brokers are of, PEM; default: those of the system. */
  readonly authority?: string | undefined;
  readonly clock: Clock;
  readonly logger?: Logger;
  /** For a program that ends soon. */
  readonly readsOnce?: boolean;
}

/**
 * For a guest: brokers know it by its token, and it knows them by the names in their certificates. The files
 * are read again when they change. @throws what reading them throws.
 */
export function guestCredentials({ tokenFile, authority, ...options }: GuestOptions): ChannelCredentials {
  const paths = [tokenFile, ...(authority === undefined ? [] : [authority])];
  const parse = ([token = '', ca]: readonly string[]) => ({ token: token.trim(), ca });
  const files = new FollowedFiles({ paths, parse, ...options });
  const calls = CallCredentials.createFromMetadataGenerator((_options, answer) => {
    const metadata = new Metadata();
    metadata.set('authorization', `Bearer ${files.current.token}`);
    answer(null, metadata);
  });
  return new CurrentChannelCredentials((host) => {
    const { ca } = files.current;
    // An address is no name that TLS could ask for.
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
    this.#interceptors = [admitting(certificates, callers)];
  }

  override _getInterceptors(): ServerInterceptor[] {
    return this.#interceptors;
  }

  override _equals(other: ServerCredentials): boolean {
    return this === other;
  }
}

/** Connects with what is true at that moment: certificates and tokens change while a client lives. */
class CurrentChannelCredentials extends ChannelCredentials {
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
    ...[{ path }, , callCredentials = CallCredentials.createEmpty()]: Parameters<
      ChannelCredentials['_createSecureConnector']
    >
  ): Connector {
    const host = path.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
    return {
      connect: async (socket) => ({ socket: await this.#secure(socket, host), secure: true }),
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => this.ownCalls.compose(callCredentials),
      destroy: () => undefined,
    };
  }

  #secure(socket: Socket, host: string): Promise<Socket> {
    const secured = connect({ socket, ALPNProtocols: ['h2'], ...this.optionsFor(host) });
    return new Promise((resolve, reject) => {
      const ended = (): void => reject(new Error('the connection was closed before it was secure'));
      secured.once('error', reject).once('close', ended);
      secured.once('secureConnect', () => {
        secured.off('error', reject).off('close', ended);
        resolve(secured);
      });
    });
  }
}

/** Ends calls of strangers, and of members whose role may not make them, before a message is read. */
function admitting(
  certificates: Certificates,
  { rolesOf = () => ROLES, guests, waiting }: GrpcCallers,
): ServerInterceptor {
  const { member: own } = certificates.current;
  return (method, call) => {
    const { path } = method;
    // Undefined unless TLS has found it to be of the authority.
    const shown = call.getAuthContext().sslPeerCertificate;
    if (shown === undefined && guests !== undefined) return askGuest(method, call, guests, waiting);
    const caller = memberIn(shown?.subjectaltname);
    const details = strangerIn(shown ?? {}, certificates, { roles: rolesOf(path) });
    if (details === undefined) return new ServerInterceptingCall(call);
    certificates.refused(details, { path, address: call.getPeer() });
    const code = caller?.cluster === own.cluster ? status.PERMISSION_DENIED : status.UNAUTHENTICATED;
    // The call is not handed on, so no handler hears of it.
    return new ServerInterceptingCall(call, {
      start: () => call.sendStatus({ code, details: `${path}: ${details}` }),
    });
  };
}

/** Has `guests` decide, and tells `waiting`: a call that is let in has its metadata handed on. */
function askGuest(
  method: Parameters<ServerInterceptor>[0],
  call: Parameters<ServerInterceptor>[1],
  guests: ServerInterceptor,
  waiting: GrpcCallers['waiting'],
): ServerInterceptingCall {
  let isLetIn = false;
  const answered = new ServerInterceptingCall(call, {
    sendStatus: (said, next) => {
      next(said);
      if (!isLetIn) waiting?.refuse(call.getPeer());
    },
  });
  return new ServerInterceptingCall(guests(method, answered), {
    start: (next) =>
      next({
        onReceiveMetadata: (metadata, handOn) => {
          isLetIn = true;
          waiting?.letIn(call.getPeer());
          handOn(metadata);
        },
      }),
  });
}
