/**
 * Authentication and authorization: each token has a role, and each role has rights.
 *
 * 1. An operation that no rule allows is refused.
 * 2. A revoked token stays in the rules, because a missing token may have been removed by mistake.
 * 3. A token is looked up by its id, and its hash is compared in constant time, also for an unknown id.
 * 4. An invalid role, token or issuer allows nothing. The other rules stay in force.
 */
import { timingSafeEqual } from 'node:crypto';
import { Fault } from '@ringwatch/kernel';
import { parseAccess } from './access-document.ts';
import { claimValues, DEFAULT_CLAIM, findIssuer } from './claims.ts';
import { HostScope } from './host-scope.ts';
import { describeOwnerRight, isOpenToLocalUsers } from './local-identity.ts';
import { coversFamily, splitRight, type Need, type Right, type ScopedRight } from './rights.ts';
import type { AccessDocument, IssuerRule, RoleLimits } from './rule-format.ts';
import type { Account, Session } from './session-keys.ts';
import { hashSecret, parseToken } from './token.ts';

/** The claims of a signed token whose signature has been verified. */
export interface Claims {
  readonly iss: string;
  readonly sub: string;
  /** Issue and expiry time, Unix seconds. */
  readonly iat: number;
  readonly exp: number;
  readonly [claim: string]: unknown;
}

/** An authenticated client. */
export interface Identity {
  readonly id: string;
  readonly name: string;
  readonly role: string;
  readonly rights: ReadonlySet<Right>;
  /** The hosts that the client may report for and query. A scope is empty if its right is missing. */
  readonly reports: HostScope;
  readonly reads: HostScope;
  /** The configuration families that the client may write, or with `:read` only read; `*` means all. */
  readonly configures: ReadonlySet<string>;
  readonly limits: RoleLimits;
  /** Set for a local client without a token. Its id and name are those of all such clients. */
  readonly isAnonymous?: true;
}

type RoleRights = Omit<Identity, 'id' | 'name'>;

interface KnownToken {
  readonly identity: Identity;
  readonly generation: number;
  readonly hash: Buffer;
  readonly expiresAtMs: number;
  readonly isRevoked: boolean;
}

/** Tolerated clock skew between an issuer and this process. */
export const SKEW_SECONDS = 60;
const NO_HASH = Buffer.alloc(32);

export class AccessRules {
  readonly #tokens = new Map<string, KnownToken>();
  readonly #roles = new Map<string, RoleRights>();
  /** The issuer rules, by `iss` claim. */
  readonly issuers: ReadonlyMap<string, IssuerRule>;
  /** The error of the first rule that was left out. */
  readonly unreadable: string | undefined;
  /** Problems that leave the rules in force, such as a date that is not ISO 8601. */
  readonly warnings: readonly string[];

  constructor(
    { roles, tokens, issuers = {}, limits = {} }: AccessDocument,
    unreadable?: string,
    warnings: readonly string[] = [],
  ) {
    for (const [role, rights] of Object.entries(roles))
      this.#roles.set(role, rightsOf(role, rights, limits[role]));
    for (const [id, rule] of Object.entries(tokens)) {
      const { name, role, hash, expires, revoked, generation = 0 } = rule;
      this.#tokens.set(id, {
        identity: { id, name, ...(this.#roles.get(role) ?? rightsOf(role, [])) },
        generation,
        hash: Buffer.from(hash, 'hex'),
        expiresAtMs: expires === undefined ? Infinity : Date.parse(expires),
        isRevoked: revoked !== undefined,
      });
    }
    this.issuers = new Map(Object.entries(issuers));
    this.unreadable = unreadable;
    this.warnings = warnings;
  }

  /** Skips invalid rules (invariant 4). @throws {Fault} `invalid_argument` if the whole text is unusable. */
  static parse(text: string): AccessRules {
    const { document, unreadable, warnings } = parseAccess(text);
    return new AccessRules(document, unreadable?.detail, warnings);
  }

  /** @throws {Fault} `unauthenticated`: the token is missing, unknown, revoked or expired. */
  identify(token: string | undefined, nowMs: number): Identity {
    if (token === undefined || token === '') throw unauthenticated('a token is needed', 'token_missing');
    const parts = parseToken(token);
    const known = this.#tokens.get(parts?.id ?? '');
    const isMatch = timingSafeEqual(hashSecret(parts?.secret ?? ''), known?.hash ?? NO_HASH);
    if (known === undefined || !isMatch) throw unauthenticated('the token is not known', 'token_unknown');
    // Only a client that has the secret learns of revocation or expiry.
    return validNow(known, nowMs);
  }

  /** Returns the generation to record in a new session. */
  generationOf({ id }: Identity): number {
    return this.#tokens.get(id)?.generation ?? 0;
  }

  /** Identifies a session's client. @throws {Fault} `unauthenticated` if the session or token has ended. */
  identifySession({ tokenId, generation, expiresAtMs, account }: Session, nowMs: number): Identity {
    if (nowMs >= expiresAtMs) throw sessionEnded();
    if (account !== undefined) return this.#identifyAccountSession(account);
    const known = this.#tokens.get(tokenId);
    if (known === undefined || known.generation !== generation) throw sessionEnded();
    return validNow(known, nowMs);
  }

  /** Identifies a client by its claims. @throws {Fault} `unauthenticated`, `permission_denied`. */
  identifyClaims(claims: Claims, nowMs: number): Identity {
    const { sub, iat, exp } = claims;
    const [iss, { claim = DEFAULT_CLAIM }] = this.#issuer(claims.iss);
    if (nowMs >= (exp + SKEW_SECONDS) * 1_000)
      throw unauthenticated('the token has expired', 'token_expired');
    const values = claimValues(claims, claim);
    // Entra ID replaces more than 200 groups with a reference to its directory.
    if (values.length === 0 && claimValues(claims, `_claim_names.${claim}`).length > 0)
      throw roleMissing(`the issuer omitted the claim ${JSON.stringify(claim)} as too large; use app roles`);
    return this.identifyAccount({ iss, sub, iat, claim, values, name: sub });
  }

  /** Identifies an account of an issuer. @throws {Fault} `unauthenticated`, `permission_denied`. */
  identifyAccount({ iss, sub, iat, claim, values, name }: Account): Identity {
    const [, { claim: roleClaim = DEFAULT_CLAIM, roles, after }] = this.#issuer(iss);
    if (after !== undefined && iat * 1_000 < Date.parse(after))
      throw unauthenticated('the token was revoked', 'token_revoked');
    const [, role] = Object.entries(roles).find(([value]) => values.includes(value)) ?? [];
    const rights = role === undefined || claim !== roleClaim ? undefined : this.#roles.get(role);
    if (rights !== undefined) return { id: `${sub} of ${iss}`, name, ...rights };
    throw roleMissing(`the claim ${JSON.stringify(roleClaim)} has no value that maps to a role`);
  }

  #issuer(iss: string): readonly [string, IssuerRule] {
    const issuer = findIssuer(this.issuers, iss);
    if (issuer === undefined) throw unauthenticated('the issuer of the token is not known', 'token_unknown');
    return issuer;
  }

  /** A session whose account has lost its role ends, so that the dashboard offers to sign in again. */
  #identifyAccountSession(account: Account): Identity {
    try {
      return this.identifyAccount(account);
    } catch {
      throw sessionEnded();
    }
  }
}

function sessionEnded(): Fault {
  return unauthenticated('the session has ended', 'session_ended');
}

function roleMissing(detail: string): Fault {
  return new Fault('permission_denied', detail, { reason: 'role_missing' });
}

function validNow({ identity, expiresAtMs, isRevoked }: KnownToken, nowMs: number): Identity {
  if (isRevoked) throw unauthenticated('the token was revoked', 'token_revoked');
  if (nowMs >= expiresAtMs) throw unauthenticated('the token has expired', 'token_expired');
  return identity;
}

function rightsOf(role: string, texts: readonly string[], limits: RoleLimits = {}): RoleRights {
  const given = texts.map(splitRight);
  // Silences are not documents, so their right opens no route of the configuration.
  const general = given.filter(({ right, scope }) => right !== 'configure' || scope !== 'silences');
  const rights = new Set(general.map(({ right }) => right));
  const reports = new HostScope(scopesOf(given, 'report'));
  const reads = new HostScope(scopesOf(given, 'read'));
  return { role, rights, reports, reads, configures: new Set(scopesOf(given, 'configure')), limits };
}

/** @throws {Fault} `permission_denied`, naming the missing right but not the requested resource. */
export function checkRight(identity: Identity, need: Need): void {
  if (identity.isAnonymous && isOpenToLocalUsers(need)) return;
  if (hasRight(identity, need)) return;
  const detail = identity.isAnonymous
    ? describeOwnerRight(need)
    : `the role ${identity.role} does not have the right "${need}"`;
  throw new Fault('permission_denied', detail, { reason: 'right_missing' });
}

function hasRight({ rights, reads, configures }: Identity, need: Need): boolean {
  if (need === 'read:*') return reads.isAll;
  if (!need.startsWith('configure:')) return rights.has(need as Right);
  return coversFamily(configures, splitRight(need).scope);
}

function scopesOf(given: readonly ScopedRight[], wanted: Right): readonly string[] {
  return given.filter(({ right }) => right === wanted).map(({ scope }) => scope);
}

function unauthenticated(detail: string, reason: string): Fault {
  return new Fault('unauthenticated', detail, { reason });
}
