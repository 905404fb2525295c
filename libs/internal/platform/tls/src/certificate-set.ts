/**
 * Validates a process's CA bundle, certificate and private key as a set. An inconsistent set is refused.
 *
 * 1. The key matches the certificate, and the certificate chains to a root CA in `ca`.
 * 2. The chain is currently valid for both server and client use, and the certificate names a member.
 * 3. The TLS library accepts the set.
 *
 * Tested by certificates.spec.ts.
 */
import { constants, createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { toFault } from '@ringwatch/kernel';
import { unusable, verifyChain } from './certificate-chain.ts';
import { addressesIn, memberIn, type TlsMember } from './tls-member.ts';

/** Certificates are backdated by this much to tolerate clock skew. */
export const BACKDATE_MS = 3_600_000;

/** PEM. */
export interface CertificateTexts {
  /** The trusted CAs. There are several during a CA rotation. */
  readonly ca: string;
  /** The process's certificate, followed by any intermediate CAs. */
  readonly certificate: string;
  readonly key: string;
}

export interface CertificateSet {
  /** The member that the certificate identifies. */
  readonly member: TlsMember;
  /** Host names and IP addresses for HTTPS clients. */
  readonly addresses: readonly string[];
  /** The earliest expiry in the chain, root included: Unix milliseconds. */
  readonly expiresAtMs: number;
  /** The earliest time at which a certificate in the chain is due for renewal: Unix milliseconds. */
  readonly renewalDueMs: number;
  /** For `tls.createSecureContext`. */
  readonly context: {
    readonly ca: string;
    readonly cert: string;
    readonly key: string;
    readonly minVersion: 'TLSv1.3';
    /** Disables session tickets. Node keeps no session cache either, so sessions are never resumed. */
    readonly secureOptions: number;
  };
}

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
const CURVES = new Set(['prime256v1', 'secp384r1', 'secp521r1']);
const RSA_BITS_MIN = 2_048;
/** Automatic issuers commonly renew with a third of the lifetime left, so the warning comes later. */
const RENEWAL_FRACTION = 1 / 6;
const RENEWAL_MS_MAX = 14 * 86_400_000;

/** @throws {Fault} `failed_precondition`, reason `certificate_unusable`, naming the problem. */
export function checkCertificates({ ca, certificate, key }: CertificateTexts, nowMs: number): CertificateSet {
  const authorities = read('the CA certificate', ca);
  const [own, ...intermediates] = read('the certificate', certificate) as [
    X509Certificate,
    ...X509Certificate[],
  ];
  const member = memberIn(own.subjectAltName);
  if (member === undefined) throw unusable('the certificate has no single ringwatch:// member URI');
  if (!isKeyOf(key, own)) throw unusable('the key does not match the certificate');
  checkKeyType(own);
  const chain = verifyChain(own, intermediates, authorities, nowMs);
  const secureOptions = constants.SSL_OP_NO_TICKET;
  const context = { ca, cert: certificate, key, minVersion: 'TLSv1.3', secureOptions } as const;
  try {
    createSecureContext(context);
  } catch (error) {
    throw unusable(`the TLS library rejects the files: ${toFault(error).detail}`);
  }
  const addresses = addressesIn(own.subjectAltName);
  return {
    member,
    addresses,
    expiresAtMs: Math.min(...chain.map(({ validTo }) => Date.parse(validTo))),
    renewalDueMs: Math.min(...chain.map(renewalDueMs)),
    context,
  };
}

function renewalDueMs({ validFrom, validTo }: X509Certificate): number {
  const [fromMs, toMs] = [Date.parse(validFrom), Date.parse(validTo)];
  return toMs - Math.min(RENEWAL_MS_MAX, Math.round((toMs - fromMs) * RENEWAL_FRACTION));
}

/** Peers would reject an unsupported key without giving a reason. */
function checkKeyType({ publicKey }: X509Certificate): void {
  const { asymmetricKeyType: type, asymmetricKeyDetails: details = {} } = publicKey;
  const isStrong =
    type === 'ed25519' ||
    (type === 'ec' && CURVES.has(details.namedCurve ?? '')) ||
    (type?.startsWith('rsa') === true && (details.modulusLength ?? 0) >= RSA_BITS_MIN);
  if (!isStrong)
    throw unusable('unsupported key type: use Ed25519, P-256, P-384, P-521, or RSA of 2048 bits or more');
}

/** Splits a PEM bundle into its certificates. */
export function readPem(pem: string): readonly string[] {
  return pem.match(CERTIFICATE) ?? [];
}

function read(label: string, pem: string): X509Certificate[] {
  const texts = readPem(pem);
  if (texts.length === 0) throw unusable(`${label} is missing: expected a PEM block`);
  try {
    return texts.map((text) => new X509Certificate(text));
  } catch (error) {
    throw unusable(`${label} cannot be read: ${toFault(error).detail}`);
  }
}

function isKeyOf(key: string, certificate: X509Certificate): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(key));
  } catch (error) {
    throw unusable(`the key cannot be read: ${toFault(error).detail}`);
  }
}
