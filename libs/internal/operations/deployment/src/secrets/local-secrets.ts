/** The secrets of `ringwatch start --listen`, in the layout of a deployment's `secrets`. */
import type { CertificateSubject } from '@ringwatch/tls/authority';
import { OutputFolder } from '../output-folder.ts';
import { AUTHORITY, certificateFolderOf, Issuer, type Holder, type Lifetime } from './certificates.ts';
import { OPERATOR_TOKEN } from './owner-token.ts';
import { ACCESS_FILE, ensureTokens, tokenFileOf } from './tokens.ts';

const CLUSTER = 'ringwatch';
/**
 * The launcher has the CA's key, so it renews its own certificates. A browser that does not trust the CA
 * warns again of each new certificate, so renewals are rare.
 */
const LIFETIME: Lifetime = { days: 90, isRenewalDue: (remainingDays) => remainingDays <= 30 };
const GATEWAY_TOKEN = 'gateway';

export class LocalSecrets {
  readonly authorityFile: string;
  readonly accessFile: string;
  readonly operatorTokenFile: string;
  readonly gatewayTokenFile: string;
  readonly #folder: OutputFolder;

  constructor(data: string) {
    this.#folder = new OutputFolder(data, () => undefined);
    this.authorityFile = this.#folder.resolve(`${AUTHORITY}/ca.pem`);
    this.accessFile = this.#folder.resolve(ACCESS_FILE);
    this.operatorTokenFile = this.#folder.resolve(tokenFileOf(OPERATOR_TOKEN.name));
    this.gatewayTokenFile = this.#folder.resolve(tokenFileOf(GATEWAY_TOKEN));
  }

  certificateFolderOf(holder: Holder): string {
    return this.#folder.resolve(certificateFolderOf(holder));
  }

  /** Creates the access rules and the tokens. @returns a warning for each token that the rules refuse. */
  ensureTokens(): Promise<string[]> {
    this.#folder.createFolder('secrets');
    return ensureTokens(this.#folder, [OPERATOR_TOKEN, { name: GATEWAY_TOKEN, role: 'ringwatch-gateway' }]);
  }

  /**
   * Creates the CA, and issues each certificate that is missing, outdated or due for renewal.
   * @returns a warning if the CA's certificate was reissued.
   */
  async ensureCertificates(subjects: readonly CertificateSubject[]): Promise<string[]> {
    const issuer = await Issuer.open(this.#folder, CLUSTER);
    for (const subject of subjects) await issuer.ensure(subject, LIFETIME);
    if (issuer.formerValidity === undefined) return [];
    const { notBefore, notAfter } = issuer.formerValidity;
    const validity = `valid from ${notBefore.toISOString()} to ${notAfter.toISOString()}`;
    const cause = `the CA's certificate was ${validity}, and the time is ${new Date().toISOString()}`;
    const remedy =
      'Create new join commands. Outside that period, a joined machine must run one again, ' +
      `and other clients need the new ${this.authorityFile}`;
    return [`${cause}, so it was reissued with the same key. ${remedy}`];
  }
}
