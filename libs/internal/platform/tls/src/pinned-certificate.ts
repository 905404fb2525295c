import 'reflect-metadata';
import { createHash, webcrypto } from 'node:crypto';
import { BasicConstraintsExtension, X509CertificateGenerator } from '@peculiar/x509';
import { ALGORITHM, pemOf, serialNumber } from './key-material.ts';

/** A self-signed server certificate that clients trust by its hash. */
export interface PinnedCertificate {
  /** PEM. */
  readonly certificate: string;
  /** PEM. */
  readonly key: string;
  /** The SHA-256 hash of the DER encoding, in base64. */
  readonly hash: string;
}

/** Creates an ECDSA P-256 certificate with a new key. */
export async function createPinnedCertificate(notBefore: Date, notAfter: Date): Promise<PinnedCertificate> {
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const certificate = await X509CertificateGenerator.createSelfSigned({
    notBefore,
    notAfter,
    serialNumber: serialNumber(),
    name: 'CN=ringwatch',
    signingAlgorithm: ALGORITHM,
    keys,
    extensions: [new BasicConstraintsExtension(false)],
  });
  return {
    certificate: `${certificate.toString('pem')}\n`,
    key: await pemOf(keys.privateKey),
    hash: createHash('sha256').update(new Uint8Array(certificate.rawData)).digest('base64'),
  };
}
