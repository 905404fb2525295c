/**
 * Decodes the ids and labels of hosts through a direct-mapped cache. The same texts recur constantly, so the
 * cache saves their allocation, and `Map` lookups reuse a string's hash. Texts that collide are decoded each
 * time.
 *
 * Tested by host-id-text.spec.ts.
 */

const SLOT_BITS = 16;
/** Longer ids are not cached, which limits the cache to 8 MiB. */
const CACHED_BYTES_MAX = 128;
/** 2^32 divided by the golden ratio (Fibonacci hashing). */
const HASH_FACTOR = 0x9e3779b1;

const cache = new Array<string>(2 ** SLOT_BITS).fill('');

/** Equivalent to `bytes.toString('utf8', from, end)`. */
export function hostIdText(bytes: Buffer, from: number, end: number): string {
  let hash = 0;
  let bits = 0;
  for (let at = from; at < end; at++) {
    const byte = bytes[at] as number;
    hash = ((hash << 5) - hash + byte) | 0;
    bits |= byte;
  }
  if (bits >= 0x80 || end - from > CACHED_BYTES_MAX) return bytes.toString('utf8', from, end);
  const slot = Math.imul(hash, HASH_FACTOR) >>> (32 - SLOT_BITS);
  const known = cache[slot] as string;
  return isSame(known, bytes, from, end) ? known : (cache[slot] = bytes.toString('latin1', from, end));
}

function isSame(ascii: string, bytes: Buffer, from: number, end: number): boolean {
  if (ascii.length !== end - from) return false;
  for (let i = 0; i < ascii.length; i++) if (ascii.charCodeAt(i) !== bytes[from + i]) return false;
  return true;
}
