/**
 * The three texts that a process needs for TLS, checked as a whole: what does not fit together is not used.
 *
 * 1. The key is that of the certificate, and the certificate chains to a root CA in `ca`.
 * 2. All of them are valid now, and will do for both ends of a connection. The certificate names a member.
 * 3. What TLS itself does not take is not taken here.
 *
 * Tested by certificates.spec.ts.
 */
import { constants, createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { toFault } from '@ringwatch/kernel';
import { unusable, verifyChain } from './certificate-chain.ts';
import { addressesIn, memberIn, type TlsMember } from './tls-member.ts';

/** PEM. */
export interface CertificateTexts {
  /** Authorities that are trusted; several while one replaces another. */
  readonly ca: string;
  /** That of the process, then those between it and an authority. */
  readonly certificate: string;
  readonly key: string;
}

export interface CertificateSet {
  /** Whom the certificate names. */
  readonly member: TlsMember;
  /** Names and addresses for clients of HTTPS. */
  readonly addresses: readonly string[];
  /** The earliest expiry in the chain, root included: Unix milliseconds. */
  readonly expiresAtMs: number;
  /** For `tls.createSecureContext`. */
  readonly context: {
    readonly ca: string;
    readonly cert: string;
    readonly key: string;
    readonly minVersion: 'TLSv1.3';
    /** No tickets: a session is then resumed from a cache only, and Node keeps none. */
    readonly secureOptions: number;
  };
}

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
const CURVES = new Set(['prime256v1', 'secp384r1', 'secp521r1']);
const RSA_BITS_MIN = 2_048;

/** @throws {Fault} `failed_precondition`, reason `certificate_unusable`, with what is wrong. */
export function checkCertificates({ ca, certificate, key }: CertificateTexts, nowMs: number): CertificateSet {
  const authorities = read('the authority', ca);
  const [own, ...between] = read('the certificate', certificate) as [X509Certificate, ...X509Certificate[]];
  const member = memberIn(own.subjectAltName);
  if (member === undefined) throw unusable('the certificate names no member of a cluster');
  if (!isKeyOf(key, own)) throw unusable('the key is not that of the certificate');
  checkKeyType(own);
  const chain = verifyChain(own, between, authorities, nowMs);
  const secureOptions = constants.SSL_OP_NO_TICKET;
  const context = { ca, cert: certificate, key, minVersion: 'TLSv1.3', secureOptions } as const;
  try {
    createSecureContext(context);
  } catch (error) {
    throw unusable(`TLS does not take them: ${toFault(error).detail}`);
  }
  const addresses = addressesIn(own.subjectAltName);
  return {
    member,
    addresses,
    expiresAtMs: Math.min(...chain.map(({ validTo }) => Date.parse(validTo))),
    context,
  };
}

/** Peers would reject an unsupported key without giving a reason. */
function checkKeyType({ publicKey }: X509Certificate): void {
  const { asymmetricKeyType: type, asymmetricKeyDetails: details = {} } = publicKey;
  const isStrong =
    type === 'ed25519' ||
    (type === 'ec' && CURVES.has(details.namedCurve ?? '')) ||
    (type?.startsWith('rsa') === true && (details.modulusLength ?? 0) >= RSA_BITS_MIN);
  if (!isStrong) throw unusable('TLS 1.3 does not take such a key');
}

/** The certificates in a text, one by one. */
export function readPem(pem: string): readonly string[] {
  return pem.match(CERTIFICATE) ?? [];
}

function read(what: string, pem: string): X509Certificate[] {
  const texts = readPem(pem);
  if (texts.length === 0) throw unusable(`${what} is not there`);
  try {
    return texts.map((text) => new X509Certificate(text));
  } catch (error) {
    throw unusable(`${what} cannot be read: ${toFault(error).detail}`);
  }
}

function isKeyOf(key: string, certificate: X509Certificate): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(key));
  } catch (error) {
    throw unusable(`the key cannot be read: ${toFault(error).detail}`);
  }
}
