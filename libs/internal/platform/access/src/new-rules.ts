/** The parts of new access rules. */
import type { AccessDocument, TokenRule } from './rule-format.ts';
import { hashSecret, type TokenParts } from './token.ts';

export const DEFAULT_ROLES: AccessDocument['roles'] = {
  admin: ['report', 'read', 'metrics', 'configure', 'operate'],
  viewer: ['read'],
  'on-call': ['read', 'configure:silences'],
  sender: ['report'],
  scraper: ['metrics'],
};

/** Returns the entry of `tokens` that accepts a token. */
export function createTokenRule(
  { id, secret }: TokenParts,
  { name, role, expires }: Pick<TokenRule, 'name' | 'role' | 'expires'>,
): { readonly id: string; readonly rule: TokenRule } {
  const hash = hashSecret(secret).toString('hex');
  return { id, rule: { name, role, hash, ...(expires !== undefined && { expires }) } };
}
