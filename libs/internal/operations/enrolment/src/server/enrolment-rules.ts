/**
 * Join tokens and enrolled hosts, as entries of the access rules. Performs no I/O.
 *
 * 1. A join token has the role `join`, which has no rights.
 * 2. An enrolled host has the role `host:ID`, with the single right `report:ID`. The id stays taken while the
 *    role has a right, also after its token is revoked.
 * 3. A release revokes the host's tokens and empties its role. The id can then be enrolled once more, even if
 *    the brokers have data under it.
 * 4. An enrolment changes no existing token, and no role but that of its host.
 *
 * Tested by enrolment-model.spec.ts.
 */
import {
  AccessRules,
  createTokenRule,
  type AccessDocument,
  type TokenParts,
  type TokenRule,
} from '@ringwatch/access';
import { Fault } from '@ringwatch/kernel';
import { checkJoinableId, type EnrolRequest } from '../join-protocol.ts';

export const JOIN_ROLE = 'join';
const HOST_ROLE_PREFIX = 'host:';
/** Every server reads the rules each second, and a host adds about 250 bytes. */
export const HOSTS_MAX = 10_000;
export const JOIN_TOKENS_MAX = 1_000;
/** An expired join token is kept this long, so that its refusal names the cause. */
const EXPIRED_KEPT_MS = 7 * 86_400_000;

export interface EnrolmentListing {
  readonly tokens: readonly {
    readonly id: string;
    readonly expires: string | null;
    readonly state: 'active' | 'expired' | 'revoked';
  }[];
  readonly hosts: readonly { readonly hostId: string; readonly state: 'active' | 'revoked' | 'released' }[];
}

/** Returns the host of a role, or undefined for any other role. */
export function hostOfRole(role: string): string | undefined {
  return role.startsWith(HOST_ROLE_PREFIX) ? role.slice(HOST_ROLE_PREFIX.length) : undefined;
}

/** @throws {Fault} `resource_exhausted`, reason `too_many_join_tokens`. */
export function addJoinToken(
  rules: AccessDocument,
  token: TokenParts,
  expiresAtMs: number,
  nowMs: number,
): AccessDocument {
  const isObsolete = ({ role, expires }: TokenRule): boolean =>
    role === JOIN_ROLE && expires !== undefined && Date.parse(expires) < nowMs - EXPIRED_KEPT_MS;
  const kept = Object.entries(rules.tokens).filter(([, rule]) => !isObsolete(rule));
  const active = kept.filter(([, rule]) => rule.role === JOIN_ROLE && stateOf(rule, nowMs) === 'active');
  if (active.length >= JOIN_TOKENS_MAX) {
    const detail = `too many join tokens are active (limit ${JOIN_TOKENS_MAX}); reuse or revoke one`;
    throw new Fault('resource_exhausted', detail, { reason: 'too_many_join_tokens' });
  }
  const expires = new Date(expiresAtMs).toISOString();
  const { id, rule } = createTokenRule(token, { name: `join-${token.id}`, role: JOIN_ROLE, expires });
  // Invariant 1 also holds after a manual edit.
  const roles = { ...rules.roles, [JOIN_ROLE]: [] };
  return { ...rules, roles, tokens: { ...Object.fromEntries(kept), [id]: rule } };
}

/** Returns the expiry of a valid join token in ISO 8601, or undefined for any other text. */
export function findJoinExpiry(rules: AccessDocument, token: string, nowMs: number): string | undefined {
  try {
    const { id, role } = new AccessRules(rules).identify(token, nowMs);
    return role === JOIN_ROLE ? rules.tokens[id]?.expires : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Repeating a successful request changes nothing.
 * @param hasData whether a host with this id has sent data to this server.
 * @throws {Fault} as {@link checkJoinableId}; `already_exists`; `resource_exhausted`.
 */
export function enrolHost(rules: AccessDocument, request: EnrolRequest, hasData: boolean): AccessDocument {
  const { hostId, tokenId, hash } = request;
  checkJoinableId(hostId);
  const role = HOST_ROLE_PREFIX + hostId;
  const existing = rules.tokens[tokenId];
  if (existing?.role === role && existing.hash === hash && existing.revoked === undefined) return rules;
  const rights = rules.roles[role];
  if (rights === undefined ? hasData : rights.length > 0) throw takenFault(hostId, rights !== undefined);
  if (existing !== undefined)
    throw new Fault('already_exists', `the token id ${tokenId} is in use; run the command again`, {
      reason: 'token_id_taken',
    });
  const hostCount = Object.keys(rules.roles).filter((name) => hostOfRole(name) !== undefined).length;
  if (rights === undefined && hostCount >= HOSTS_MAX) {
    const detail = `too many hosts have joined (limit ${HOSTS_MAX}); reuse a released id`;
    throw new Fault('resource_exhausted', detail, { reason: 'too_many_enrolled_hosts' });
  }
  // Only the last revoked token is kept, so that a machine that is rebuilt daily does not grow the rules.
  const earlier = Object.keys(rules.tokens).filter((id) => rules.tokens[id]?.role === role);
  const dropped = new Set(earlier.slice(0, -1));
  const kept = Object.entries(rules.tokens).filter(([id]) => !dropped.has(id));
  return {
    ...rules,
    roles: { ...rules.roles, [role]: [`report:${hostId}`] },
    tokens: { ...Object.fromEntries(kept), [tokenId]: { name: hostId, role, hash } },
  };
}

/** Idempotent. @throws {Fault} `not_found`, reason `join_token_not_found`. */
export function revokeJoinToken(rules: AccessDocument, id: string, nowMs: number): AccessDocument {
  if (Object.hasOwn(rules.tokens, id) && rules.tokens[id]?.role === JOIN_ROLE)
    return revokeWhere(rules, (tokenId) => tokenId === id, nowMs);
  const detail = `there is no join token with this id; "ringwatch join list" shows the ids`;
  throw new Fault('not_found', detail, { reason: 'join_token_not_found' });
}

/** Idempotent. The id stays taken. @throws {Fault} `not_found`, reason `host_not_enrolled`. */
export function revokeHost(rules: AccessDocument, hostId: string, nowMs: number): AccessDocument {
  const role = HOST_ROLE_PREFIX + hostId;
  if (rules.roles[role] !== undefined) return revokeWhere(rules, (_, rule) => rule.role === role, nowMs);
  const detail = `no host with this id has joined; "ringwatch join list" shows the hosts`;
  throw new Fault('not_found', detail, { reason: 'host_not_enrolled' });
}

/** Invariant 3. The host need not be enrolled. @throws {Fault} as {@link checkJoinableId}. */
export function releaseHost(rules: AccessDocument, hostId: string, nowMs: number): AccessDocument {
  checkJoinableId(hostId);
  const role = HOST_ROLE_PREFIX + hostId;
  const revoked = revokeWhere(rules, (_, rule) => rule.role === role, nowMs);
  return { ...revoked, roles: { ...rules.roles, [role]: [] } };
}

export function listEnrolment({ roles, tokens }: AccessDocument, nowMs: number): EnrolmentListing {
  const rules = Object.entries(tokens);
  const active = rules.filter(([, rule]) => stateOf(rule, nowMs) === 'active');
  const activeRoles = new Set(active.map(([, { role }]) => role));
  const hosts = Object.entries(roles).flatMap(([role, rights]): EnrolmentListing['hosts'] => {
    const hostId = hostOfRole(role);
    if (hostId === undefined) return [];
    if (rights.length === 0) return [{ hostId, state: 'released' }];
    return [{ hostId, state: activeRoles.has(role) ? 'active' : 'revoked' }];
  });
  return {
    tokens: rules
      .filter(([, { role }]) => role === JOIN_ROLE)
      .map(([id, rule]) => ({ id, expires: rule.expires ?? null, state: stateOf(rule, nowMs) })),
    hosts: hosts.toSorted((a, b) => (a.hostId < b.hostId ? -1 : 1)),
  };
}

function stateOf({ expires, revoked }: TokenRule, nowMs: number): 'active' | 'expired' | 'revoked' {
  if (revoked !== undefined) return 'revoked';
  return expires !== undefined && Date.parse(expires) <= nowMs ? 'expired' : 'active';
}

function revokeWhere(
  rules: AccessDocument,
  matches: (id: string, rule: TokenRule) => boolean,
  nowMs: number,
): AccessDocument {
  const revoked = new Date(nowMs).toISOString();
  const tokens = Object.entries(rules.tokens).map(([id, rule]): [string, TokenRule] => {
    return [id, matches(id, rule) ? { revoked, ...rule } : rule];
  });
  return { ...rules, tokens: Object.fromEntries(tokens) };
}

function takenFault(hostId: string, isEnrolled: boolean): Fault {
  const owner = isEnrolled
    ? 'another machine has joined with it'
    : 'the server already has data of that host';
  const remedy =
    'choose another with --host-id; only if this machine is that host or replaces it, ' +
    `run "ringwatch join release ${hostId}" on the server`;
  return new Fault('already_exists', `the host id ${hostId} is taken: ${owner}; ${remedy}`, {
    reason: 'host_id_taken',
  });
}
