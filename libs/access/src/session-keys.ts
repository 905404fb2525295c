/**
 * Sessions of browsers, sealed so that only our gateways can read and make them: AES-256-GCM (NIST SP
 * 800-38D) with a key that all gateways share.
 *
 * 1. The first key seals, all of them open. A new one is put first and the newest of before stays: of two
 *    changes the second ends the sessions that began before the first.
 * 2. What was not sealed by one of the keys opens nothing.
 *
 * Tested by session-keys.spec.ts.
 */
import { createCipheriv, createDecipheriv } from 'node:crypto';
import { assert, Fault } from '@ringwatch/kernel';
import { parseJson } from '@ringwatch/kernel/internal/text';

export interface Session {
  /** Of this session alone. */
  readonly id: string;
  /** The token that it began with, and the generation of that. */
  readonly tokenId: string;
  readonly generation: number;
  /** Unix milliseconds. */
  readonly expiresAtMs: number;
}

interface SessionKey {
  readonly id: string;
  readonly key: Buffer;
}

export const SESSION_KEY_BYTES = 32;
/** Random bytes that sealing takes: never the same twice. */
export const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const CIPHER = 'aes-256-gcm';
const SEALED = /^([0-9a-f]{12})\.([\w-]{40,400})$/;
const KEYS_MAX = 8;

export class SessionKeys {
  readonly #keys: readonly SessionKey[];

  /** @param keys the newest first. */
  constructor(keys: readonly SessionKey[]) {
    assert(keys.length > 0, 'there is a key');
    this.#keys = keys;
  }

  /** As {@link sessionKeysText} writes them. @throws {Fault} `invalid_argument`. */
  static parse(text: string): SessionKeys {
    return new SessionKeys(readSessionKeys(text));
  }

  seal({ id, tokenId, generation, expiresAtMs }: Session, nonce: Uint8Array): string {
    assert(nonce.length === NONCE_BYTES, `a nonce has ${NONCE_BYTES} bytes`);
    const { id: keyId, key } = this.#keys[0] as SessionKey;
    const cipher = createCipheriv(CIPHER, key, nonce).setAAD(Buffer.from(keyId));
    const text = JSON.stringify([id, tokenId, generation, expiresAtMs]);
    const sealed = [nonce, cipher.update(text, 'utf8'), cipher.final(), cipher.getAuthTag()];
    return `${keyId}.${Buffer.concat(sealed).toString('base64url')}`;
  }

  /** Undefined for what none of the keys has sealed. */
  open(sealed: string): Session | undefined {
    const [, keyId, text = ''] = SEALED.exec(sealed) ?? [];
    const known = this.#keys.find(({ id }) => id === keyId);
    const bytes = Buffer.from(text, 'base64url');
    // Several texts can stand for the same bytes.
    if (known === undefined || bytes.toString('base64url') !== text) return undefined;
    const decipher = createDecipheriv(CIPHER, known.key, bytes.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    });
    decipher.setAAD(Buffer.from(known.id)).setAuthTag(bytes.subarray(-TAG_BYTES));
    const opened = decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES));
    try {
      decipher.final();
    } catch {
      return undefined;
    }
    const [id, tokenId, generation, expiresAtMs] = JSON.parse(opened.toString()) as [
      string,
      string,
      number,
      number,
    ];
    return { id, tokenId, generation, expiresAtMs };
  }
}

/**
 * `{"keys":[{"id":"3f9a0c2e71d4","key":"base64"}]}`, the newest first.
 * @throws {Fault} `invalid_argument`.
 */
export function readSessionKeys(text: string): readonly SessionKey[] {
  const { keys } = parsed(text);
  const isList = Array.isArray(keys) && keys.length > 0 && keys.length <= KEYS_MAX;
  if (!isList) throw unclear(`"keys" is a list of 1 to ${KEYS_MAX}`);
  return keys.map((given: unknown, i) => {
    const { id, key } = (given ?? {}) as { readonly id?: unknown; readonly key?: unknown };
    const bytes = Buffer.from(typeof key === 'string' ? key : '', 'base64');
    if (typeof id !== 'string' || !/^[0-9a-f]{12}$/.test(id) || bytes.length !== SESSION_KEY_BYTES)
      throw unclear(`keys[${i}] has an id of twelve hex digits, and ${SESSION_KEY_BYTES} bytes in base64`);
    return { id, key: bytes };
  });
}

/** With a new key before those that are there, of which the newest stays. */
export function sessionKeysText(id: Uint8Array, key: Uint8Array, before: readonly SessionKey[] = []): string {
  const keys = [{ id: Buffer.from(id).toString('hex'), key: Buffer.from(key) }, ...before.slice(0, 1)];
  const written = keys.map((one) => ({ id: one.id, key: one.key.toString('base64') }));
  return `${JSON.stringify({ keys: written }, undefined, 2)}\n`;
}

function parsed(text: string): { readonly keys?: unknown } {
  return parseJson(text, { source: 'session keys: the text', reason: 'bad_session_keys' }) ?? {};
}

function unclear(detail: string): Fault {
  return new Fault('invalid_argument', `session keys: ${detail}`, { reason: 'bad_session_keys' });
}
