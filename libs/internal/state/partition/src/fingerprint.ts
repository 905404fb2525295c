import type { Block, BlockSchema } from '@ringwatch/metrics';

const PRIME_1 = 0x9e3779b1;
const PRIME_2 = 0x85ebca77;
const HIGH = 2 ** 21;

/** The fingerprint skips the record's length and schema index. */
const FINGERPRINT_FROM = 8;

/** Returns the fingerprint of the record at offset `at`. `seed` is the {@link seedOf} its schema. */
export function recordFingerprint(
  block: Block,
  at: number,
  seed = seedOf((block.schemas[block.schemaAt(at)] as BlockSchema).hex),
): number {
  return fingerprintOf(block.view, at + FINGERPRINT_FROM, block.next(at), seed);
}

/** Derives the seed for {@link fingerprintOf} from a schema's hex hash. */
export function seedOf(schemaHash: string): number {
  return Number.parseInt(schemaHash.slice(0, 8), 16) | 0;
}

/**
 * Computes a 53-bit hash of the bytes of `view` from `start` to `end`. Two multiplicative hashes (xxh32
 * rounds) each consume alternate 32-bit words and are mixed at the end. Different content collides with a
 * probability of 2⁻⁵³.
 */
export function fingerprintOf(view: DataView, start: number, end: number, seed: number): number {
  let one = seed | 0;
  let two = (seed ^ PRIME_2) | 0;
  for (let at = start; at < end; at += 8) {
    one = Math.imul(one + Math.imul(view.getInt32(at, true), PRIME_2), PRIME_1);
    two = Math.imul(two + Math.imul(view.getInt32(at + 4, true), PRIME_2), PRIME_1);
    // Mix the two lanes in every round: integer values differ only in the second word of each pair.
    one = (((one << 13) | (one >>> 19)) + two) | 0;
    two = (((two << 13) | (two >>> 19)) + one) | 0;
  }
  // Make each half depend on both, because 11 bits of the second half are discarded.
  one ^= mixed(two);
  two ^= mixed(one);
  return (mixed(one) >>> 0) * HIGH + (mixed(two) >>> 11);
}

function mixed(hash: number): number {
  const half = Math.imul(hash ^ (hash >>> 15), PRIME_2);
  return half ^ (half >>> 13);
}
