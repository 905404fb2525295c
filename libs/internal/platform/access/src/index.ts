export { readAccess } from './access-document.ts';
export { AccessRules, checkRight, SKEW_SECONDS, type Claims, type Identity } from './access-rules.ts';
export { coversFamily, RIGHTS, type Need, type Right } from './rights.ts';
export type { AccessDocument, IssuerRule, RoleLimits, TokenRule } from './rule-format.ts';
export { LocalIdentity } from './local-identity.ts';
export { HostScope, PATTERNS_MAX } from './host-scope.ts';
export {
  NONCE_BYTES,
  readSessionKeys,
  SESSION_KEY_BYTES,
  SessionKeys,
  formatSessionKeys,
  type Account,
  type Session,
} from './session-keys.ts';
export {
  hashSecret,
  isJwt,
  parseToken,
  extractToken,
  formatToken,
  TOKEN_BYTES,
  type TokenParts,
} from './token.ts';
export { checkNewDates } from './access-dates.ts';
export { createTokenRule, DEFAULT_ROLES } from './new-rules.ts';
export { normalizeAccess } from './normalize-access.ts';
export { keepRevocations } from './revocations.ts';
export { claimValues, DEFAULT_CLAIM, findIssuer, isSameIssuer } from './claims.ts';
export type { OidcGrant } from './oidc-grant.ts';
export { SESSION_LIFETIME_MS, SignOuts, type SignOut } from './sign-outs.ts';
