/** Carries revocations into new rules, so that an older copy of the rules revives no token or session. */
import type { AccessDocument, IssuerRule, TokenRule } from './rule-format.ts';

/**
 * Returns `rules` with the revocations of their tokens and issuers. The newest earlier version that has a
 * token or an issuer decides. If nothing is missing, the result is `rules` itself.
 * @param earlier the earlier versions of the rules, newest first.
 */
export function keepRevocations(
  rules: AccessDocument,
  earlier: readonly AccessDocument[],
  nowMs: number,
): AccessDocument {
  let kept = rules;
  for (const [id, rule] of Object.entries(rules.tokens)) {
    // Another hash under the same id is another token.
    const previous = earlier.find(({ tokens }) => tokens[id]?.hash === rule.hash)?.tokens[id];
    const token = previous === undefined ? rule : keepTokenRevocation(rule, previous);
    if (token !== rule) kept = { ...kept, tokens: { ...kept.tokens, [id]: token } };
  }
  for (const [name, rule] of Object.entries(rules.issuers ?? {})) {
    const after = earlier.find(({ issuers }) => issuers?.[name] !== undefined)?.issuers?.[name]?.after;
    if (after !== undefined && isIssuerRevocationLost(rule, Date.parse(after), nowMs))
      kept = { ...kept, issuers: { ...kept.issuers, [name]: { ...rule, after } } };
  }
  return kept;
}

function keepTokenRevocation(rule: TokenRule, { revoked, generation = 0 }: TokenRule): TokenRule {
  let kept = rule;
  if (revoked !== undefined && rule.revoked === undefined) kept = { ...kept, revoked };
  if (generation > (rule.generation ?? 0)) kept = { ...kept, generation };
  return kept;
}

/** A time in the future locks out all users of the issuer, so it must be correctable. */
function isIssuerRevocationLost({ after }: IssuerRule, previousMs: number, nowMs: number): boolean {
  if (previousMs > nowMs) return false;
  return after === undefined || Date.parse(after) < previousMs;
}
