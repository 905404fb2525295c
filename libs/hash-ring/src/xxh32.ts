/**
 * xxHash32 with seed 0 (Y. Collet, xxhash_spec.md) over the UTF-8 encoding of a string, in plain JavaScript.
 * It uses no BigInt or native call, and allocates nothing for ASCII input such as host ids.
 *
 * The hash determines data placement, so its values are part of the stored format. Golden vectors in
 * `testdata/` pin them, and tests compare them with xxhash-wasm. This is a hot path and mutates locals.
 */
import { Fault } from '@ringwatch/kernel';

const PRIME_1 = 0x9e3779b1;
const PRIME_2 = 0x85ebca77;
const PRIME_3 = 0xc2b2ae3d;
const PRIME_4 = 0x27d4eb2f;
const PRIME_5 = 0x165667b1;

const STRIPE_BYTES = 16;
const ASCII_MAX = 0x7f;

const encoder = new TextEncoder();

/**
 * Bitwise OR of the character codes read by the current call. A value above ASCII_MAX invalidates the fast
 * path's result, and the UTF-8 bytes are hashed instead.
 */
let seen = 0;

/**
 * Returns xxh32 of `text` in UTF-8 as an unsigned 32-bit integer. A lone surrogate counts as U+FFFD.
 * @throws {Fault} `invalid_argument`, reason `bad_key`, if `text` is not a string.
 */
export function xxh32(text: string): number {
  if (typeof text !== 'string') throw badKey('a string', text);
  const length = text.length;
  let at = 0;
  seen = 0;
  let hash = PRIME_5 | 0;
  if (length >= STRIPE_BYTES) {
    let lane1 = (PRIME_1 + PRIME_2) | 0;
    let lane2 = PRIME_2 | 0;
    let lane3 = 0;
    let lane4 = -PRIME_1 | 0;
    for (const end = length - STRIPE_BYTES; at <= end; at += STRIPE_BYTES) {
      lane1 = round(lane1, wordOf(text, at));
      lane2 = round(lane2, wordOf(text, at + 4));
      lane3 = round(lane3, wordOf(text, at + 8));
      lane4 = round(lane4, wordOf(text, at + 12));
    }
    hash = merge(lane1, lane2, lane3, lane4);
  }
  hash = (hash + length) | 0;
  for (; at + 4 <= length; at += 4) hash = mixWord(hash, wordOf(text, at));
  for (; at < length; at++) {
    const code = text.charCodeAt(at);
    seen |= code;
    hash = mixByte(hash, code);
  }
  return seen > ASCII_MAX ? xxh32Bytes(encoder.encode(text)) : avalanche(hash);
}

/**
 * Returns xxh32 of `bytes` with seed 0.
 * @throws {Fault} `invalid_argument`, reason `bad_key`, if `bytes` is not a Uint8Array.
 */
export function xxh32Bytes(bytes: Uint8Array): number {
  if (!(bytes instanceof Uint8Array)) throw badKey('a Uint8Array', bytes);
  const length = bytes.length;
  let at = 0;
  let hash = PRIME_5 | 0;
  if (length >= STRIPE_BYTES) {
    let lane1 = (PRIME_1 + PRIME_2) | 0;
    let lane2 = PRIME_2 | 0;
    let lane3 = 0;
    let lane4 = -PRIME_1 | 0;
    for (const end = length - STRIPE_BYTES; at <= end; at += STRIPE_BYTES) {
      lane1 = round(lane1, wordOfBytes(bytes, at));
      lane2 = round(lane2, wordOfBytes(bytes, at + 4));
      lane3 = round(lane3, wordOfBytes(bytes, at + 8));
      lane4 = round(lane4, wordOfBytes(bytes, at + 12));
    }
    hash = merge(lane1, lane2, lane3, lane4);
  }
  hash = (hash + length) | 0;
  for (; at + 4 <= length; at += 4) hash = mixWord(hash, wordOfBytes(bytes, at));
  for (; at < length; at++) hash = mixByte(hash, bytes[at] as number);
  return avalanche(hash);
}

/** Reads four bytes as a little-endian word. A DataView would cost an allocation per key. */
function wordOfBytes(bytes: Uint8Array, at: number): number {
  const high = ((bytes[at + 3] as number) << 24) | ((bytes[at + 2] as number) << 16);
  return high | ((bytes[at + 1] as number) << 8) | (bytes[at] as number);
}

function badKey(expected: string, given: unknown): Fault {
  const kind = given === null ? 'null' : typeof given;
  return new Fault('invalid_argument', `hash key must be ${expected}, got ${kind}`, { reason: 'bad_key' });
}

/** Reads four ASCII characters as a little-endian word. */
function wordOf(text: string, at: number): number {
  const code1 = text.charCodeAt(at);
  const code2 = text.charCodeAt(at + 1);
  const code3 = text.charCodeAt(at + 2);
  const code4 = text.charCodeAt(at + 3);
  seen |= code1 | code2 | code3 | code4;
  return code1 | (code2 << 8) | (code3 << 16) | (code4 << 24);
}

function rotate(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits));
}

function round(lane: number, word: number): number {
  return Math.imul(rotate((lane + Math.imul(word, PRIME_2)) | 0, 13), PRIME_1);
}

function merge(lane1: number, lane2: number, lane3: number, lane4: number): number {
  return (rotate(lane1, 1) + rotate(lane2, 7) + rotate(lane3, 12) + rotate(lane4, 18)) | 0;
}

function mixWord(hash: number, word: number): number {
  return Math.imul(rotate((hash + Math.imul(word, PRIME_3)) | 0, 17), PRIME_4);
}

function mixByte(hash: number, byte: number): number {
  return Math.imul(rotate((hash + Math.imul(byte, PRIME_5)) | 0, 11), PRIME_1);
}

function avalanche(hash: number): number {
  hash = Math.imul(hash ^ (hash >>> 15), PRIME_2);
  hash = Math.imul(hash ^ (hash >>> 13), PRIME_3);
  return (hash ^ (hash >>> 16)) >>> 0;
}
