/** The server's side of joining: it creates invitations, serves the downloads, and enrols hosts. */
import { createHash, hash, randomBytes, X509Certificate } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { machine, type as systemName } from 'node:os';
import { AccessRules, formatToken, parseToken, TOKEN_BYTES, type TokenParts } from '@ringwatch/access';
import { Fault, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { BACKDATE_MS } from '@ringwatch/tls';
import { checkJoinableId, type EnrolRequest, type HostGrant } from '../join-protocol.ts';
import {
  addJoinToken,
  enrolHost,
  findJoinExpiry,
  hostOfRole,
  JOIN_ROLE,
  listEnrolment,
  releaseHost,
  revokeHost,
  revokeJoinToken,
  type EnrolmentListing,
} from './enrolment-rules.ts';
import { extractJoinToken, formatJoinCommand, type OfferedRuntime } from './join-command.ts';
import { findPackage } from './package-files.ts';
import { RulesFile } from './rules-file.ts';

export const JOIN_LIFETIME_MS = { default: 86_400_000, min: 1_000, max: 365 * 86_400_000 } as const;
/** A saved command is offered again while its token is valid for this long. */
const REUSE_REMAINING_MS_MIN = JOIN_LIFETIME_MS.default / 2;
const READ_CHUNK_BYTES = 1024 * 1024;

/** The addresses that machines use, and the launcher's files. */
export interface JoinSettings {
  /** The gateway's URL, without a trailing slash. */
  readonly url: string;
  /** The gRPC addresses of the brokers. */
  readonly brokers: readonly string[];
  readonly accessFile: string;
  readonly authorityFile: string;
  readonly packageFile: string;
  /** The Node program for machines without a suitable one. */
  readonly runtimeFile?: string | undefined;
}

export interface EnrolmentOptions extends JoinSettings {
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface JoinInvitation {
  readonly id: string;
  readonly token: string;
  /** ISO 8601. */
  readonly expires: string;
  /** A shell command that contains the token. */
  readonly command: string;
}

export class Enrolment {
  readonly #options: EnrolmentOptions;
  readonly #rules: RulesFile;

  constructor(options: EnrolmentOptions) {
    this.#options = options;
    this.#rules = new RulesFile(options.accessFile, options.clock);
  }

  /** Returns the CA's certificate in DER. The launcher may reissue it at any time. */
  async readAuthority(): Promise<Buffer> {
    return new X509Certificate(await readFile(this.#options.authorityFile)).raw;
  }

  /** Returns the file of the package that a join command requests. */
  findPackage(id: string | undefined): string {
    return findPackage(this.#options.packageFile, id);
  }

  /** Returns the file of the Node program. @throws {Fault} `failed_precondition`, reason `joins_off`. */
  findRuntime(): string {
    const { runtimeFile } = this.#options;
    if (runtimeFile !== undefined) return runtimeFile;
    const detail = 'this server offers no Node.js; install Node.js 26 or later on the machine';
    throw new Fault('failed_precondition', detail, { reason: 'joins_off' });
  }

  async list(): Promise<EnrolmentListing> {
    return listEnrolment(await this.#rules.read(), this.#options.clock.nowMs());
  }

  /** Creates a join token. It admits any number of machines until it expires. */
  async invite(lifetimeMs: number = JOIN_LIFETIME_MS.default): Promise<JoinInvitation> {
    const nowMs = this.#options.clock.nowMs();
    const token = formatToken(randomBytes(TOKEN_BYTES));
    const parts = parseToken(token) as TokenParts;
    await this.#rules.update((rules) => addJoinToken(rules, parts, nowMs + lifetimeMs, nowMs));
    return this.#createInvitation(token, new Date(nowMs + lifetimeMs).toISOString());
  }

  /** Returns a current command with the token of `savedCommand`, or with a new token if that ends soon. */
  async renewInvitation(savedCommand: string): Promise<JoinInvitation> {
    const token = extractJoinToken(savedCommand) ?? '';
    const rules = await this.#rules.read();
    const expires = findJoinExpiry(rules, token, this.#options.clock.nowMs());
    if (expires === undefined) return this.invite();
    const remainingMs = Date.parse(expires) - this.#options.clock.nowMs();
    // A longer validity than the default is the result of a wrong clock.
    const isReusable = remainingMs >= REUSE_REMAINING_MS_MIN && remainingMs <= JOIN_LIFETIME_MS.default;
    return isReusable ? this.#createInvitation(token, expires) : this.invite();
  }

  /**
   * The token is verified again under the lock, so a revocation takes effect at once.
   * @param findLatestMs returns the timestamp of a host's newest data, or undefined for an unknown host.
   * @throws {Fault} `unauthenticated` or `permission_denied` for the token; as {@link enrolHost}.
   */
  async enrol(
    token: string | undefined,
    request: EnrolRequest,
    findLatestMs: (hostId: string) => Promise<number | undefined>,
  ): Promise<HostGrant> {
    const { clock, logger, brokers } = this.#options;
    const { hostId, tokenId } = request;
    checkJoinableId(hostId);
    const latestMs = await findLatestMs(hostId);
    // A host that has been silent since before the CA's creation is one of a former server, and may return.
    const { validFromDate } = new X509Certificate(await this.readAuthority());
    const hasData = latestMs !== undefined && latestMs >= validFromDate.getTime() + BACKDATE_MS;
    await this.#rules.update((rules) => {
      checkJoinRole(new AccessRules(rules).identify(token, clock.nowMs()).role);
      return enrolHost(rules, request, hasData);
    });
    logger.info({ hostId, tokenId, joinTokenId: parseToken(token ?? '')?.id }, 'enrolled a host');
    return { hostId, brokers };
  }

  /** @throws {Fault} `permission_denied` unless `role` is that of an enrolled host. */
  grantOf(role: string): HostGrant {
    const hostId = hostOfRole(role);
    if (hostId !== undefined) return { hostId, brokers: this.#options.brokers };
    throw new Fault('permission_denied', 'the token is not that of an enrolled host', {
      reason: 'host_not_enrolled',
    });
  }

  revokeToken(id: string): Promise<void> {
    return this.#rules.update((rules) => revokeJoinToken(rules, id, this.#options.clock.nowMs()));
  }

  revokeHost(hostId: string): Promise<void> {
    return this.#rules.update((rules) => revokeHost(rules, hostId, this.#options.clock.nowMs()));
  }

  releaseHost(hostId: string): Promise<void> {
    return this.#rules.update((rules) => releaseHost(rules, hostId, this.#options.clock.nowMs()));
  }

  async #createInvitation(token: string, expires: string): Promise<JoinInvitation> {
    const { url, packageFile } = this.#options;
    const command = formatJoinCommand({
      url,
      token,
      fingerprint: hash('sha256', await this.readAuthority()),
      checksum: await hashFile(packageFile),
      runtime: await this.#describeRuntime(),
    });
    return { id: (parseToken(token) as TokenParts).id, token, expires, command };
  }

  /** A package manager may replace or remove the program while the server runs. */
  async #describeRuntime(): Promise<OfferedRuntime | undefined> {
    const { runtimeFile, logger } = this.#options;
    if (runtimeFile === undefined) return undefined;
    try {
      return { platform: `${systemName()}-${machine()}`, checksum: await hashFile(runtimeFile) };
    } catch (error) {
      logger.warn({ detail: toFault(error).detail }, 'cannot offer Node.js to joining machines');
      return undefined;
    }
  }
}

/** Returns the SHA-256 in hex. */
async function hashFile(path: string): Promise<string> {
  const digest = createHash('sha256');
  const chunks: AsyncIterable<Buffer> = createReadStream(path, { highWaterMark: READ_CHUNK_BYTES });
  for await (const chunk of chunks) digest.update(chunk);
  return digest.digest('hex');
}

/** @throws {Fault} `permission_denied`, reason `not_a_join_token`. */
export function checkJoinRole(role: string): void {
  if (role === JOIN_ROLE) return;
  const detail = 'the token is not a join token; create one with "ringwatch join create" on the server';
  throw new Fault('permission_denied', detail, { reason: 'not_a_join_token' });
}
