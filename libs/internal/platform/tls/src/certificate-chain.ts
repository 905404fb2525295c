/**
 * Builds and checks a certificate chain by the rules that OpenSSL applies in a handshake, so that files which
 * peers would reject are refused when they are loaded. Name constraints and policies are not evaluated.
 *
 * certificate-chain.spec.ts compares each verdict with a real handshake.
 */
import type { X509Certificate } from 'node:crypto';
import { Fault } from '@ringwatch/kernel';

const CHAIN_MAX = 8;
/** Extended key usages: TLS server and TLS client. */
const PURPOSES = ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2'];
/** The basicConstraints extension as DER in hex; captures `cA` and `pathLenConstraint`. Node has neither. */
const BASIC_CONSTRAINTS = /0603551d13(?:0101..)?04..30(?:00|..(0101ff)?(?:0201(..))?)/;

/**
 * Returns the chain from `own` to a self-signed root in `trusted`.
 * @param intermediates the certificates that follow `own` in its file
 * @throws {Fault} `failed_precondition`, reason `certificate_unusable`.
 */
export function verifyChain(
  own: X509Certificate,
  intermediates: readonly X509Certificate[],
  trusted: readonly X509Certificate[],
  nowMs: number,
): readonly X509Certificate[] {
  const chain = buildChain(own, intermediates, trusted, nowMs);
  for (const [depth, certificate] of chain.entries()) {
    const { validFrom, validTo } = certificate;
    const name = depth === 0 ? 'the certificate' : `the CA certificate ${nameOf(certificate.subject)}`;
    if (nowMs < Date.parse(validFrom)) throw unusable(`${name} is valid from ${validFrom}`);
    if (nowMs >= Date.parse(validTo)) throw unusable(`${name} expired on ${validTo}`);
    if (!allowsBothPurposes(certificate)) throw unusable(`${name} is not for both servers and clients`);
    if (depth > 0) checkIssuer(name, certificate, chain.slice(1, depth));
  }
  return chain;
}

/** The fault for files that cannot be used. */
export function unusable(detail: string): Fault {
  return new Fault('failed_precondition', detail, { reason: 'certificate_unusable' });
}

function buildChain(
  own: X509Certificate,
  intermediates: readonly X509Certificate[],
  trusted: readonly X509Certificate[],
  nowMs: number,
): readonly X509Certificate[] {
  const chain = [own];
  for (let last = own; chain.length <= CHAIN_MAX; chain.push(last)) {
    const isTrusted = trusted.includes(last);
    if (isTrusted && isIssuedBy(last, last)) return chain;
    // OpenSSL prefers trusted certificates, and uses no others once the chain has reached one.
    const issuer =
      findIssuer(last, trusted, nowMs) ?? (isTrusted ? undefined : findIssuer(last, intermediates, nowMs));
    if (issuer === undefined && isTrusted) {
      const found = `ca.pem has the intermediate CA ${nameOf(last.subject)}`;
      throw unusable(`${found} but not its issuer ${nameOf(last.issuer)}: add the chain up to the root CA`);
    }
    if (issuer === undefined) break;
    if (issuer.raw.equals(own.raw)) return chain; // A self-signed certificate that is its own trust anchor.
    last = issuer;
  }
  const remedy = 'put its root CA in ca.pem and any intermediates after it in certificate.pem';
  throw unusable(`the certificate was not issued by a trusted CA: ${remedy}`);
}

/** A CA that was renewed with the same key has several certificates; the valid one that expires last wins. */
function findIssuer(
  issued: X509Certificate,
  candidates: readonly X509Certificate[],
  nowMs: number,
): X509Certificate | undefined {
  const issuers = candidates
    .filter((candidate) => isIssuedBy(issued, candidate))
    .sort((a, b) => Date.parse(b.validTo) - Date.parse(a.validTo));
  const isValid = ({ validFrom, validTo }: X509Certificate): boolean =>
    Date.parse(validFrom) <= nowMs && nowMs < Date.parse(validTo);
  return issuers.find(isValid) ?? issuers[0];
}

/** @param below the intermediates between `issuer` and the leaf */
function checkIssuer(name: string, issuer: X509Certificate, below: readonly X509Certificate[]): void {
  const [extension, isCa, pathLength] = BASIC_CONSTRAINTS.exec(issuer.raw.toString('hex')) ?? [];
  const isLegacyRoot = extension === undefined && isIssuedBy(issuer, issuer);
  if (isCa === undefined && !isLegacyRoot)
    throw unusable(`${name} may not issue certificates: it needs the basic constraint CA:TRUE`);
  const count = below.filter((one) => one.subject !== one.issuer).length;
  const limit = pathLength === undefined ? Infinity : parseInt(pathLength, 16);
  if (count > limit) throw unusable(`${name} allows ${limit} intermediate CAs, but the chain has ${count}`);
}

function allowsBothPurposes({ keyUsage }: X509Certificate): boolean {
  // Node's `keyUsage` is the extended key usage, and is undefined without that extension.
  const purposes = keyUsage as readonly string[] | undefined;
  return purposes === undefined || PURPOSES.every((purpose) => purposes.includes(purpose));
}

function isIssuedBy(issued: X509Certificate, issuer: X509Certificate): boolean {
  return issued.checkIssued(issuer) && issued.verify(issuer.publicKey);
}

function nameOf(distinguishedName: string | undefined): string {
  return `"${distinguishedName?.replaceAll('\n', ', ') ?? ''}"`;
}
