export { readAccess } from './access-document.ts';
export { AccessRules, checkRight, SKEW_SECONDS, type Claims, type Identity } from './access-rules.ts';
export { RIGHTS, type Need, type Right } from './rights.ts';
export type { AccessDocument, IssuerRule, RoleLimits, TokenRule } from './rule-format.ts';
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
export { hashOf, isSigned, Meter, partsOf, sessionKeysText, tokenIn, tokenOf } from './legacy/deprecated.ts';
