/**
 * Encrypts and authenticates ("seals") browser sessions with AES-256-GCM (NIST SP 800-38D), under keys that
 * all gateways share. It uses `node:crypto` rather than jose's JWE, which is asynchronous only: `seal`,
 * `open` and their callers in `@ringwatch/service` are public and synchronous.
 *
 * 1. The first key seals, and every key opens. A rotation keeps the previous newest key, so a session
 *    survives one rotation and ends at the second.
 * 2. Text that none of the keys sealed is rejected.
 *
 * Tested by session-keys.spec.ts.
 */
import { createCipheriv, createDecipheriv } from 'node:crypto';
import { assert, Fault } from '@ringwatch/kernel';
import { parseJson } from '@ringwatch/kernel/text';

/** A user of an OIDC issuer. The current rules map it to a role on every request. */
export interface Account {
  /** The issuer's name in the access rules. */
  readonly iss: string;
  readonly sub: string;
  /** The time of sign-in, Unix seconds. */
  readonly iat: number;
  readonly name: string;
  /** The role claim, and its values that mapped to a role at sign-in. */
  readonly claim: string;
  readonly values: readonly string[];
}

export interface Session {
  /** Unique to this session. */
  readonly id: string;
  /** The id and generation of the token that started the session. */
  readonly tokenId: string;
  readonly generation: number;
  /** Unix milliseconds. */
  readonly expiresAtMs: number;
  /** Present after OIDC sign-in. `tokenId` is then derived from the account and names no token. */
  readonly account?: Account;
}

interface SessionKey {
  readonly id: string;
  readonly key: Buffer;
}

export const SESSION_KEY_BYTES = 32;
/** Length of the random nonce for `seal`. A nonce must never be reused. */
export const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const CIPHER = 'aes-256-gcm';
const SEALED = /^([0-9a-f]{12})\.([\w-]{40,4000})$/;
const KEYS_MAX = 8;

export class SessionKeys {
  readonly #keys: readonly SessionKey[];

  /** @param keys ordered newest first. */
  constructor(keys: readonly SessionKey[]) {
    assert(keys.length > 0, 'at least one session key is required');
    this.#keys = keys;
  }

  /** Parses the output of {@link formatSessionKeys}. @throws {Fault} `invalid_argument`. */
  static parse(text: string): SessionKeys {
    return new SessionKeys(readSessionKeys(text));
  }

  seal({ id, tokenId, generation, expiresAtMs, account }: Session, nonce: Uint8Array): string {
    const fields = [id, tokenId, generation, expiresAtMs, ...(account === undefined ? [] : [account])];
    return this.sealText('', JSON.stringify(fields), nonce);
  }

  /** Decrypts a session. Returns undefined if none of the keys sealed it. */
  open(sealed: string): Session | undefined {
    const text = this.openText('', sealed);
    if (text === undefined) return undefined;
    const fields = JSON.parse(text) as [string, string, number, number, Account?];
    const [id, tokenId, generation, expiresAtMs, account] = fields;
    return { id, tokenId, generation, expiresAtMs, ...(account && { account }) };
  }

  /** Seals up to 2,900 bytes. The text opens only for the same purpose; that of sessions is empty. */
  sealText(purpose: string, text: string, nonce: Uint8Array): string {
    assert(nonce.length === NONCE_BYTES, `a nonce has ${NONCE_BYTES} bytes`);
    const { id: keyId, key } = this.#keys[0] as SessionKey;
    const cipher = createCipheriv(CIPHER, key, nonce).setAAD(Buffer.from(`${keyId}${purpose}`));
    const sealed = [nonce, cipher.update(text, 'utf8'), cipher.final(), cipher.getAuthTag()];
    return `${keyId}.${Buffer.concat(sealed).toString('base64url')}`;
  }

  /** Returns undefined unless one of the keys sealed the text for this purpose. */
  openText(purpose: string, sealed: string): string | undefined {
    const [, keyId, text = ''] = SEALED.exec(sealed) ?? [];
    const known = this.#keys.find(({ id }) => id === keyId);
    const bytes = Buffer.from(text, 'base64url');
    // Several base64url strings decode to the same bytes; only the canonical string is accepted.
    if (known === undefined || bytes.toString('base64url') !== text) return undefined;
    const decipher = createDecipheriv(CIPHER, known.key, bytes.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    });
    decipher.setAAD(Buffer.from(`${known.id}${purpose}`)).setAuthTag(bytes.subarray(-TAG_BYTES));
    const opened = decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES));
    try {
      decipher.final();
    } catch {
      return undefined;
    }
    return opened.toString();
  }
}

/**
 * Parses a key file, which lists the newest key first: `{"keys":[{"id":"3f9a0c2e71d4","key":"base64"}]}`.
 * @throws {Fault} `invalid_argument`.
 */
export function readSessionKeys(text: string): readonly SessionKey[] {
  const { keys } = parseKeyFile(text);
  const isList = Array.isArray(keys) && keys.length > 0 && keys.length <= KEYS_MAX;
  if (!isList) throw invalid(`"keys" must be a list of 1 to ${KEYS_MAX} keys`);
  return keys.map((given: unknown, i) => {
    const { id, key } = (given ?? {}) as { readonly id?: unknown; readonly key?: unknown };
    const bytes = Buffer.from(typeof key === 'string' ? key : '', 'base64');
    if (typeof id !== 'string' || !/^[0-9a-f]{12}$/.test(id) || bytes.length !== SESSION_KEY_BYTES)
      throw invalid(
        `keys[${i}] needs an id of 12 hex digits and a key of ${SESSION_KEY_BYTES} bytes in base64`,
      );
    return { id, key: bytes };
  });
}

/** Returns a key file with the new key first, followed by the newest key of `before`. */
export function formatSessionKeys(
  id: Uint8Array,
  key: Uint8Array,
  before: readonly SessionKey[] = [],
): string {
  const keys = [{ id: Buffer.from(id).toString('hex'), key: Buffer.from(key) }, ...before.slice(0, 1)];
  const written = keys.map((one) => ({ id: one.id, key: one.key.toString('base64') }));
  return `${JSON.stringify({ keys: written }, undefined, 2)}\n`;
}

function parseKeyFile(text: string): { readonly keys?: unknown } {
  return parseJson(text, { source: 'session keys: the text', reason: 'bad_session_keys' }) ?? {};
}

function invalid(detail: string): Fault {
  return new Fault('invalid_argument', `session keys: ${detail}`, { reason: 'bad_session_keys' });
}
