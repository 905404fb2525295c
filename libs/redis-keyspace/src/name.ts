/**
 * Encodes names (hosts, families, document keys, schema hashes) for use in Redis keys. A name may be any
 * text, but colons separate the parts of a key and braces select its slot, so reserved characters are
 * percent-encoded as UTF-8.
 *
 * 1. The encoding is injective, and `decodeName(encodeName(name)) === name`.
 * 2. An encoded name has no colon, brace, space or control character, so keys stay readable in redis-cli.
 * 3. The reserved set is listed explicitly, because Unicode classes differ between engine versions and
 *    processes on different Node versions must build the same key.
 *
 * Tested by keyspace.spec.ts.
 */
import { Fault } from '@ringwatch/kernel';

// oxlint-disable-next-line no-control-regex -- control characters must be escaped in keys
const RESERVED = /[\u0000-\u0020%:{}\u007f-\u00a0\u2028\u2029]/g;
/** The common case: visible ASCII without reserved characters. */
const PLAIN = /^[!-$&-9;-z|~]+$/;
const LONE_SURROGATE = /\p{Surrogate}/u;
const ESCAPES = /(?:%[0-9A-F]{2})+/g;

/**
 * Encodes `name` for use in a key.
 * @throws {Fault} `invalid_argument` if it is empty (Redis ignores an empty hash tag) or malformed Unicode.
 */
export function encodeName(name: string): string {
  if (PLAIN.test(name)) return name; // Fast path for flushes.
  if (name === '')
    throw new Fault('invalid_argument', 'a name in a key must not be empty', { reason: 'name_empty' });
  if (LONE_SURROGATE.test(name)) {
    throw new Fault('invalid_argument', 'a name in a key must be well-formed Unicode', {
      reason: 'name_not_unicode',
    });
  }
  return name.replace(RESERVED, (char) => {
    const code = char.charCodeAt(0);
    return code < 0x80 ? `%${code.toString(16).toUpperCase().padStart(2, '0')}` : encodeURIComponent(char);
  });
}

/** The name that encodes to `encoded`, or undefined when no name does. */
export function decodeName(encoded: string): string | undefined {
  try {
    const name = encoded.replace(ESCAPES, decodeURIComponent);
    return encodeName(name) === encoded ? name : undefined;
  } catch {
    return undefined;
  }
}
