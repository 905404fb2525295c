/**
 * Mutual TLS 1.3 between the processes of a cluster: each side presents its certificate and verifies the
 * peer's.
 *
 * 1. A server verifies a peer before reading its data, and disconnects an unauthorized peer.
 * 2. Every connection presents a currently valid certificate; sessions are never resumed.
 * 3. Stalled handshakes cannot lock members out: when there are too many, the oldest is closed.
 *
 * Tested by libs/internal/platform/tls/src/mutual-tls.spec.ts.
 */
import type { Socket } from 'node:net';
import {
  TLSSocket,
  type ConnectionOptions,
  type PeerCertificate,
  type Server,
  type TlsOptions,
} from 'node:tls';
import { Handshakes } from '@ringwatch/kernel/system';
import type { Certificates } from './certificates.ts';
import { memberIn, type Role, type TlsMember } from './tls-member.ts';

/** The identity that the peer must have. Any other member of the cluster is refused. */
export interface ExpectedPeer {
  readonly roles: readonly Role[];
  /** Default: any. */
  readonly name?: string | undefined;
}

/** The fields of a peer's certificate that are checked. */
type CertificateFields = Partial<Pick<PeerCertificate, 'subjectaltname' | 'valid_to'>>;

/** The symptom of a peer that does not trust our CA. */
const PEER_CLOSED = 'the peer closed the connection after receiving our certificate';
const HANDSHAKE_TIMEOUT_MS = 5_000;
const REASONS_MAX = 64;

/** Returns options that request a client certificate. Only {@link guardServer} enforces it. */
export function serverOptions({ current }: Certificates): TlsOptions {
  const handshakeTimeout = HANDSHAKE_TIMEOUT_MS;
  return { ...current.context, requestCert: true, rejectUnauthorized: false, handshakeTimeout };
}

/** Disconnects unauthorized peers, and makes the server present renewed certificates. */
export function guardServer(server: Server, certificates: Certificates, expected: ExpectedPeer): void {
  server.once(
    'close',
    certificates.onRenewed(({ context }) => server.setSecureContext(context)),
  );
  server.prependListener('secureConnection', (socket: TLSSocket) => {
    const problem = peerRefusal(socket, certificates, expected);
    if (problem === undefined) return;
    certificates.refused(problem, { address: socket.remoteAddress });
    socket.destroy();
  });
  watchHandshakes(server, certificates);
}

/** Limits the number of pending handshakes, and counts failed handshakes as refusals. */
export function watchHandshakes(server: Server, certificates: Certificates, openMax?: number): void {
  /** Node reports a handshake's error and its close as separate, consecutive events. */
  const reasons: string[] = [];
  server.on('tlsClientError', (error: NodeJS.ErrnoException & { readonly reason?: string }, socket) => {
    const refusal = socket.authorizationError as Error | string | undefined | null;
    const { code, message, reason = message } = error;
    if (refusal) reasons.push(`the peer certificate was rejected: ${String(refusal)}`);
    else reasons.push(code === 'ECONNRESET' ? PEER_CLOSED : reason);
    if (reasons.length > REASONS_MAX) reasons.shift();
  });
  Handshakes.of(
    server,
    (address, bytesRead) => {
      const problem = reasons.shift() ?? PEER_CLOSED;
      // A peer that sent nothing was only probing the port.
      if (bytesRead > 0) certificates.refused(problem, { address });
    },
    openMax,
  );
}

/** Returns client options. An unexpected server identity fails with ERR_TLS_CERT_ALTNAME_INVALID. */
export function clientOptions(certificates: Certificates, expected: ExpectedPeer): ConnectionOptions {
  return {
    ...certificates.current.context,
    rejectUnauthorized: true,
    // A process is identified by its member URI, regardless of its address.
    checkServerIdentity: (_host: string, certificate: PeerCertificate) => {
      const problem = certificateRefusal(certificate, certificates, expected);
      return problem === undefined
        ? undefined
        : Object.assign(new Error(problem), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
    },
  };
}

/** Returns the member that the peer's certificate identifies. */
export function memberAt(socket: Socket): TlsMember | undefined {
  return socket instanceof TLSSocket ? memberIn(socket.getPeerCertificate().subjectaltname) : undefined;
}

/** Returns the expiry of the peer's certificate in Unix milliseconds, or Infinity without TLS. */
export function certifiedUntil(socket: Socket): number {
  return socket instanceof TLSSocket ? Date.parse(socket.getPeerCertificate().valid_to) : Infinity;
}

/** Returns the reason to refuse the socket's peer, or undefined if it is the expected member. */
export function peerRefusal(
  socket: Socket,
  certificates: Certificates,
  expected: ExpectedPeer,
): string | undefined {
  if (!(socket instanceof TLSSocket)) return 'the peer does not use TLS';
  // Node returns null once the socket has closed.
  const certificate = (socket.getPeerCertificate() ?? {}) as CertificateFields;
  if (Object.keys(certificate).length === 0) return 'the peer presented no certificate';
  if (!socket.authorized) return `the peer certificate was rejected: ${String(socket.authorizationError)}`;
  return certificateRefusal(certificate, certificates, expected);
}

/** Like {@link peerRefusal}, for a certificate that TLS has already verified against the CA. */
export function certificateRefusal(
  certificate: CertificateFields,
  certificates: Pick<Certificates, 'current' | 'nowMs'>,
  { roles, name }: ExpectedPeer,
): string | undefined {
  const { member: own } = certificates.current;
  const other = memberIn(certificate.subjectaltname);
  if (other === undefined) return 'the peer certificate has no single ringwatch:// member URI';
  const identity = `the peer is ${other.role} ${other.name} of ${other.cluster}`;
  if (certificates.nowMs() >= Date.parse(certificate.valid_to ?? ''))
    return `${identity}, whose certificate has expired`;
  if (other.cluster !== own.cluster) return `${identity}, not of ${own.cluster}`;
  if (!roles.includes(other.role)) return `${identity}, not ${roles.join(' or ')}`;
  return name === undefined || name === other.name ? undefined : `${identity}, not ${name}`;
}
