import type { Block, BlockSchema } from '@ringwatch/metrics';

const PRIME_1 = 0x9e3779b1;
const PRIME_2 = 0x85ebca77;
const HIGH = 2 ** 21;

/** A record's fingerprint begins behind its length and the place of its schema. */
const FINGERPRINT_FROM = 8;

/** The fingerprint of the record at `at`, whose schema has the {@link seedOf} `seed`. */
export function recordFingerprint(
  block: Block,
  at: number,
  seed = seedOf((block.schemas[block.schemaAt(at)] as BlockSchema).hash.toString('hex')),
): number {
  return fingerprintOf(block.view, at + FINGERPRINT_FROM, block.next(at), seed);
}

/** What {@link fingerprintOf} starts from for reports of one schema: its hash, hex. */
export function seedOf(schemaHash: string): number {
  return Number.parseInt(schemaHash.slice(0, 8), 16) | 0;
}

/**
 * 53 bits over the 32-bit words of `view` from `start` to `end`, two at a time, from `seed` on: two
 * multiplicative hashes side by side (the rounds of xxh32), which are mixed at the end. Equal content has
 * equal fingerprints; different content does by accident once in 2⁵³.
 */
export function fingerprintOf(view: DataView, start: number, end: number, seed: number): number {
  let one = seed | 0;
  let two = (seed ^ PRIME_2) | 0;
  for (let at = start; at < end; at += 8) {
    one = Math.imul(one + Math.imul(view.getInt32(at, true), PRIME_2), PRIME_1);
    two = Math.imul(two + Math.imul(view.getInt32(at + 4, true), PRIME_2), PRIME_1);
    // Each takes the other in: whole numbers differ in the second word of each pair only.
    one = (((one << 13) | (one >>> 19)) + two) | 0;
    two = (((two << 13) | (two >>> 19)) + one) | 0;
  }
  // Both halves depend on both: of the second one 11 bits are cut off.
  one ^= mixed(two);
  two ^= mixed(one);
  return (mixed(one) >>> 0) * HIGH + (mixed(two) >>> 11);
}

function mixed(hash: number): number {
  const half = Math.imul(hash ^ (hash >>> 15), PRIME_2);
  return half ^ (half >>> 13);
}
