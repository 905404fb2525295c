/**
 * Host ids as text. The same ids are read over and over, so the last one of each hash is kept: that saves a
 * string for each report, and a `Map` has no hash to compute for it. Ids that collide are decoded each time.
 *
 * Tested by host-id-text.spec.ts.
 */

const SLOT_BITS = 16;
/** Longer ones are not kept: all together have 8 MiB at most. */
const KEPT_BYTES_MAX = 128;
/** The golden ratio of 2^32. */
const HASH_FACTOR = 0x9e3779b1;

const kept = new Array<string>(2 ** SLOT_BITS).fill('');

/** What `bytes.toString('utf8', from, end)` gives. */
export function hostIdText(bytes: Buffer, from: number, end: number): string {
  let hash = 0;
  let bits = 0;
  for (let at = from; at < end; at++) {
    const byte = bytes[at] as number;
    hash = ((hash << 5) - hash + byte) | 0;
    bits |= byte;
  }
  if (bits >= 0x80 || end - from > KEPT_BYTES_MAX) return bytes.toString('utf8', from, end);
  const slot = Math.imul(hash, HASH_FACTOR) >>> (32 - SLOT_BITS);
  const known = kept[slot] as string;
  return isSame(known, bytes, from, end) ? known : (kept[slot] = bytes.toString('latin1', from, end));
}

function isSame(ascii: string, bytes: Buffer, from: number, end: number): boolean {
  if (ascii.length !== end - from) return false;
  for (let i = 0; i < ascii.length; i++) if (ascii.charCodeAt(i) !== bytes[from + i]) return false;
  return true;
}
