/**
 * A small certificate authority (CA) for clusters that have none. It is a folder with `ca.pem`, which every
 * process needs, and `ca-key.pem`, which no process needs: keep that key off the cluster's machines.
 *
 * 1. Each certificate names one member of the CA's cluster, and never outlives the CA.
 * 2. Only the owner can read key files.
 * 3. Key rotation has three steps: trust both keys, issue with the new key, remove the old key. All
 *    certificates must be renewed between steps. An interrupted step can be repeated.
 *
 * Tested by authority.spec.ts.
 */
import 'reflect-metadata';
import { createPrivateKey, webcrypto, X509Certificate as NodeCertificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509';
import { Fault, stripBrackets } from '@ringwatch/kernel';
import { replaceFile } from '@ringwatch/kernel/system';
import { BACKDATE_MS, readPem, type CertificateTexts } from './certificate-set.ts';
import { CERTIFICATE_FILES } from './certificates.ts';
import { hostLimitUris } from './host-limit.ts';
import { ALGORITHM, pemOf, serialNumber } from './key-material.ts';
import { uriOf, type TlsMember } from './tls-member.ts';

export { createPinnedCertificate, type PinnedCertificate } from './pinned-certificate.ts';

const AUTHORITY_DAYS = 3_650;
/** A system that receives the CA's certificate today can run unattended for five years. */
const AUTHORITY_REMAINING_DAYS_MIN = 1_830;
const DAY_MS = 86_400_000;
const KEY_NAME = 'ca-key.pem';
/** The CA's next key, during a rotation. */
const NEXT_KEY_NAME = 'next-key.pem';
const SUBJECT = 'CN=';

/** The subject of a certificate request. */
export interface CertificateSubject extends Omit<TlsMember, 'cluster'> {
  /** Host names and IP addresses that HTTPS clients use to reach the process. */
  readonly addresses?: readonly string[];
  /** Glob patterns of the hosts that an agent may report for. Default: all hosts. */
  readonly hosts?: readonly string[] | undefined;
}

interface Lifetime {
  readonly notBefore: Date;
  readonly notAfter: Date;
}

/** The state after a step of {@link rotateCaKey}: both CAs trusted, new CA issuing, or old CA removed. */
export type RotationStep = 'both are trusted' | 'the new one issues' | 'the old one is forgotten';

export class CertificateAuthority {
  private constructor(
    /** The trusted CA certificates, PEM. The issuing certificate is the one that matches {@link key}. */
    readonly certificate: string,
    private readonly issuer: X509Certificate,
    private readonly key: webcrypto.CryptoKey,
  ) {}

  /** Creates a CA in `folder`. @throws {Fault} `already_exists` if the folder has one. */
  static async create(folder: string, cluster: string): Promise<CertificateAuthority> {
    // A process's certificate folder also has a `ca.pem`, which must not be overwritten.
    const existing = [KEY_NAME, CERTIFICATE_FILES.ca].find((name) => existsSync(join(folder, name)));
    if (existing !== undefined)
      throw new Fault('already_exists', `cannot create a CA: ${folder} already contains ${existing}`, {
        reason: 'authority_exists',
      });
    // Validates the cluster name before anything is written.
    uriOf({ cluster, role: 'operator', name: 'ca' });
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const { key, certificate } = await selfSigned(cluster);
    await replaceFile(join(folder, CERTIFICATE_FILES.ca), certificate);
    await replaceFile(join(folder, KEY_NAME), key);
    return CertificateAuthority.open(folder);
  }

  /** Opens an existing CA. @throws {Fault} `not_found` if `folder` has none. */
  static async open(folder: string): Promise<CertificateAuthority> {
    const [certificate, key] = [CERTIFICATE_FILES.ca, KEY_NAME].map((name) => {
      const path = join(folder, name);
      if (existsSync(path)) return readFileSync(path, 'utf8');
      throw new Fault('not_found', `no CA in ${folder}: ${name} is missing`, {
        reason: 'no_authority',
      });
    }) as [string, string];
    const issuer = issuerWith(key, certificate);
    if (issuer === undefined)
      throw new Fault('data_loss', `${KEY_NAME} in ${folder} does not match any certificate in ca.pem`, {
        reason: 'other_key',
      });
    const bytes = createPrivateKey(key).export({ type: 'pkcs8', format: 'der' });
    const signingKey = await webcrypto.subtle.importKey('pkcs8', bytes, ALGORITHM, false, ['sign']);
    return new CertificateAuthority(certificate, new X509Certificate(issuer), signingKey);
  }

  /** The cluster for which this CA issues certificates. */
  get cluster(): string {
    return this.issuer.subject.slice(SUBJECT.length);
  }

  /** The expiry of the issuing certificate: Unix milliseconds. */
  get expiresAtMs(): number {
    return this.issuer.notAfter.getTime();
  }

  /**
   * Extends the validity of a self-signed CA that expires within five years, or that is not valid yet because
   * it was created under a wrong clock.
   * The key stays, so peers with the earlier certificate accept new ones.
   * @returns the earlier validity, or undefined if nothing was changed.
   */
  static async extend(folder: string): Promise<Lifetime | undefined> {
    const { certificate, issuer, key } = await CertificateAuthority.open(folder);
    const { notBefore, notAfter } = issuer;
    const required = lifetime(AUTHORITY_REMAINING_DAYS_MIN);
    const isUsable = notBefore.getTime() <= Date.now() && notAfter >= required.notAfter;
    if (isUsable || issuer.issuer !== issuer.subject) return undefined;
    const wanted = lifetime(AUTHORITY_DAYS);
    const extended = await X509CertificateGenerator.create({
      // The earlier validity is kept, because the present clock may be the wrong one.
      notBefore: notBefore < wanted.notBefore ? notBefore : wanted.notBefore,
      notAfter: notAfter > wanted.notAfter ? notAfter : wanted.notAfter,
      serialNumber: serialNumber(),
      subject: issuer.subjectName,
      issuer: issuer.subjectName,
      signingAlgorithm: ALGORITHM,
      publicKey: issuer.publicKey,
      signingKey: key,
      extensions: [...issuer.extensions],
    });
    const bundle = readPem(certificate).map((text) =>
      new X509Certificate(text).equal(issuer) ? extended.toString('pem') : text,
    );
    await replaceFile(join(folder, CERTIFICATE_FILES.ca), `${bundle.join('\n')}\n`);
    return { notBefore, notAfter };
  }

  /**
   * Issues a certificate with a new key.
   * @param days the lifetime. Default: until the CA expires.
   * @throws {Fault} `invalid_argument` for an invalid name, or a lifetime beyond that of the CA.
   */
  async issue(
    { addresses = [], hosts, ...member }: CertificateSubject,
    days?: number,
  ): Promise<CertificateTexts> {
    if (hosts !== undefined && member.role !== 'agent') {
      const detail = `cannot limit ${member.role} ${member.name} to hosts: only the role agent has a limit`;
      throw new Fault('invalid_argument', detail, { reason: 'bad_host_limit' });
    }
    const uris = [uriOf({ ...member, cluster: this.cluster }), ...(hosts ? hostLimitUris(hosts) : [])];
    const { notBefore, notAfter } = lifetime(days ?? 0);
    if (notAfter > this.issuer.notAfter) {
      const cause = `the CA is valid only until ${this.issuer.notAfter.toISOString()}`;
      const remedy = 'request a shorter lifetime, or run "ringwatch certs replace-ca"';
      throw new Fault('invalid_argument', `${cause}: ${remedy}`, { reason: 'authority_ends' });
    }
    const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
    const certificate = await X509CertificateGenerator.create({
      notBefore,
      notAfter: days === undefined ? this.issuer.notAfter : notAfter,
      serialNumber: serialNumber(),
      subject: `${SUBJECT}${member.name}`,
      issuer: `${SUBJECT}${this.cluster}`,
      signingAlgorithm: ALGORITHM,
      publicKey: keys.publicKey,
      signingKey: this.key,
      extensions: [
        new BasicConstraintsExtension(false),
        new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
        new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]),
        new SubjectAlternativeNameExtension([
          ...uris.map((value) => ({ type: 'url', value }) as const),
          ...addresses.map(toAltName),
        ]),
        await AuthorityKeyIdentifierExtension.create(this.issuer.publicKey),
      ],
    });
    const key = await pemOf(keys.privateKey);
    return { ca: this.certificate, certificate: `${certificate.toString('pem')}\n`, key };
  }
}

/** Performs the next step of a CA key rotation. Renew every certificate after each step. */
export async function rotateCaKey(folder: string): Promise<RotationStep> {
  const { cluster, certificate } = await CertificateAuthority.open(folder);
  const [caPath, keyPath, nextPath] = [CERTIFICATE_FILES.ca, KEY_NAME, NEXT_KEY_NAME].map((name) =>
    join(folder, name),
  ) as [string, string, string];
  if (existsSync(nextPath) && issuerWith(readFileSync(nextPath, 'utf8'), certificate) !== undefined) {
    renameSync(nextPath, keyPath);
    return 'the new one issues';
  }
  if (readPem(certificate).length > 1) {
    await replaceFile(caPath, `${issuerWith(readFileSync(keyPath, 'utf8'), certificate)}\n`);
    return 'the old one is forgotten';
  }
  const next = await selfSigned(cluster);
  await replaceFile(nextPath, next.key);
  await replaceFile(caPath, `${certificate}${next.certificate}`);
  return 'both are trusted';
}

/** Writes a folder for `--certificates`. A running process reloads it within seconds. */
export async function writeCertificates(folder: string, texts: CertificateTexts): Promise<void> {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const [kind, name] of Object.entries(CERTIFICATE_FILES))
    await replaceFile(join(folder, name), texts[kind as keyof CertificateTexts]);
}

async function selfSigned(cluster: string): Promise<Pick<CertificateTexts, 'key' | 'certificate'>> {
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const certificate = await X509CertificateGenerator.createSelfSigned({
    ...lifetime(AUTHORITY_DAYS),
    serialNumber: serialNumber(),
    name: `${SUBJECT}${cluster}`,
    signingAlgorithm: ALGORITHM,
    keys,
    extensions: [
      new BasicConstraintsExtension(true, undefined, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { key: await pemOf(keys.privateKey), certificate: `${certificate.toString('pem')}\n` };
}

/** Returns the certificate in the PEM bundle `certificates` that matches the private key. */
function issuerWith(key: string, certificates: string): string | undefined {
  const own = createPrivateKey(key);
  return readPem(certificates).find((text) => new NodeCertificate(text).checkPrivateKey(own));
}

function lifetime(days: number): Lifetime {
  const nowMs = Date.now();
  return { notBefore: new Date(nowMs - BACKDATE_MS), notAfter: new Date(nowMs + days * DAY_MS) };
}

/** @throws {Fault} `invalid_argument` unless `value` is a host name or an IP address. */
function toAltName(value: string): { readonly type: 'dns' | 'ip'; readonly value: string } {
  const address = stripBrackets(value);
  if (isIP(address) !== 0) return { type: 'ip', value: address };
  if (/^(\*\.)?[A-Za-z0-9-]+(\.[A-Za-z0-9-]+)*$/.test(value)) return { type: 'dns', value };
  throw new Fault('invalid_argument', `${JSON.stringify(value)} is not a host name or IP address`, {
    reason: 'bad_address',
  });
}
