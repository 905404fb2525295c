/**
 * Preserves the order of an issuer's role map, in which the first match wins. A JavaScript object lists
 * integer keys first, so `JSON.parse` alone would let the group `4711` overtake the entries before it.
 */
import { isRecord } from './normalize-access.ts';
import type { IssuerRule } from './rule-format.ts';

type Issuers = Readonly<Record<string, IssuerRule>>;
type Pair = readonly [value: string, role: string];

/** A JSON string, and the colon that follows it if it is a key. */
const JSON_STRING = /"[^"\\]*(?:\\.[^"\\]*)*"(\s*:)?/g;

/**
 * Returns `issuers` with role maps that enumerate and serialize in the order of `text`, the JSON that they
 * were parsed from. A list of pairs also becomes such a map. Invalid rules are unchanged.
 */
export function withOrderedRoles(issuers: Issuers, text: string): Issuers {
  let prefixed: { readonly _issuers: Record<string, { readonly _roles: object }> } | undefined;
  const ordered = (name: string, roles: unknown): IssuerRule['roles'] | undefined => {
    if (isPairList(roles)) return orderedMap(roles, true);
    if (!isRecord(roles) || !Object.keys(roles).some((value) => /^\d+$/.test(value))) return undefined;
    // With a prefix, no key is an integer.
    prefixed ??= JSON.parse(text.replace(JSON_STRING, prefixKey)) as NonNullable<typeof prefixed>;
    const entries = Object.entries(prefixed['_issuers'][`_${name}`]?.['_roles'] ?? {});
    const pairs = entries.map(([key, role]): Pair => [key.slice(1), role as string]);
    return orderedMap(pairs, false);
  };
  const entries = Object.entries(issuers).map(([name, rule]): [string, IssuerRule] => {
    const roles = isRecord(rule) ? ordered(name, rule.roles) : undefined;
    return [name, roles === undefined ? rule : { ...rule, roles }];
  });
  return Object.fromEntries(entries);
}

function prefixKey(string: string, colon: string | undefined): string {
  return colon === undefined ? string : `"_${string.slice(1)}`;
}

function isPairList(roles: unknown): roles is readonly Pair[] {
  const isPair = (pair: unknown): boolean =>
    Array.isArray(pair) && pair.length === 2 && pair.every((item) => typeof item === 'string');
  if (!Array.isArray(roles) || !roles.every(isPair)) return false;
  return new Set((roles as Pair[]).map(([value]) => value)).size === roles.length;
}

/** Only a proxy can enumerate integer keys in a chosen order. */
function orderedMap(pairs: readonly Pair[], isList: boolean): IssuerRule['roles'] {
  const map: Record<string, string> = Object.fromEntries(pairs);
  if (isList) Object.setPrototypeOf(map, { toJSON: () => pairs });
  return new Proxy(map, { ownKeys: () => pairs.map(([value]) => value) });
}
