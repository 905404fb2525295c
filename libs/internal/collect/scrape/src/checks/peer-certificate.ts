/** Reads the certificates of a TLS connection, and explains a failed verification. */
import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import { CheckFailure } from './check-failure.ts';
import type { TlsObservation } from './observation.ts';

const CHAIN_LENGTH_MAX = 16;
/** The server chooses these label values, and a certificate can have hundreds of names. */
const LABEL_LENGTH_MAX = 256;

export function observeTls(socket: TLSSocket): TlsObservation | undefined {
  const chain = listChain(socket);
  const [first, ...issuers] = chain;
  if (first === undefined) return undefined;
  const leaf = new X509Certificate(first.raw);
  // Node adds the root from the trusted CAs, whereas servers rarely present it.
  const presented = [first, ...issuers.filter((issuer) => issuer.issuerCertificate !== issuer)];
  const names = (leaf.subjectAltName ?? '').split(', ').filter((name) => name.startsWith('DNS:'));
  return {
    earliestExpirySeconds: findFirstExpiry(presented),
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
  tls: TlsObservation | undefined,
  nowMs: number,
): CheckFailure {
  const code = String(socket.authorizationError);
  const expiryMs = (tls?.earliestExpirySeconds ?? Infinity) * 1_000;
  if (expiryMs < nowMs) {
    const date = new Date(expiryMs).toISOString().slice(0, 'YYYY-MM-DD'.length);
    return new CheckFailure(`certificate expired on ${date}`, 'renew it, and reload the server');
  }
  switch (code) {
    case 'CERT_HAS_EXPIRED':
      return new CheckFailure('CA certificate expired', 'renew the CA, and update ca_file');
    case 'CERT_NOT_YET_VALID':
      return new CheckFailure('certificate not yet valid', "check the agent's clock");
    case 'ERR_TLS_CERT_ALTNAME_INVALID':
      return new CheckFailure('certificate for another name', 'use one of its names in the URL');
    default:
      return new CheckFailure(
        'certificate not trusted',
        `${code}; set ca_file for a private CA, or make the server send its intermediate certificates`,
      );
  }
}

/** Returns the server's certificate and its issuers. A root is its own issuer. */
function listChain(socket: TLSSocket): DetailedPeerCertificate[] {
  const chain: DetailedPeerCertificate[] = [];
  let next: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
  while (next?.raw !== undefined && !chain.includes(next) && chain.length < CHAIN_LENGTH_MAX) {
    chain.push(next);
    next = next.issuerCertificate;
  }
  return chain;
}

/** Returns Unix seconds. */
function findFirstExpiry(certificates: readonly DetailedPeerCertificate[]): number {
  return Math.min(...certificates.map(({ valid_to }) => Date.parse(valid_to) / 1_000));
}

/** Node lists one attribute per line, and RFC 2253 has them in reverse order. An empty name is undefined. */
function formatName(lines: string | undefined): string {
  return toLabelValue((lines ?? '').split('\n').reverse().join(','));
}

function toLabelValue(text: string): string {
  return text.slice(0, LABEL_LENGTH_MAX).toWellFormed();
}
