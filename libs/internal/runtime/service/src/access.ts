/**
 * Authenticates and authorizes requests. The rules come from the configuration or from a file that is polled
 * every second. Without rules, authentication is off. A client presents a ringwatch token, a JWT or a session
 * cookie.
 *
 * 1. An invalid rule allows nothing. If the whole document is invalid, the previous rules stay in force.
 *    `/readyz` reports both cases. Rules that are older than `staleMaxMs` allow nothing.
 * 2. Long-lived streams are authorized again periodically and whenever the rules change.
 * 3. Refusals are counted. Refusals and sign-ins are logged as aggregates, so a client cannot flood the log.
 * 4. Each change is logged with its requester and outcome.
 * 5. With `--local-access`, a client without valid credentials is a {@link LocalIdentity}.
 *
 * Tested by access.spec.ts.
 */
import { hash } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import {
  AccessRules,
  checkRight,
  extractToken,
  findIssuer,
  isJwt,
  LocalIdentity,
  parseToken,
  type Identity,
  type IssuerRule,
  type Need,
  type OidcGrant,
} from '@ringwatch/access';
import { alignedDelayMs, assert, Fault, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { PolledFiles } from '@ringwatch/kernel/system';
import { AccessLog, type LoggedClient } from './access-log.ts';
import { readAccount } from './account-sign-in.ts';
import { ConfiguredRules, type RulesSource } from './configured-rules.ts';
import type { Lifecycle } from './lifecycle.ts';
import type { Metrics } from './metrics.ts';
import type { Readiness } from './readiness.ts';
import { RulesAge } from './rules-age.ts';
import type { Sessions } from './sessions.ts';
import { SignedTokens } from './signed-tokens.ts';

export interface AccessOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly readiness: Readiness;
  readonly lifecycle: Pick<Lifecycle, 'on'>;
  /** How long the rules stay in force while they cannot be read. Default: 0, which is no limit. */
  readonly staleMaxMs?: number | undefined;
  /** The value of `--local-access`. */
  readonly isLocal?: boolean | undefined;
}

/** A stream or socket that stays open only while its client is authorized. */
interface WatchedStream {
  readonly headers: IncomingHttpHeaders;
  /** The client's identity when the stream opened. */
  readonly identity: Identity;
  readonly need: Need;
  readonly onLost: (fault: Fault) => void;
}

/** The known details of a refused client. */
interface Attempt {
  readonly identity: Identity | undefined;
  readonly token: string | undefined;
  readonly address: string | undefined;
}

/** The value of `--access` that selects rules from the configuration instead of a file. */
export const IN_CONFIGURATION = 'config';
/**
 * The fault reason for a stream that ended because its host scope or limits changed. The client may reopen.
 */
export const RIGHTS_CHANGED = 'rights_changed';
/** The interval for rechecking streams, because a token can expire without a rule change. */
const RECHECK_INTERVAL_MS = 2_000;
/** Longer than a token id, so that an account never collides with a token. */
const ACCOUNT_ID_CHARS = 22;
const OTHER_LOCAL_USER: Identity = new LocalIdentity(() => false);

export class Access {
  readonly #rules: RulesSource;
  readonly #age: RulesAge;
  readonly #options: AccessOptions;
  readonly #watched = new Set<WatchedStream>();
  readonly #localClients = new WeakMap<IncomingHttpHeaders, Identity>();
  readonly #signed: SignedTokens;
  #sessions: Sessions | undefined;
  readonly #refusals;
  readonly #log: AccessLog;
  #cancel = (): void => undefined;

  /**
   * @param path the rules file, or {@link IN_CONFIGURATION} (see {@link follow}).
   * @throws {Fault} `failed_precondition` if the rules are unusable.
   */
  constructor(path: string, options: AccessOptions) {
    const { clock, logger, metrics, readiness, lifecycle } = options;
    this.#options = options;
    this.#signed = new SignedTokens(clock, logger);
    this.#log = new AccessLog(clock, logger);
    try {
      const parse = ([text = '']: readonly string[]): AccessRules => AccessRules.parse(text);
      this.#rules =
        path === IN_CONFIGURATION
          ? new ConfiguredRules()
          : new PolledFiles({ paths: [path], parse, clock, logger });
      // Any invalid rule is fatal at startup, when an operator is present to fix it.
      const { unreadable } = this.#rules.current;
      if (unreadable !== undefined) {
        this.#rules.close();
        throw new Fault('invalid_argument', unreadable, { reason: 'bad_access_rules' });
      }
    } catch (error) {
      const { detail, reason } = toFault(error);
      throw new Fault('failed_precondition', `${path}: ${detail}`, { reason });
    }
    this.#age = new RulesAge(this.#rules, clock, options.staleMaxMs ?? 0);
    const help = 'Seconds since the source of truth last confirmed the access rules';
    metrics.gauge('access_rules_age_seconds', help, [], () => this.#readAgeMs() / 1_000);
    const logWarnings = (): void => {
      for (const warning of this.#rules.current.warnings) logger.warn({ path }, `access rules: ${warning}`);
    };
    logWarnings();
    this.#rules.onChanged(() => {
      logWarnings();
      this.#age.update();
      this.#signed.forget();
      void this.#recheckStreams();
    });
    this.#scheduleRecheck();
    lifecycle.on('close', 'access', () => this.#close());
    this.#refusals = metrics.counter('access_refusals_total', 'Requests refused by the access rules', [
      'reason',
    ]);
    readiness.watch('access', () => {
      const { fault } = this.#age;
      if (fault !== undefined) return { state: 'degraded', detail: fault.detail };
      const { problem, current } = this.#rules;
      if (problem !== undefined)
        return { state: 'degraded', detail: `the updated rules were refused: ${problem}` };
      const issuers = this.#signed.unavailableIssuers.join(', ');
      if (current.unreadable === undefined && issuers !== '')
        return { state: 'degraded', detail: `cannot fetch the key set of ${issuers}; the log has the cause` };
      if (current.unreadable === undefined) return { state: 'ok' };
      return {
        state: 'degraded',
        detail: `an invalid rule and its dependents are ignored: ${current.unreadable}`,
      };
    });
  }

  /** Whether the rules are {@link IN_CONFIGURATION}. */
  get isConfigured(): boolean {
    return this.#rules instanceof ConfiguredRules;
  }

  /** Whether clients need no token to read and send, and the owner needs none at all. */
  get isLocal(): boolean {
    return this.#options.isLocal ?? false;
  }

  /**
   * Subscribes to the rules in the configuration. Does nothing if the rules come from a file.
   * @param read returns the current document, or undefined if there is none
   * @param onChange registers a listener for possible changes
   * @param ageMs returns the time since the source of truth last confirmed the document
   */
  follow(read: () => unknown, onChange: (listener: () => void) => void, ageMs: () => number): void {
    const rules = this.#rules;
    if (!(rules instanceof ConfiguredRules)) return;
    rules.take(read());
    onChange(() => rules.take(read()));
    this.#age.follow(ageMs);
  }

  /** Enables authentication by session cookie. */
  useSessions(sessions: Sessions): void {
    this.#sessions = sessions;
  }

  /**
   * Calls `decide` once the synchronous methods can identify the client. A JWT is verified first.
   * @param isOwner returns whether the owner has sent the request. Default: it has not.
   */
  prepare(headers: IncomingHttpHeaders, decide: () => void, isOwner?: () => boolean): void {
    if (this.isLocal && isOwner !== undefined) this.#localClients.set(headers, new LocalIdentity(isOwner));
    const checked = this.#verifyJwt(headers) ?? this.#findNewToken(headers);
    if (checked === undefined) decide();
    else void checked.then(decide);
  }

  /**
   * Returns `unauthenticated` or `permission_denied` if the request is refused, `unavailable` if the rules
   * are too stale, and otherwise undefined.
   * @param address the client's address, for the log.
   */
  refusal(headers: IncomingHttpHeaders, need: Need, address?: string): Fault | undefined {
    let identity: Identity | undefined;
    try {
      identity = this.identify(headers);
      checkRight(identity, need);
      return undefined;
    } catch (error) {
      return this.#refuse(error, { identity, token: requestToken(headers), address });
    }
  }

  /** Returns the identity of an accepted request. @throws {Fault} if its token has since been revoked. */
  identify(headers: IncomingHttpHeaders): Identity {
    if (!this.isLocal) return this.#authenticate(headers);
    const local = this.#localClients.get(headers) ?? OTHER_LOCAL_USER;
    if (requestToken(headers) === undefined && !this.hasSession(headers)) return local;
    try {
      return this.#authenticate(headers);
    } catch {
      // The credentials may be meant for a proxy, or for the server that ringwatch has replaced.
      return local;
    }
  }

  #authenticate(headers: IncomingHttpHeaders): Identity {
    const rules = this.#rulesInForce();
    const nowMs = this.#options.clock.nowMs();
    const token = requestToken(headers);
    const session = token === undefined ? this.#sessions?.in(headers.cookie) : undefined;
    if (session !== undefined) return rules.identifySession(session, nowMs);
    if (token !== undefined && isJwt(token)) return rules.identifyClaims(this.#signed.claimsOf(token), nowMs);
    return rules.identify(token, nowMs);
  }

  /**
   * Starts a session for a ringwatch token and returns the `Set-Cookie` value. @throws as {@link identify}.
   */
  signIn(token: string, address?: string): string {
    assert(this.#sessions !== undefined, 'sessions are enabled');
    const rules = this.#rulesInForce();
    let identity: Identity | undefined;
    try {
      identity = rules.identify(token, this.#options.clock.nowMs());
      checkRight(identity, 'read');
    } catch (error) {
      throw this.#refuse(error, { identity, token, address });
    }
    this.#log.signedIn({ tokenId: identity.id, name: identity.name, address });
    return this.#sessions.begin({ tokenId: identity.id, generation: rules.generationOf(identity) });
  }

  /** Returns the name and rule of an issuer. @throws {Fault} `failed_precondition` if there is none. */
  issuer(name: string): readonly [string, IssuerRule] {
    const issuer = findIssuer(this.#rules.current.issuers, name);
    if (issuer !== undefined) return issuer;
    const detail = `the access rules have no issuer ${name}; add it under "issuers"`;
    throw new Fault('failed_precondition', detail, { reason: 'sign_in_failed' });
  }

  /** Starts a session for an OIDC sign-in and returns the `Set-Cookie` value. @throws as {@link identify}. */
  async signInAccount(issuerName: string, grant: OidcGrant, address?: string): Promise<string> {
    assert(this.#sessions !== undefined, 'sessions are enabled');
    const issuer = this.issuer(issuerName);
    const account = await readAccount(grant, issuer, (token, audience) =>
      this.#signed.verifyOnce(token, issuer, audience),
    );
    let identity: Identity | undefined;
    try {
      identity = this.#rulesInForce().identifyAccount(account);
      checkRight(identity, 'read');
    } catch (error) {
      throw this.#refuse(error, { identity, token: undefined, address });
    }
    this.#log.signedIn({ tokenId: identity.id, name: identity.name, address });
    const tokenId = hash('sha256', identity.id, 'base64url').slice(0, ACCOUNT_ID_CHARS);
    return this.#sessions.begin({ tokenId, generation: 0, account });
  }

  /** Whether the request has a session cookie that was not signed out. */
  hasSession({ cookie }: IncomingHttpHeaders): boolean {
    return this.#sessions?.in(cookie) !== undefined;
  }

  /** Ends the request's session and its streams, and returns the `Set-Cookie` value. */
  signOut({ cookie }: IncomingHttpHeaders): string {
    const sessions = this.#sessions;
    assert(sessions !== undefined, 'sessions are enabled');
    const isOpen = sessions.in(cookie) !== undefined;
    const ended = sessions.end(cookie);
    if (isOpen) void this.#recheckStreams();
    return ended;
  }

  /** Writes the audit log line for an authorized client's change, successful or not. */
  changed({ id, name, role }: Identity, fields: object): void {
    this.#options.logger.info({ ...fields, tokenId: id, name, role }, 'client requested a change');
  }

  /**
   * Calls `onLost` once, when the client loses the right or its scope changes ({@link RIGHTS_CHANGED}).
   * @returns a function that stops watching.
   * @throws as {@link identify}.
   */
  watch(headers: IncomingHttpHeaders, need: Need, onLost: (fault: Fault) => void): () => void {
    const watched = { headers, need, identity: this.identify(headers), onLost };
    this.#watched.add(watched);
    return () => void this.#watched.delete(watched);
  }

  #readAgeMs(): number {
    this.#age.update();
    return this.#age.ms;
  }

  /** @throws {Fault} `unavailable` if the rules are too stale. */
  #rulesInForce(): AccessRules {
    const { fault } = this.#age;
    if (fault !== undefined) throw fault;
    return this.#rules.current;
  }

  #verifyJwt(headers: IncomingHttpHeaders): Promise<void> | undefined {
    const token = requestToken(headers);
    if (token === undefined || !isJwt(token)) return undefined;
    const checked = this.#signed.check(token, this.#rules.current.issuers);
    // If the rules changed during verification, the token is verified again under the new rules.
    return checked?.then(() => this.#verifyJwt(headers));
  }

  /** A token may be newer than the last poll of the file, and most senders drop their data after a 401. */
  #findNewToken(headers: IncomingHttpHeaders): Promise<void> | undefined {
    const token = requestToken(headers);
    if (token === undefined || parseToken(token) === undefined) return undefined;
    try {
      this.#rules.current.identify(token, this.#options.clock.nowMs());
      return undefined;
    } catch (error) {
      return toFault(error).reason === 'token_unknown' ? this.#rules.refresh?.() : undefined;
    }
  }

  /** Counts a refusal and adds it to the aggregated log. */
  #refuse(error: unknown, attempt: Attempt): Fault {
    const fault = toFault(error);
    this.#refusals.inc({ reason: fault.reason });
    this.#log.refused(clientOf(attempt, fault), fault.reason);
    return fault;
  }

  async #recheckStreams(): Promise<void> {
    const rules = this.#rules.current;
    await Promise.all([...this.#watched].map(async ({ headers }) => this.#verifyJwt(headers)));
    // Newer rules have started their own recheck, which may not have verified every token yet.
    if (rules !== this.#rules.current) return;
    for (const watched of this.#watched) {
      const fault = this.#streamRefusal(watched);
      if (fault === undefined) continue;
      this.#watched.delete(watched);
      try {
        watched.onLost(fault);
      } catch (error) {
        this.#options.logger.error({ error }, 'failed to close a stream that lost its authorization');
      }
    }
  }

  #streamRefusal({ headers, need, identity: before }: WatchedStream): Fault | undefined {
    try {
      const now = this.identify(headers);
      checkRight(now, need);
      if (scopeKey(now) === scopeKey(before)) return undefined;
      return new Fault('unavailable', 'the rights of the token have changed: reconnect', {
        reason: RIGHTS_CHANGED,
        retryAfterMs: 0,
      });
    } catch (error) {
      return toFault(error);
    }
  }

  #scheduleRecheck(): void {
    const { clock } = this.#options;
    this.#cancel = clock.after(alignedDelayMs(clock, RECHECK_INTERVAL_MS), () => {
      this.#age.update();
      void this.#recheckStreams();
      this.#scheduleRecheck();
    });
  }

  #close(): void {
    this.#cancel();
    this.#log.flush();
    this.#rules.close();
    this.#sessions?.close();
    this.#watched.clear();
  }
}

function clientOf({ identity, token = '', address }: Attempt, { reason }: Fault): LoggedClient {
  if (identity?.isAnonymous) return { address };
  if (identity !== undefined) return { tokenId: identity.id, name: identity.name, address };
  // These reasons occur only if the secret was correct, so the token id can be trusted.
  const tokenId =
    reason === 'token_revoked' || reason === 'token_expired' ? parseToken(token)?.id : undefined;
  return tokenId === undefined ? { address } : { tokenId, address };
}

/** Returns a key for the permissions that a stream captures when it opens. */
function scopeKey({ reads, reports, limits }: Identity): string {
  return JSON.stringify([reads.patterns, reports.patterns, limits]);
}

/** Returns the request's token. Consul clients send theirs in `X-Consul-Token`. */
function requestToken({ authorization, 'x-consul-token': consul }: IncomingHttpHeaders): string | undefined {
  return typeof consul === 'string' && consul !== '' ? consul : extractToken(authorization);
}
