/** Reads the certificates of a TLS connection, and explains a failed verification. */
import type { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { CheckFailure } from './check-failure.ts';
import type { TlsObservation } from './observation.ts';
import { findFirstExpiry, findTrustPath, isRoot, type Chain } from './trust-path.ts';

const SENT_CERTIFICATES_MAX = 16;
/** The server chooses these label values, and a certificate can have hundreds of names. */
const LABEL_LENGTH_MAX = 256;

export interface PeerCertificates {
  readonly leaf: X509Certificate;
  readonly sent: Chain;
  /** Ends at a trusted CA. If there is no such chain, it has only the leaf. */
  readonly chain: Chain;
}

/** @param ca the text of `ca_file`. @throws {CheckFailure} */
export function readCertificates(socket: TLSSocket, ca: string | undefined, nowMs: number): PeerCertificates {
  const leaf = socket.getPeerX509Certificate();
  if (leaf === undefined) throw new CheckFailure('TLS handshake failed', 'the server sent no certificate');
  const sent = [leaf];
  // Despite its name, `issuerCertificate` is the next certificate that the server sent.
  for (let next = leaf.issuerCertificate; next !== undefined; next = next.issuerCertificate) {
    sent.push(next);
    if (sent.length === SENT_CERTIFICATES_MAX) break;
  }
  return { leaf, sent, chain: findTrustPath(sent, ca, nowMs) ?? [leaf] };
}

export function observeTls(socket: TLSSocket, { leaf, sent, chain }: PeerCertificates): TlsObservation {
  const isSent = (one: X509Certificate): boolean => sent.some(({ raw }) => raw.equals(one.raw));
  // As in blackbox exporter, the agent's own copy of the root does not count, unless it may be the cause.
  const counted = socket.authorized ? chain.filter((one) => !isRoot(one) || isSent(one)) : chain;
  const names = (leaf.subjectAltName ?? '').split(', ').filter((name) => name.startsWith('DNS:'));
  return {
    earliestExpirySeconds: findFirstExpiry(counted),
    chainExpirySeconds: socket.authorized ? findFirstExpiry(chain) : undefined,
    leafLabels: {
      fingerprint_sha256: leaf.fingerprint256.replaceAll(':', '').toLowerCase(),
      issuer: formatName(leaf.issuer),
      serialnumber: toLabelValue(leaf.serialNumber.toLowerCase()),
      subject: formatName(leaf.subject),
      subjectalternative: toLabelValue(names.map((name) => name.slice('DNS:'.length)).join(',')),
    },
    version: (socket.getProtocol() ?? 'unknown').replace('TLSv', 'TLS '),
    cipher: socket.getCipher().standardName,
  };
}

/** OpenSSL reports only the last of several errors, so an expiry is derived from the dates. */
export function explainRejection(
  socket: TLSSocket,
  { leaf, chain }: PeerCertificates,
  nowMs: number,
): CheckFailure {
  const code = String(socket.authorizationError);
  const expiryMs = findFirstExpiry(chain.filter((one) => one === leaf || !isRoot(one))) * 1_000;
  if (expiryMs < nowMs) {
    const date = new Date(expiryMs).toISOString().slice(0, 'YYYY-MM-DD'.length);
    return new CheckFailure(`certificate expired on ${date}`, 'renew it, and reload the server');
  }
  if (findFirstExpiry(chain) * 1_000 < nowMs)
    return new CheckFailure('CA certificate expired', 'renew the CA, and update ca_file');
  switch (code) {
    case 'CERT_NOT_YET_VALID':
      return new CheckFailure('certificate not yet valid', "check the agent's clock");
    case 'ERR_TLS_CERT_ALTNAME_INVALID':
      return new CheckFailure('certificate for another name', 'use one of its alternative names in the URL');
    default:
      return new CheckFailure(
        'certificate not trusted',
        `${code}; set ca_file for a private CA, or make the server send its intermediate certificates`,
      );
  }
}

/** Node lists one attribute per line, and RFC 2253 has them in reverse order. An empty name is undefined. */
function formatName(lines: string | undefined): string {
  return toLabelValue((lines ?? '').split('\n').reverse().join(','));
}

function toLabelValue(text: string): string {
  return text.slice(0, LABEL_LENGTH_MAX).toWellFormed();
}
