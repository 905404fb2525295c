/**
 * Who may do what, by the rules in a file that is read again each second, or in the configuration. Without
 * rules every client may do everything. A client is known by a token, by one that an issuer has signed, or by
 * its session.
 *
 * 1. A rule that cannot be read allows nothing; while none can, the last ones stay. `/readyz` says both.
 * 2. What goes on for long is looked at again when the rules change, and now and then.
 * 3. Refusals are counted. They and sign-ins are logged in sums, so that an attacker fills no log.
 * 4. Who changed something is logged, with what came of it.
 *
 * Tested by access.spec.ts.
 */
import type { IncomingHttpHeaders } from 'node:http';
import {
  AccessRules,
  checkRight,
  isSigned,
  partsOf,
  tokenIn,
  type Identity,
  type Need,
} from '@ringwatch/access';
import { assert, Fault, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { FollowedFiles } from '@ringwatch/kernel/system';
import { AccessLog, type LoggedClient } from './access-log.ts';
import { ConfiguredRules, type RulesSource } from './configured-rules.ts';
import type { Lifecycle } from './lifecycle.ts';
import type { Metrics } from './metrics.ts';
import type { Readiness } from './readiness.ts';
import type { Sessions } from './sessions.ts';
import { SignedTokens } from './signed-tokens.ts';

export interface AccessOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly readiness: Readiness;
  readonly lifecycle: Pick<Lifecycle, 'on'>;
}

/** Something that goes on for as long as a client may. */
interface Watched {
  readonly headers: IncomingHttpHeaders;
  /** Who it was when it began. */
  readonly identity: Identity;
  readonly need: Need;
  readonly onLost: (fault: Fault) => void;
}

/** What is known of a client that is refused. */
interface Attempt {
  readonly identity: Identity | undefined;
  readonly token: string | undefined;
  readonly address: string | undefined;
}

/** In the place of a file: the rules are in the configuration. */
export const IN_CONFIGURATION = 'config';
/** Reason of the end of what goes on, when a client can begin it again with other hosts. */
export const RIGHTS_CHANGED = 'rights_changed';
/** A token expires without that the rules change. */
const LOOK_EVERY_MS = 2_000;

export class Access {
  readonly #rules: RulesSource;
  readonly #options: AccessOptions;
  readonly #watched = new Set<Watched>();
  readonly #signed: SignedTokens;
  #sessions: Sessions | undefined;
  readonly #refusals;
  readonly #log: AccessLog;
  #cancel = (): void => undefined;

  /**
   * @param path of the file; {@link IN_CONFIGURATION}: see {@link follow}.
   * @throws {Fault} `failed_precondition` when the rules cannot be used.
   */
  constructor(path: string, options: AccessOptions) {
    const { clock, logger, metrics, readiness, lifecycle } = options;
    this.#options = options;
    this.#signed = new SignedTokens(clock);
    this.#log = new AccessLog(clock, logger);
    try {
      const parse = ([text = '']: readonly string[]): AccessRules => AccessRules.parse(text);
      this.#rules =
        path === IN_CONFIGURATION
          ? new ConfiguredRules()
          : new FollowedFiles({ paths: [path], parse, clock, logger });
      // Who starts a process is there to mend it.
      const { unreadable } = this.#rules.current;
      if (unreadable !== undefined) {
        this.#rules.close();
        throw new Fault('invalid_argument', unreadable, { reason: 'bad_access_rules' });
      }
    } catch (error) {
      const { detail, reason } = toFault(error);
      throw new Fault('failed_precondition', `${path}: ${detail}`, { reason });
    }
    const logWarnings = (): void => {
      for (const warning of this.#rules.current.warnings) logger.warn({ path }, `access rules: ${warning}`);
    };
    logWarnings();
    this.#rules.onChanged(() => {
      logWarnings();
      this.#signed.forget();
      void this.#look();
    });
    this.#arm();
    lifecycle.on('close', 'access', () => this.#close());
    this.#refusals = metrics.counter('access_refusals_total', 'Requests refused by the access rules', [
      'reason',
    ]);
    readiness.watch('access', () => {
      const { problem, current } = this.#rules;
      if (problem !== undefined)
        return { state: 'degraded', detail: `the changed rules are not used: ${problem}` };
      if (current.unreadable === undefined) return { state: 'ok' };
      return {
        state: 'degraded',
        detail: `a rule is left out, with all that needs it: ${current.unreadable}`,
      };
    });
  }

  /** Whether the rules are {@link IN_CONFIGURATION}. */
  get isConfigured(): boolean {
    return this.#rules instanceof ConfiguredRules;
  }

  /**
   * Takes the rules from configuration, if that is where they are. @param read what it has now, undefined for
   * nothing; @param onChange calls a listener when that may have changed; @param ageMs how long ago
   * the authority last confirmed it.
   */
  follow(read: () => unknown, onChange: (listener: () => void) => void, ageMs: () => number): void {
    const rules = this.#rules;
    if (!(rules instanceof ConfiguredRules)) return;
    rules.take(read());
    onChange(() => rules.take(read()));
    const help = 'Since the authority of configuration last confirmed the access rules';
    this.#options.metrics.gauge('access_rules_age_seconds', help, [], () => ageMs() / 1_000);
  }

  /** Sessions are taken from now on. */
  useSessions(sessions: Sessions): void {
    this.#sessions = sessions;
  }

  /** Calls `decide` when the others can tell of a client: looking into a signed token takes time. */
  prepare(headers: IncomingHttpHeaders, decide: () => void): void {
    const checked = this.#checked(headers);
    if (checked === undefined) decide();
    else void checked.then(decide);
  }

  /**
   * Why a client may not do this: `unauthenticated` or `permission_denied`; undefined when it may.
   * @param address of the client, for the log.
   */
  refusal(headers: IncomingHttpHeaders, need: Need, address?: string): Fault | undefined {
    let identity: Identity | undefined;
    try {
      identity = this.identify(headers);
      checkRight(identity, need);
      return undefined;
    } catch (error) {
      return this.#refuse(error, { identity, token: tokenOf(headers), address });
    }
  }

  /** Who has the token of a request that was let in. @throws {Fault} when it was revoked since. */
  identify(headers: IncomingHttpHeaders): Identity {
    const rules = this.#rules.current;
    const nowMs = this.#options.clock.nowMs();
    const token = tokenOf(headers);
    const session = token === undefined ? this.#sessions?.in(headers.cookie) : undefined;
    if (session !== undefined) return rules.identifySession(session, nowMs);
    if (token !== undefined && isSigned(token))
      return rules.identifyClaims(this.#signed.claimsOf(token), nowMs);
    return rules.identify(token, nowMs);
  }

  /** Begins a session for who has a token of ours: the value of `Set-Cookie`. @throws as {@link identify}. */
  signIn(token: string, address?: string): string {
    assert(this.#sessions !== undefined, 'sessions are taken');
    const rules = this.#rules.current;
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

  /** Ends the session of a request, and what goes on with it: the value of `Set-Cookie`. */
  signOut({ cookie }: IncomingHttpHeaders): string {
    const sessions = this.#sessions;
    assert(sessions !== undefined, 'sessions are taken');
    const isOpen = sessions.in(cookie) !== undefined;
    const ended = sessions.end(cookie);
    if (isOpen) void this.#look();
    return ended;
  }

  /** A client that was let in has changed something, or tried to. */
  changed({ id, name, role }: Identity, fields: object): void {
    this.#options.logger.info({ ...fields, tokenId: id, name, role }, 'a client has asked for a change');
  }

  /**
   * Calls `onLost` once the client may not do it any more, or may do other things ({@link RIGHTS_CHANGED}).
   * @returns how to stop. @throws as {@link identify}.
   */
  watch(headers: IncomingHttpHeaders, need: Need, onLost: (fault: Fault) => void): () => void {
    const watched = { headers, need, identity: this.identify(headers), onLost };
    this.#watched.add(watched);
    return () => void this.#watched.delete(watched);
  }

  #checked(headers: IncomingHttpHeaders): Promise<void> | undefined {
    const token = tokenOf(headers);
    if (token === undefined || !isSigned(token)) return undefined;
    const checked = this.#signed.check(token, this.#rules.current.issuers);
    // When the rules have changed meanwhile, it is checked by those of now.
    return checked?.then(() => this.#checked(headers));
  }

  /** Counts a refusal, and sums it for the log. */
  #refuse(error: unknown, attempt: Attempt): Fault {
    const fault = toFault(error);
    this.#refusals.inc({ reason: fault.reason });
    this.#log.refused(clientOf(attempt, fault), fault.reason);
    return fault;
  }

  async #look(): Promise<void> {
    const rules = this.#rules.current;
    await Promise.all([...this.#watched].map(async ({ headers }) => this.#checked(headers)));
    // Other rules have begun a look of their own, and may not have checked every token yet.
    if (rules !== this.#rules.current) return;
    for (const watched of this.#watched) {
      const fault = this.#lossOf(watched);
      if (fault === undefined) continue;
      this.#watched.delete(watched);
      try {
        watched.onLost(fault);
      } catch (error) {
        this.#options.logger.error({ error }, 'what a client may not go on with has not ended');
      }
    }
  }

  #lossOf({ headers, need, identity: before }: Watched): Fault | undefined {
    try {
      const now = this.identify(headers);
      checkRight(now, need);
      if (scopeIn(now) === scopeIn(before)) return undefined;
      return new Fault('unavailable', 'what it may do has changed: begin again', {
        reason: RIGHTS_CHANGED,
        retryAfterMs: 0,
      });
    } catch (error) {
      return toFault(error);
    }
  }

  #arm(): void {
    this.#cancel = this.#options.clock.after(LOOK_EVERY_MS, () => {
      void this.#look();
      this.#arm();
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
  if (identity !== undefined) return { tokenId: identity.id, name: identity.name, address };
  // These are said only of a token whose secret was right.
  const tokenId = reason === 'token_revoked' || reason === 'token_expired' ? partsOf(token)?.id : undefined;
  return tokenId === undefined ? { address } : { tokenId, address };
}

/** What a client keeps using for as long as something goes on. */
function scopeIn({ reads, reports, limits }: Identity): string {
  return JSON.stringify([reads.patterns, reports.patterns, limits]);
}

/** Clients of Consul have a header of their own. */
function tokenOf({ authorization, 'x-consul-token': consul }: IncomingHttpHeaders): string | undefined {
  return typeof consul === 'string' && consul !== '' ? consul : tokenIn(authorization);
}
