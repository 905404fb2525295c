/**
 * A process's certificates, loaded from a folder with `ca.pem`, `certificate.pem` and `key.pem`. To renew
 * them, overwrite the files; {@link PolledFiles} reloads them.
 *
 * 1. The three files are loaded together, and only if they are consistent.
 * 2. A process keeps its identity: a renewed certificate for another member is refused.
 *
 * Tested by certificates.spec.ts.
 */
import { join } from 'node:path';
import { Fault, silentLogger, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { PolledFiles } from '@ringwatch/kernel/system';
import { checkCertificates, type CertificateSet } from './certificate-set.ts';
import { uriOf } from './tls-member.ts';

export const CERTIFICATE_FILES = { ca: 'ca.pem', certificate: 'certificate.pem', key: 'key.pem' } as const;
/** A refused peer may retry often. Every refusal is counted, but each reason is logged once per interval. */
const REFUSAL_EVERY_MS = 10_000;
/** Maximum distinct reasons logged per interval. Further reasons are only counted. */
const REASONS_MAX = 8;

export interface CertificatesOptions {
  readonly clock: Clock;
  /** Default: silent. */
  readonly logger?: Logger;
  /** Disables reloading, for short-lived programs. */
  readonly readsOnce?: boolean;
  /** Receives refusals in place of the counter and the log, so that another thread can count them. */
  readonly onRefused?: (why: string, what: object) => void;
}

export class Certificates {
  readonly folder: string;
  readonly #options: CertificatesOptions;
  readonly #files: PolledFiles<CertificateSet>;
  #refusals = 0;
  /** The reasons logged since `#loggedSinceMs`. */
  readonly #logged = new Set<string>();
  #loggedSinceMs = Number.NEGATIVE_INFINITY;

  private constructor(folder: string, options: CertificatesOptions) {
    this.folder = folder;
    this.#options = options;
    const { ca, certificate, key } = CERTIFICATE_FILES;
    this.#files = new PolledFiles({
      ...options,
      paths: [ca, certificate, key].map((name) => join(folder, name)),
      parse: (texts, before) => this.#parse(texts, before),
    });
  }

  /** @throws {Fault} `failed_precondition` if the files are missing or inconsistent. */
  static open(folder: string, options: CertificatesOptions): Certificates {
    try {
      return new Certificates(folder, options);
    } catch (error) {
      const { detail, reason } = toFault(error);
      throw new Fault('failed_precondition', `certificates in ${folder}: ${detail}`, { reason });
    }
  }

  /** The certificate set in use. */
  get current(): CertificateSet {
    return this.#files.current;
  }

  /** The reason why the folder's current files were refused, or undefined if they are in use. */
  get problem(): string | undefined {
    return this.#files.problem;
  }

  /** The time against which certificates are validated, Unix milliseconds. */
  nowMs(): number {
    return this.#options.clock.nowMs();
  }

  /** Number of connections and calls refused because of the peer's certificate. */
  get refusals(): number {
    return this.#refusals;
  }

  /** Records a refusal. @param what log fields that identify the peer. */
  refused(why: string, what: object): void {
    const { clock, logger = silentLogger, onRefused } = this.#options;
    if (onRefused !== undefined) return onRefused(why, what);
    this.#refusals++;
    if (clock.monotonicMs() - this.#loggedSinceMs >= REFUSAL_EVERY_MS) {
      this.#loggedSinceMs = clock.monotonicMs();
      this.#logged.clear();
    }
    if (this.#logged.has(why) || this.#logged.size >= REASONS_MAX) return;
    this.#logged.add(why);
    logger.warn({ ...what, why, refusals: this.#refusals }, 'refused a peer because of its certificate');
  }

  /** Calls `listener` after each renewal. @returns a function that unsubscribes. */
  onRenewed(listener: (set: CertificateSet) => void): () => void {
    return this.#files.onChanged(listener);
  }

  close(): void {
    this.#files.close();
  }

  #parse(texts: readonly string[], before: CertificateSet | undefined): CertificateSet {
    const [ca = '', certificate = '', key = ''] = texts;
    const set = checkCertificates({ ca, certificate, key }, this.#options.clock.nowMs());
    if (before === undefined || uriOf(set.member) === uriOf(before.member)) return set;
    const detail = `the certificate is for ${uriOf(set.member)}, but this process is ${uriOf(before.member)}`;
    throw new Fault('failed_precondition', detail, { reason: 'certificate_of_another_member' });
  }
}
