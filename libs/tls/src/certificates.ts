/**
 * The certificate of a process, from a folder with `ca.pem`, `certificate.pem` and `key.pem`, renewed by
 * writing these files: see {@link FollowedFiles}.
 *
 * 1. The three are taken together, and only if they fit.
 * 2. A process keeps its name and cluster: a certificate of another member is not taken.
 *
 * Tested by certificates.spec.ts.
 */
import { join } from 'node:path';
import { Fault, silentLogger, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { FollowedFiles } from '@ringwatch/kernel/system';
import { checkCertificates, type CertificateSet } from './certificate-set.ts';
import { uriOf } from './tls-member.ts';

export const CERTIFICATE_FILES = { ca: 'ca.pem', certificate: 'certificate.pem', key: 'key.pem' } as const;
/** A stranger may come again and again: all are counted, and each reason is logged once in this time. */
const REFUSAL_EVERY_MS = 10_000;
/** Reasons that are logged in that time; more are only counted. */
const REASONS_MAX = 8;

export interface CertificatesOptions {
  readonly clock: Clock;
  /** Default: silent. */
  readonly logger?: Logger;
  /** For programs that end soon: the files are not read again. */
  readonly readsOnce?: boolean;
  /** Told of those who are refused, in the place of the log: where another thread counts them. */
  readonly onRefused?: (why: string, what: object) => void;
}

export class Certificates {
  readonly folder: string;
  readonly #options: CertificatesOptions;
  readonly #files: FollowedFiles<CertificateSet>;
  #refusals = 0;
  /** The reasons that were logged since `#loggedSinceMs`. */
  readonly #logged = new Set<string>();
  #loggedSinceMs = Number.NEGATIVE_INFINITY;

  private constructor(folder: string, options: CertificatesOptions) {
    this.folder = folder;
    this.#options = options;
    const { ca, certificate, key } = CERTIFICATE_FILES;
    this.#files = new FollowedFiles({
      ...options,
      paths: [ca, certificate, key].map((name) => join(folder, name)),
      parse: (texts, before) => this.#parse(texts, before),
    });
  }

  /** @throws {Fault} `failed_precondition` when the files are not there, or do not fit. */
  static open(folder: string, options: CertificatesOptions): Certificates {
    try {
      return new Certificates(folder, options);
    } catch (error) {
      const { detail, reason } = toFault(error);
      throw new Fault('failed_precondition', `certificates in ${folder}: ${detail}`, { reason });
    }
  }

  /** What is in use. */
  get current(): CertificateSet {
    return this.#files.current;
  }

  /** Why what lies in the folder now is not in use; undefined when it is. */
  get problem(): string | undefined {
    return this.#files.problem;
  }

  /** By the clock that certificates are held to, Unix milliseconds. */
  nowMs(): number {
    return this.#options.clock.nowMs();
  }

  /** Connections and calls that this process refused because of the certificate at the other end. */
  get refusals(): number {
    return this.#refusals;
  }

  /** Counts one. @param what of the connection helps to find who it was. */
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
    logger.warn({ ...what, why, refusals: this.#refusals }, 'refused a process by its certificate');
  }

  /** Calls `listener` with every renewed set. @returns how to stop. */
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
    const detail = `it is of ${uriOf(set.member)}, and this is ${uriOf(before.member)}`;
    throw new Fault('failed_precondition', detail, { reason: 'certificate_of_another_member' });
  }
}
