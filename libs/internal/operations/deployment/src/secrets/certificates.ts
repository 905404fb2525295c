/** The CA and the certificates, in the layout of `ringwatch certs`. */
import { createPublicKey, X509Certificate, type KeyObject } from 'node:crypto';
import { rmSync } from 'node:fs';
import { Fault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import {
  addressesIn,
  CERTIFICATE_FILES,
  checkCertificates,
  hostLimitIn,
  ROLES,
  type CertificateTexts,
  type Role,
} from '@ringwatch/tls';
import { CertificateAuthority, type CertificateSubject } from '@ringwatch/tls/authority';
import { toCanonicalName } from '../inventory/value-formats.ts';
import type { OutputFolder } from '../output-folder.ts';

export const AUTHORITY = 'secrets/authority';
const CERTIFICATES = 'secrets/certificates';
const DAY_MS = 86_400_000;

/** The lifetime of a certificate that expires before its CA. */
export interface Lifetime {
  readonly days: number;
  readonly isRenewalDue: (remainingDays: number) => boolean;
}

export interface Holder {
  readonly role: Role;
  readonly name: string;
}

export function certificateFolderOf({ role, name }: Holder): string {
  return `${CERTIFICATES}/${role}-${name}`;
}

/** Lists the processes that have a certificate, which includes those of earlier runs. */
export function listHolders(folder: OutputFolder): Holder[] {
  return folder.list(CERTIFICATES).flatMap((entry) => {
    const role = ROLES.find((one) => entry.startsWith(`${one}-`));
    return role === undefined ? [] : [{ role, name: entry.slice(role.length + 1) }];
  });
}

export class Issuer {
  private constructor(
    private readonly folder: OutputFolder,
    private readonly authority: CertificateAuthority,
    private readonly publicKey: KeyObject,
    /** The validity that the CA's certificate had, if it was reissued on opening. */
    readonly formerValidity: { readonly notBefore: Date; readonly notAfter: Date } | undefined,
  ) {}

  /**
   * Opens or creates the CA, and reissues its certificate if that is not valid for long enough.
   * @throws {Fault} if the CA is lost, or of another cluster.
   */
  static async open(folder: OutputFolder, cluster: string): Promise<Issuer> {
    if (!folder.has(AUTHORITY)) await createAuthority(folder, cluster);
    const formerValidity = await CertificateAuthority.extend(folder.resolve(AUTHORITY));
    const authority = await CertificateAuthority.open(folder.resolve(AUTHORITY));
    if (authority.cluster !== cluster) {
      const cause = `${folder.root} belongs to the cluster ${authority.cluster}`;
      const remedy = 'restore that name in the inventory, or choose another --out';
      throw new Fault('invalid_argument', `cannot deploy the cluster ${cluster}: ${cause}; ${remedy}`);
    }
    const publicKey = createPublicKey(folder.read(`${AUTHORITY}/ca-key.pem`));
    return new Issuer(folder, authority, publicKey, formerValidity);
  }

  /**
   * Returns the subject's certificate, which is issued if it is missing, old or outdated.
   * @param lifetime default: until the CA expires.
   */
  async ensure(subject: CertificateSubject, lifetime?: Lifetime): Promise<CertificateTexts> {
    const path = certificateFolderOf(subject);
    const existing = this.#read(path);
    if (existing !== undefined && this.#isCurrent(existing, subject, lifetime)) return existing;
    const texts = await this.authority.issue(subject, lifetime?.days);
    for (const [kind, file] of Object.entries(CERTIFICATE_FILES))
      await this.folder.writeSecret(`${path}/${file}`, texts[kind as keyof CertificateTexts]);
    return texts;
  }

  /** Returns undefined for a set that is incomplete, expired or mismatched, as after an interrupted run. */
  #read(path: string): CertificateTexts | undefined {
    try {
      const texts = {
        ca: this.folder.read(`${path}/${CERTIFICATE_FILES.ca}`),
        certificate: this.folder.read(`${path}/${CERTIFICATE_FILES.certificate}`),
        key: this.folder.read(`${path}/${CERTIFICATE_FILES.key}`),
      };
      checkCertificates(texts, systemClock.nowMs());
      return texts;
    } catch {
      return undefined;
    }
  }

  #isCurrent(
    texts: CertificateTexts,
    { addresses = [], hosts = [] }: CertificateSubject,
    lifetime?: Lifetime,
  ): boolean {
    const certificate = new X509Certificate(texts.certificate);
    const { subjectAltName, validTo } = certificate;
    const expiresAtMs = Date.parse(validTo);
    const remainingDays = (expiresAtMs - systemClock.nowMs()) / DAY_MS;
    const isDue = lifetime?.isRenewalDue(remainingDays) ?? expiresAtMs !== this.authority.expiresAtMs;
    // Each step of a CA rotation changes either the trusted certificates or the issuing key.
    const hasCurrentCa = texts.ca === this.authority.certificate && certificate.verify(this.publicKey);
    const hasAddresses = isSameList(addressesIn(subjectAltName).map(toCanonicalName), addresses);
    return !isDue && hasCurrentCa && hasAddresses && isSameList(hostLimitIn(subjectAltName) ?? [], hosts);
  }
}

/** The CA has two files, so it is created under another name, and then renamed. */
async function createAuthority(folder: OutputFolder, cluster: string): Promise<void> {
  if (listHolders(folder).length > 0) {
    const cause = `${folder.resolve(AUTHORITY)} is missing`;
    throw new Fault('failed_precondition', `cannot issue certificates: ${cause}; restore it from a backup`);
  }
  const next = `${AUTHORITY}.next`;
  rmSync(folder.resolve(next), { recursive: true, force: true });
  await CertificateAuthority.create(folder.resolve(next), cluster);
  folder.rename(next, AUTHORITY);
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.toSorted().join('\n') === b.toSorted().join('\n');
}
