/** Reads role claims and issuer names in the forms that common OIDC issuers use. */
import { isRecord } from './normalize-access.ts';

export const DEFAULT_CLAIM = 'roles';
/** Only these claims are space-separated lists. The group "Domain Admins" must not match "Admins". */
const SCOPE_CLAIMS = new Set(['scope', 'scp']);

/** Returns the values of a claim as strings. A missing claim has none. */
export function claimValues(claims: object, claim: string): readonly string[] {
  const values = [findClaim(claims, claim)].flat().filter(isScalar).map(String);
  return SCOPE_CLAIMS.has(claim) ? [...values, ...values.flatMap((value) => value.split(' '))] : values;
}

/** Whether two issuer names differ at most in a trailing slash. */
export function isSameIssuer(one: string, other: string): boolean {
  return one === other || one === `${other}/` || other === `${one}/`;
}

/** Returns the name and rule of the issuer `iss`. An exact match takes precedence. */
export function findIssuer<Rule>(
  issuers: ReadonlyMap<string, Rule>,
  iss: unknown,
): readonly [name: string, rule: Rule] | undefined {
  if (typeof iss !== 'string') return undefined;
  const name = [iss, `${iss}/`, iss.replace(/\/$/, '')].find((candidate) => issuers.has(candidate));
  return name === undefined ? undefined : [name, issuers.get(name) as Rule];
}

/**
 * Resolves a dotted path. A name may itself contain dots, as namespaced claims and client ids do, so the
 * longest name that exists is tried first.
 */
function findClaim(parent: unknown, path: string): unknown {
  if (!isRecord(parent)) return undefined;
  for (let end = path.length; end > 0; end = path.lastIndexOf('.', end - 1)) {
    const name = path.slice(0, end);
    if (!Object.hasOwn(parent, name)) continue;
    const child: unknown = Reflect.get(parent, name);
    const found = end === path.length ? child : findClaim(child, path.slice(end + 1));
    if (found !== undefined) return found;
  }
  return undefined;
}

function isScalar(value: unknown): value is string | number | boolean {
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean';
}
