/**
 * Creates all peer sockets. They use TCP_NODELAY, and TCP keep-alive to detect a vanished peer. With
 * certificates they use mutual TLS, and each side accepts only brokers of its own cluster.
 */
import { connect, createServer, type Server, type Socket } from 'node:net';
import { connect as connectSecurely, createServer as createSecureServer } from 'node:tls';
import { Fault, formatHostPort, parseHostPort } from '@ringwatch/kernel';
import { clientOptions, guardServer, serverOptions, type Certificates } from '@ringwatch/tls';

const KEEP_ALIVE_MS = 10_000;
const OPTIONS = { noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS };
const PEERS = { roles: ['broker'] } as const;

/** A host and a port. */
export interface PeerAddress {
  readonly host: string;
  readonly port: number;
  /** The name in the peer's certificate. */
  readonly name?: string | undefined;
}

/**
 * Parses `host:port`, with an IPv6 host in brackets, or `name@host:port` for a peer with a certificate.
 * @throws {Fault} `invalid_argument` for any other format.
 */
export function parseAddress(address: string): PeerAddress {
  const [, name, hostPort = address] = /^([\w.-]+)@(.*)$/.exec(address) ?? [];
  const target = parseHostPort(hostPort);
  if (target === undefined || target.port === 0) {
    throw new Fault(
      'invalid_argument',
      `invalid peer address ${JSON.stringify(address)}: expected host:port or name@host:port`,
    );
  }
  return name === undefined ? target : { ...target, name };
}

export function formatAddress({ host, port }: PeerAddress): string {
  return formatHostPort(host, port);
}

/** @param onReady called once the socket is writable and, with TLS, the peer's identity is verified. */
export function dialPeer(
  { host, port, name }: PeerAddress,
  certificates: Certificates | undefined,
  onReady: () => void,
): Socket {
  if (certificates === undefined) return connect({ host, port, ...OPTIONS }, onReady);
  const expected = { ...PEERS, name: name ?? '' };
  const socket = connectSecurely({ host, port, ...clientOptions(certificates, expected) }, onReady);
  return socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_MS);
}

/** Creates a server that is not listening yet. */
export function peerServer(
  connectionsMax: number,
  certificates: Certificates | undefined,
  onSocket: (socket: Socket) => void,
): Server {
  const server =
    certificates === undefined ? createServer(OPTIONS, onSocket) : secureServer(certificates, onSocket);
  server.maxConnections = connectionsMax;
  return server;
}

function secureServer(certificates: Certificates, onSocket: (socket: Socket) => void): Server {
  const server = createSecureServer({ ...OPTIONS, ...serverOptions(certificates) });
  guardServer(server, certificates, PEERS);
  server.on('secureConnection', (socket) => {
    if (!socket.destroyed) onSocket(socket);
  });
  return server;
}
