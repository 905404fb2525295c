/**
 * Options by which processes of a cluster connect: each shows its certificate, and looks at that of the
 * other. TLS 1.3.
 *
 * 1. Who connects is looked at before anything that it sends is, and ended when it is a stranger.
 * 2. A certificate has to be valid now, and is shown on each connection: no session is resumed.
 * 3. Connections that do not shake hands take the place of members for a moment only: the oldest of them goes
 *    when there are too many.
 *
 * Tested by libs/tls/src/mutual-tls.spec.ts.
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

/** Who is expected at the other end; another member of the cluster than that is a stranger, too. */
export interface Expected {
  readonly roles: readonly Role[];
  /** Default: any. */
  readonly name?: string | undefined;
}

/** What Node tells of the certificate at the other end. */
type Shown = Partial<Pick<PeerCertificate, 'subjectaltname' | 'valid_to'>>;

/** What a process does that does not know our authority. */
const LEFT = 'it ended the connection when it saw our certificate';
const HANDSHAKE_TIMEOUT_MS = 5_000;
const REASONS_MAX = 64;

/** For a server that {@link guardServer} guards: it asks for certificates, and the guard looks at them. */
export function serverOptions({ current }: Certificates): TlsOptions {
  const handshakeTimeout = HANDSHAKE_TIMEOUT_MS;
  return { ...current.context, requestCert: true, rejectUnauthorized: false, handshakeTimeout };
}

/** Ends connections of strangers, and has the server show renewed certificates. */
export function guardServer(server: Server, certificates: Certificates, expected: Expected): void {
  server.once(
    'close',
    certificates.onRenewed(({ context }) => server.setSecureContext(context)),
  );
  server.prependListener('secureConnection', (socket: TLSSocket) => {
    const why = strangerAt(socket, certificates, expected);
    if (why === undefined) return;
    certificates.refused(why, { address: socket.remoteAddress });
    socket.destroy();
  });
  watchHandshakes(server, certificates);
}

/** Bounds the connections that do not shake hands, and counts those with whom it does not come about. */
export function watchHandshakes(server: Server, certificates: Certificates): void {
  /** Node tells of the failure and of the end apart, one after the other. */
  const reasons: string[] = [];
  server.on('tlsClientError', (error: NodeJS.ErrnoException & { readonly reason?: string }, socket) => {
    const refusal = socket.authorizationError as Error | string | undefined | null;
    const { code, message, reason = message } = error;
    if (refusal) reasons.push(`its certificate is refused: ${String(refusal)}`);
    else reasons.push(code === 'ECONNRESET' ? LEFT : reason);
    if (reasons.length > REASONS_MAX) reasons.shift();
  });
  Handshakes.of(server, (address, bytesRead) => {
    const why = reasons.shift() ?? LEFT;
    // Else it only looked whether the port is open.
    if (bytesRead > 0) certificates.refused(why, { address });
  });
}

/** The connection fails with ERR_TLS_CERT_ALTNAME_INVALID when another one answers than is expected. */
export function clientOptions(certificates: Certificates, expected: Expected): ConnectionOptions {
  return {
    ...certificates.current.context,
    rejectUnauthorized: true,
    // Processes are known by their names, wherever they are reached.
    checkServerIdentity: (_host: string, certificate: PeerCertificate) => {
      const why = strangerIn(certificate, certificates, expected);
      return why === undefined
        ? undefined
        : Object.assign(new Error(why), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
    },
  };
}

/** Whom the certificate at the other end names. */
export function memberAt(socket: Socket): TlsMember | undefined {
  return socket instanceof TLSSocket ? memberIn(socket.getPeerCertificate().subjectaltname) : undefined;
}

/** When the certificate at the other end does end, Unix milliseconds; never without one. */
export function certifiedUntil(socket: Socket): number {
  return socket instanceof TLSSocket ? Date.parse(socket.getPeerCertificate().valid_to) : Infinity;
}

/** Why the process at the other end is not the one that is expected; undefined when it is. */
export function strangerAt(
  socket: Socket,
  certificates: Certificates,
  expected: Expected,
): string | undefined {
  if (!(socket instanceof TLSSocket)) return 'it does not speak TLS';
  // Node has none of a connection that has ended.
  const shown = (socket.getPeerCertificate() ?? {}) as Shown;
  if (Object.keys(shown).length === 0) return 'it shows no certificate';
  if (!socket.authorized) return `its certificate is refused: ${String(socket.authorizationError)}`;
  return strangerIn(shown, certificates, expected);
}

/** As {@link strangerAt}, by a certificate that TLS has found to be of the authority. */
export function strangerIn(
  shown: Shown,
  certificates: Pick<Certificates, 'current' | 'nowMs'>,
  { roles, name }: Expected,
): string | undefined {
  const { member: own } = certificates.current;
  const other = memberIn(shown.subjectaltname);
  if (other === undefined) return 'its certificate names no member of a cluster';
  const who = `it is ${other.role} ${other.name} of ${other.cluster}`;
  if (certificates.nowMs() >= Date.parse(shown.valid_to ?? ''))
    return `${who}, whose certificate has expired`;
  if (other.cluster !== own.cluster) return `${who}, not of ${own.cluster}`;
  if (!roles.includes(other.role)) return `${who}, not ${roles.join(' or ')}`;
  return name === undefined || name === other.name ? undefined : `${who}, not ${name}`;
}
