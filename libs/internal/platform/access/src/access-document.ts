/**
 * Reads and validates access rules.
 *
 * 1. An invalid role, token or issuer is left out, together with every rule that depends on it.
 * 2. An error names the field and the rule that it breaks. It never quotes a value, because the value may be
 *    a secret in the wrong place and `/readyz` shows the error.
 */
import { Fault, toFault } from '@ringwatch/kernel';
import { ISO_TIME_EXAMPLE, parseJson, type JsonLimits } from '@ringwatch/kernel/text';
import { dateWarnings } from './access-dates.ts';
import { isRecord, normalizeAccess } from './normalize-access.ts';
import { PATTERNS_MAX } from './host-scope.ts';
import { isRight, RIGHTS } from './rights.ts';
import { withOrderedRoles } from './role-order.ts';
import type { AccessDocument, IssuerRule, RoleLimits, TokenRule } from './rule-format.ts';

export interface ParsedAccess {
  /** The valid rules. */
  readonly document: AccessDocument;
  /** The error of the first rule that was left out. */
  readonly unreadable: Fault | undefined;
  /** Problems that leave the rules in force. */
  readonly warnings: readonly string[];
}

type Roles = AccessDocument['roles'];

const SECTIONS = ['version', 'roles', 'tokens', 'issuers', 'limits'];
const TOKEN_FIELDS = ['name', 'role', 'hash', 'expires', 'revoked', 'generation'];
const ISSUER_FIELDS = ['audience', 'keys', 'claim', 'roles', 'after'];
const LIMIT_FIELDS = ['reportsPerSecond', 'samplesPerSecond', 'newHostsPerHour', 'queries', 'viewers'];
/** Names appear in logs and terminals, so controls and formatting other than joiners are excluded. */
const NAME = /^(?! )[\p{L}\p{M}\p{N}\p{P}\p{S}\p{Join_Control} ]{1,64}$/u;
/** Field names that an error may quote. They are shorter than a secret, which has 43 characters. */
const SHOWN_FIELD = /^[ -~]{0,32}$/;
/** Parser limits that allow a document with 200,000 tokens. */
const JSON_LIMITS: JsonLimits = {
  depthMax: 64,
  itemsMax: 2_000_000,
  containersMax: 250_000,
  lengthMax: 200_000,
};

/** @throws {Fault} `invalid_argument`, naming the field, unless every rule is valid. */
export function readAccess(text: string): AccessDocument {
  const { document, unreadable } = parseAccess(text);
  if (unreadable !== undefined) throw unreadable;
  return document;
}

/** @throws {Fault} `invalid_argument` if the text is not JSON, or its version or a section is invalid. */
export function parseAccess(text: string): ParsedAccess {
  const json = parseJson(text, {
    source: 'access rules: the text',
    limits: JSON_LIMITS,
    reason: 'bad_access_rules',
  });
  const given = normalizeAccess(json);
  const { version, roles: allRoles, tokens, issuers, limits } = sectionsOf(given);
  let unreadable: Fault | undefined;
  const keepValid = <Rule>(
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
  const roles = keepValid(allRoles, (role, rights) => {
    checkRole(role, rights);
    // A role without its limits would allow more than intended.
    if (Object.hasOwn(limits, role)) checkLimits(role, limits[role] as RoleLimits, allRoles);
  });
  const document = {
    version,
    roles,
    tokens: keepValid(tokens, (id, rule) => checkToken(id, rule, roles)),
    issuers: keepValid(withOrderedRoles(issuers, text), (name, rule) => checkIssuer(name, rule, roles)),
    limits: keepValid(limits, (role, roleLimits) => checkLimits(role, roleLimits, roles)),
  };
  const ignored = unknownField(given as object, SECTIONS);
  const warnings = [...(ignored === undefined ? [] : [`the document ${ignored}`]), ...dateWarnings(document)];
  return { document, unreadable, warnings };
}

function sectionsOf(document: unknown): Required<AccessDocument> {
  if (!isRecord(document)) throw invalid('the document must be a JSON object');
  const { version, roles, tokens, issuers = {}, limits = {} } = document as Partial<AccessDocument>;
  if (version !== 1) {
    const found = typeof version === 'number' ? `version ${String(version)} is not supported; ` : '';
    throw invalid(`${found}"version" must be 1`);
  }
  if (!isRecord(roles) || !isRecord(tokens)) throw invalid('"roles" and "tokens" must be objects');
  if (!isRecord(issuers)) throw invalid('"issuers" must be an object');
  if (!isRecord(limits)) throw invalid('"limits" must be an object');
  return { version, roles, tokens, issuers, limits };
}

function checkRole(role: string, rights: readonly string[]): void {
  const known = `${RIGHTS.join(', ')}, report:HOSTS, read:HOSTS or configure:FAMILY`;
  if (!Array.isArray(rights)) throw invalid(`roles.${role} must be a list of ${known}`);
  const wrong = rights.findIndex((right) => !isRight(right));
  if (wrong !== -1) throw invalid(`roles.${role}[${wrong}] must be one of ${known}`);
  if (rights.length > PATTERNS_MAX) throw invalid(`roles.${role} has more than ${PATTERNS_MAX} rights`);
}

function checkLimits(role: string, limits: RoleLimits, roles: Roles): void {
  const path = `limits.${role}`;
  if (!Object.hasOwn(roles, role)) throw invalid(`${path} must be named after a valid role under "roles"`);
  checkFields(path, limits, LIMIT_FIELDS);
  for (const [name, max] of Object.entries(limits)) {
    if (!Number.isSafeInteger(max) || max <= 0) throw invalid(`${path}.${name} must be a positive integer`);
  }
}

function checkIssuer(name: string, rule: Partial<IssuerRule>, known: Roles): void {
  const path = `issuers[${JSON.stringify(name)}]`;
  checkFields(path, rule, ISSUER_FIELDS);
  const { audience, keys, claim, roles, after } = rule;
  if (typeof audience !== 'string' || audience === '')
    throw invalid(`${path}.audience must be a non-empty string`);
  if (typeof keys !== 'string' || !isSafeUrl(keys)) throw invalid(`${path}.keys must be an https URL`);
  if (claim !== undefined && typeof claim !== 'string') throw invalid(`${path}.claim must be a string`);
  if (!isRecord(roles) || !Object.values(roles).every((role) => Object.hasOwn(known, role)))
    throw invalid(`${path}.roles must map each claim value to a valid role under "roles"`);
  checkDates(path, { after });
}

/** An attacker who can replace the keys in transit can sign tokens. */
function isSafeUrl(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { protocol, hostname } = new URL(text);
  return (
    protocol === 'https:' || (protocol === 'http:' && /^(127\.[\d.]+|localhost|\[::1\])$/.test(hostname))
  );
}

function checkToken(id: string, rule: Partial<TokenRule>, roles: Roles): void {
  if (!/^[0-9a-f]{12}$/.test(id))
    throw invalid('each key under "tokens" must be a distinct token id: the 12 hex digits after "rw_"');
  const path = `tokens.${id}`;
  checkFields(path, rule, TOKEN_FIELDS);
  const { name, role, hash, expires, revoked, generation = 0 } = rule;
  if (typeof name !== 'string' || !NAME.test(name))
    throw invalid(`${path}.name must be 1 to 64 printable characters and not start with a space`);
  if (typeof role !== 'string' || !Object.hasOwn(roles, role))
    throw invalid(`${path}.role must name a valid role under "roles"`);
  if (typeof hash !== 'string' || !/^[0-9a-f]{64}$/.test(hash))
    throw invalid(`${path}.hash must be the SHA-256 of the secret as 64 hex digits`);
  if (!Number.isSafeInteger(generation) || generation < 0)
    throw invalid(`${path}.generation must be a non-negative integer`);
  checkDates(path, { expires, revoked });
}

/** An unknown field is an error because it may be a misspelt restriction, such as `revoked`. */
function checkFields(path: string, rule: unknown, known: readonly string[]): void {
  if (!isRecord(rule)) throw invalid(`${path} must be an object`);
  const problem = unknownField(rule, known);
  if (problem !== undefined) throw invalid(`${path} ${problem}`);
}

function unknownField(rule: object, known: readonly string[]): string | undefined {
  const field = Object.keys(rule).find((name) => !known.includes(name));
  if (field === undefined) return undefined;
  const shown = SHOWN_FIELD.test(field) ? ` ${JSON.stringify(field)}` : '';
  return `has an unknown field${shown}; the fields are ${known.join(', ')}`;
}

/** Accepts every date that existing rules may have. `checkNewDates` is stricter. */
function checkDates(path: string, dates: Readonly<Record<string, unknown>>): void {
  for (const [field, date] of Object.entries(dates)) {
    if (date !== undefined && (typeof date !== 'string' || Number.isNaN(Date.parse(date))))
      throw invalid(`${path}.${field} must be an ISO 8601 date, such as ${ISO_TIME_EXAMPLE}`);
  }
}

function invalid(detail: string): Fault {
  return new Fault('invalid_argument', `access rules: ${detail}`, { reason: 'bad_access_rules' });
}
