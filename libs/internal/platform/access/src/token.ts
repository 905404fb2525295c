/**
 * A token is `rw_`, an id of 12 hex digits, `_`, and a 256-bit secret. Access rules store only the secret's
 * hash, so reading them grants no access. The secret is random, so a fast hash is sufficient.
 */
import { hash } from 'node:crypto';
import { assert } from '@ringwatch/kernel';

export interface TokenParts {
  readonly id: string;
  readonly secret: string;
}

const ID_BYTES = 6;
const SECRET_BYTES = 32;
/** Number of random bytes that {@link formatToken} needs. */
export const TOKEN_BYTES = ID_BYTES + SECRET_BYTES;
const TOKEN = /^rw_([0-9a-f]{12})_([\w-]{43})$/;
/** Longer headers are ignored. An Entra ID token with 200 groups has about 13,000 characters. */
const HEADER_CHARS_MAX = 16_384;

export function formatToken(random: Uint8Array): string {
  assert(random.length === TOKEN_BYTES, `a token is made of ${TOKEN_BYTES} random bytes`);
  const bytes = Buffer.from(random);
  const [id, secret] = [bytes.subarray(0, ID_BYTES), bytes.subarray(ID_BYTES)];
  return `rw_${id.toString('hex')}_${secret.toString('base64url')}`;
}

/** Splits a token into id and secret. Returns undefined if the text is malformed. */
export function parseToken(token: string): TokenParts | undefined {
  const [, id, secret] = TOKEN.exec(token) ?? [];
  return id === undefined || secret === undefined ? undefined : { id, secret };
}

/** Whether the token has the form of a JWT. The signature is not verified here. */
export function isJwt(token: string): boolean {
  return /^[\w-]+\.[\w-]+\.[\w-]+$/.test(token);
}

/** Returns the SHA-256 digest. Decoding a hex digest is twice as fast as requesting a buffer. */
export function hashSecret(secret: string): Buffer {
  return Buffer.from(hash('sha256', secret, 'hex'), 'hex');
}

/** Extracts the token from an `Authorization` header: a Bearer value, or the Basic password of any user. */
export function extractToken(authorization: string | undefined): string | undefined {
  if (authorization === undefined || authorization.length > HEADER_CHARS_MAX) return undefined;
  const [, scheme, value = ''] = /^(bearer|basic) +(\S+)$/i.exec(authorization) ?? [];
  if (scheme?.toLowerCase() !== 'basic') return scheme && value;
  const pair = Buffer.from(value, 'base64').toString();
  const colon = pair.indexOf(':');
  return colon === -1 ? undefined : pair.slice(colon + 1);
}
