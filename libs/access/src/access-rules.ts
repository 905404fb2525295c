/**
 * Who may do what: tokens with a role each, roles with rights. Drawn in docs/reference/access-rules.md.
 *
 * 1. What the rules do not allow is refused.
 * 2. A revoked token stays in the rules, as revoked: one that is missing may be missing by mistake.
 * 3. A token is found by its id, and compared as a hash in constant time; one that is not there takes as
 *    long.
 * 4. A role, token or issuer that cannot be read allows nothing, nor does what needs it. The others hold.
 *
 * Tested by access-rules.spec.ts.
 */
import { timingSafeEqual } from 'node:crypto';
import { Fault, toFault } from '@ringwatch/kernel';
import { HostScope, PATTERNS_MAX } from './host-scope.ts';
import type { Session } from './session-keys.ts';
import { hashOf, partsOf } from './token.ts';

export const RIGHTS = ['report', 'read', 'metrics', 'configure', 'operate'] as const;
/**
 * `report`: send reports; `read`: ask for them; `metrics`: those of the processes themselves; `configure`:
 * read and write configuration; `operate`: change the cluster, delete hosts.
 */
export type Right = (typeof RIGHTS)[number];
/** What something needs: a right, also that to read all hosts or to configure one family. */
export type Need = Right | 'read:*' | `configure:${string}`;

export interface TokenRule {
  /** For whom it is, in words. */
  readonly name: string;
  readonly role: string;
  /** SHA-256 of its secret, hex. */
  readonly hash: string;
  /** ISO 8601. */
  readonly expires?: string;
  /** Since when it is worth nothing, ISO 8601. */
  readonly revoked?: string;
  /** Raised to end all sessions that began with it; default 0. */
  readonly generation?: number;
}

/** What each client with a role may do at most; absent: as much as it can. */
export interface RoleLimits {
  readonly reportsPerSecond?: number;
  /** Values in reports. */
  readonly samplesPerSecond?: number;
  /** Hosts that reported never before. */
  readonly newHostsPerHour?: number;
  /** Questions at a time, and open pages or other sockets. */
  readonly queries?: number;
  readonly viewers?: number;
}

/** Whose signed tokens (JWT, RFC 7519) are taken, and for what. */
export interface IssuerRule {
  /** What a token has to be for. */
  readonly audience: string;
  /** URL of its keys, as a JWK set. */
  readonly keys: string;
  /** The claim that tells roles, as a text or a list; default `roles`. */
  readonly claim?: string;
  /** Our role by what the claim says: the first of these that it has. */
  readonly roles: Readonly<Record<string, string>>;
  /** Tokens that were issued before this are worth nothing, ISO 8601. */
  readonly after?: string;
}

/** What a signed token says, once its signature was found right. */
export interface Claims {
  readonly iss: string;
  readonly sub: string;
  /** Unix seconds: when it was issued, and when it ends. */
  readonly iat: number;
  readonly exp: number;
  readonly [claim: string]: unknown;
}

/** The rules as they are written. */
export interface AccessDocument {
  readonly version: 1;
  /** Rights by role; `report:web-*` and `read:web-*` are for some hosts, `configure:routes` for a family. */
  readonly roles: Readonly<Record<string, readonly string[]>>;
  /** By their ids. */
  readonly tokens: Readonly<Record<string, TokenRule>>;
  /** By what their tokens call them. */
  readonly issuers?: Readonly<Record<string, IssuerRule>>;
  /** By role. */
  readonly limits?: Readonly<Record<string, RoleLimits>>;
}

/** Who a token is for. */
export interface Identity {
  readonly id: string;
  readonly name: string;
  readonly role: string;
  readonly rights: ReadonlySet<Right>;
  /** Hosts that it may report for, and read of; none without the right. */
  readonly reports: HostScope;
  readonly reads: HostScope;
  /** Families of configuration that it may read and write; `*` is for all. */
  readonly configures: ReadonlySet<string>;
  readonly limits: RoleLimits;
}

type RoleRights = Omit<Identity, 'id' | 'name'>;

interface KnownToken {
  readonly identity: Identity;
  readonly generation: number;
  readonly hash: Buffer;
  readonly expiresAtMs: number;
  readonly isRevoked: boolean;
}

/** How far the clocks of an issuer and of ours may be apart. */
export const SKEW_SECONDS = 60;
const LIMITS = ['reportsPerSecond', 'samplesPerSecond', 'newHostsPerHour', 'queries', 'viewers'];
const SCOPED: ReadonlySet<Right> = new Set(['report', 'read', 'configure']);
const NO_HASH = Buffer.alloc(32);
const NAME = /^[\w][\w .@-]{0,63}$/;

export class AccessRules {
  readonly #tokens = new Map<string, KnownToken>();
  readonly #roles = new Map<string, RoleRights>();
  /** By name. */
  readonly issuers: ReadonlyMap<string, IssuerRule>;
  /** Why a rule was left out, with its place. */
  readonly unreadable: string | undefined;

  constructor({ roles, tokens, issuers = {}, limits = {} }: AccessDocument, unreadable?: string) {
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
  }

  /** Invariant 4. @throws {Fault} `invalid_argument` for a text that has no rules at all. */
  static parse(text: string): AccessRules {
    const { document, unreadable } = readableOf(text);
    return new AccessRules(document, unreadable?.detail);
  }

  /** @throws {Fault} `unauthenticated`: nothing, or nothing that is worth anything now. */
  identify(token: string | undefined, nowMs: number): Identity {
    if (token === undefined || token === '') throw unknown('a token is needed', 'token_missing');
    const parts = partsOf(token);
    const known = this.#tokens.get(parts?.id ?? '');
    const isRight = timingSafeEqual(hashOf(parts?.secret ?? ''), known?.hash ?? NO_HASH);
    if (known === undefined || !isRight) throw unknown('the token is not known', 'token_unknown');
    // Only who has the token is told so.
    return validNow(known, nowMs);
  }

  /** What a new session is to hold. @throws as {@link identify}. */
  generationOf({ id }: Identity): number {
    return this.#tokens.get(id)?.generation ?? 0;
  }

  /** Who began a session. @throws {Fault} `unauthenticated` when it, or its token, is worth nothing now. */
  identifySession({ tokenId, generation, expiresAtMs }: Session, nowMs: number): Identity {
    const known = this.#tokens.get(tokenId);
    if (known === undefined || known.generation !== generation || nowMs >= expiresAtMs)
      throw unknown('the session has ended', 'session_ended');
    return validNow(known, nowMs);
  }

  /** Who has a signed token, by what it says. @throws {Fault} `unauthenticated`, `permission_denied`. */
  identifyClaims(claims: Claims, nowMs: number): Identity {
    const { iss, sub, iat, exp } = claims;
    const issuer = this.issuers.get(iss);
    if (issuer === undefined) throw unknown('the issuer of the token is not known', 'token_unknown');
    const { claim = 'roles', roles, after } = issuer;
    if (nowMs >= (exp + SKEW_SECONDS) * 1_000) throw unknown('the token has expired', 'token_expired');
    if (after !== undefined && iat * 1_000 < Date.parse(after))
      throw unknown('the token was revoked', 'token_revoked');
    const said = [claims[claim]].flat();
    const [, role] = Object.entries(roles).find(([value]) => said.includes(value)) ?? [];
    const rights = this.#roles.get(role ?? '');
    if (rights !== undefined) return { id: `${sub} of ${iss}`, name: sub, ...rights };
    throw new Fault('permission_denied', `nothing in the claim ${JSON.stringify(claim)} is a role here`, {
      reason: 'role_missing',
    });
  }
}

function validNow({ identity, expiresAtMs, isRevoked }: KnownToken, nowMs: number): Identity {
  if (isRevoked) throw unknown('the token was revoked', 'token_revoked');
  if (nowMs >= expiresAtMs) throw unknown('the token has expired', 'token_expired');
  return identity;
}

function rightsOf(role: string, texts: readonly string[], limits: RoleLimits = {}): RoleRights {
  const given = texts.map(partsOfRight);
  const rights = new Set(given.map(({ right }) => right));
  const reports = new HostScope(givenFor(given, 'report'));
  const reads = new HostScope(givenFor(given, 'read'));
  return { role, rights, reports, reads, configures: new Set(givenFor(given, 'configure')), limits };
}

/** @throws {Fault} `permission_denied`, with the right that is missing, and nothing of what was asked for. */
export function checkRight(identity: Identity, need: Need): void {
  if (hasRight(identity, need)) return;
  const detail = `the role ${identity.role} does not have the right "${need}"`;
  throw new Fault('permission_denied', detail, { reason: 'right_missing' });
}

function hasRight({ rights, reads, configures }: Identity, need: Need): boolean {
  if (need === 'read:*') return reads.isAll;
  if (!need.startsWith('configure:')) return rights.has(need as Right);
  return configures.has('*') || configures.has(partsOfRight(need).scope);
}

/** @throws {Fault} `invalid_argument`, with the place, unless every rule can be read. */
export function readAccess(text: string): AccessDocument {
  const { document, unreadable } = readableOf(text);
  if (unreadable !== undefined) throw unreadable;
  return document;
}

/** Invariant 4. `unreadable` tells of the first rule that was left out. */
function readableOf(text: string): {
  readonly document: AccessDocument;
  readonly unreadable?: Fault | undefined;
} {
  const { version, roles: all, tokens, issuers, limits } = sectionsOf(text);
  let unreadable: Fault | undefined;
  const readable = <Rule>(
    rules: Readonly<Record<string, Rule>>,
    check: (name: string, rule: Rule) => void,
  ): Record<string, Rule> => {
    const kept = Object.entries(rules).filter(([name, rule]) => {
      try {
        check(name, rule);
        return true;
      } catch (error) {
        unreadable ??= toFault(error);
        return false;
      }
    });
    return Object.fromEntries(kept);
  };
  const roles = readable(all, (role, rights) => {
    checkRole(role, rights);
    // Without its limits a role would allow more than was meant.
    if (Object.hasOwn(limits, role)) checkLimits(role, limits[role] as RoleLimits, all);
  });
  const document = {
    version,
    roles,
    tokens: readable(tokens, (id, rule) => checkToken(id, rule, roles)),
    issuers: readable(issuers, (name, rule) => checkIssuer(name, rule, roles)),
    limits: readable(limits, (role, some) => checkLimits(role, some, roles)),
  };
  return { document, unreadable };
}

function sectionsOf(text: string): Required<AccessDocument> {
  let document: Partial<AccessDocument>;
  try {
    document = (JSON.parse(text) ?? {}) as typeof document;
  } catch {
    throw unclear('it is no JSON');
  }
  const { version, roles, tokens, issuers = {}, limits = {} } = document;
  if (version !== 1) throw unclear(`version ${String(version)} is not known`);
  if (!isRecord(roles) || !isRecord(tokens)) throw unclear('"roles" and "tokens" are objects');
  if (!isRecord(issuers)) throw unclear('"issuers" is an object');
  if (!isRecord(limits)) throw unclear('"limits" is an object');
  return { version, roles, tokens, issuers, limits };
}

function checkRole(role: string, rights: readonly string[]): void {
  if (!Array.isArray(rights) || !rights.every(isRight)) {
    const known = `${RIGHTS.join(', ')}, report:HOSTS, read:HOSTS and configure:FAMILY`;
    throw unclear(`roles.${role} is a list of ${known}`);
  }
  if (rights.length > PATTERNS_MAX) throw unclear(`roles.${role} has more than ${PATTERNS_MAX} rights`);
}

function checkLimits(role: string, limits: RoleLimits, roles: AccessDocument['roles']): void {
  if (!Object.hasOwn(roles, role)) throw unclear(`limits.${role}: there is no such role`);
  const areCounts =
    isRecord(limits) && Object.values(limits).every((max) => Number.isSafeInteger(max) && max > 0);
  const names = isRecord(limits) ? Object.keys(limits).filter((name) => !LIMITS.includes(name)) : [];
  if (!areCounts || names.length > 0) throw unclear(`limits.${role} has counts for ${LIMITS.join(', ')}`);
}

function checkIssuer(name: string, rule: Partial<IssuerRule>, known: AccessDocument['roles']): void {
  const place = `issuers[${JSON.stringify(name)}]`;
  if (!isRecord(rule)) throw unclear(`${place} is an object`);
  const { audience, keys, claim, roles, after, ...others } = rule;
  checkNoOthers(place, others);
  if (typeof audience !== 'string' || audience === '') throw unclear(`${place}.audience is a text`);
  if (typeof keys !== 'string' || !isSafeUrl(keys)) throw unclear(`${place}.keys is an https URL`);
  if (claim !== undefined && typeof claim !== 'string') throw unclear(`${place}.claim is a text`);
  const areKnown = isRecord(roles) && Object.values(roles).every((role) => Object.hasOwn(known, role));
  if (!areKnown) throw unclear(`${place}.roles has a role here for each value of the claim`);
  checkTimes(place, { after });
}

/** Keys that another one could have changed on the way would let it in. */
function isSafeUrl(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { protocol, hostname } = new URL(text);
  return (
    protocol === 'https:' || (protocol === 'http:' && /^(127\.[\d.]+|localhost|\[::1\])$/.test(hostname))
  );
}

/** One that is misspelt may have been meant to end what the rule allows. */
function checkNoOthers(place: string, others: object): void {
  if (Object.keys(others).length > 0) throw unclear(`${place} has a field that is not known`);
}

function checkTimes(place: string, times: Readonly<Record<string, string | undefined>>): void {
  for (const [field, time] of Object.entries(times)) {
    const isTime = time === undefined || (typeof time === 'string' && Number.isFinite(Date.parse(time)));
    if (!isTime) throw unclear(`${place}.${field} is no time`);
  }
}

function checkToken(id: string, rule: Partial<TokenRule>, roles: AccessDocument['roles']): void {
  // It may be a whole token, by mistake, and who asks how a process is reads this.
  if (!/^[0-9a-f]{12}$/.test(id)) throw unclear('a key under tokens is no id, which has twelve hex digits');
  const place = `tokens.${id}`;
  if (!isRecord(rule)) throw unclear(`${place} is an object`);
  const { name, role, hash, expires, revoked, generation, ...others } = rule;
  checkNoOthers(place, others);
  if (typeof name !== 'string' || !NAME.test(name)) throw unclear(`${place}.name says for whom it is`);
  if (typeof role !== 'string' || !Object.hasOwn(roles, role)) throw unclear(`${place}.role is no role here`);
  if (typeof hash !== 'string' || !/^[0-9a-f]{64}$/.test(hash)) throw unclear(`${place}.hash is no SHA-256`);
  const isCount = generation === undefined || (Number.isSafeInteger(generation) && generation >= 0);
  if (!isCount) throw unclear(`${place}.generation is no count`);
  checkTimes(place, { expires, revoked });
}

interface GivenRight {
  readonly right: Right;
  /** A pattern of hosts, or a family. */
  readonly scope: string;
}

function givenFor(given: readonly GivenRight[], wanted: Right): readonly string[] {
  return given.filter(({ right }) => right === wanted).map(({ scope }) => scope);
}

/** `report:web-*` in its parts; without a pattern it is for all. */
function partsOfRight(text: string): GivenRight {
  const [right, scope = '*'] = text.split(/:(.*)/s, 2);
  return { right: right as Right, scope };
}

function isRight(text: unknown): boolean {
  if (typeof text !== 'string') return false;
  const { right } = partsOfRight(text);
  return RIGHTS.includes(right) && (right === text || SCOPED.has(right));
}

function isRecord(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function unclear(detail: string): Fault {
  return new Fault('invalid_argument', `access rules: ${detail}`, { reason: 'bad_access_rules' });
}

function unknown(detail: string, reason: string): Fault {
  return new Fault('unauthenticated', detail, { reason });
}
