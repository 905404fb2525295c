/**
 * Encodes a list of series keys. Each key omits the bytes that it shares with the start and the end of the
 * previous key, which are usually its metric name and its target labels.
 *
 *     key   varint bytes of the prefix | varint bytes of the suffix | varint bytes of the rest | the rest
 */
import { Fault } from '@ringwatch/kernel';
import { ByteReader, type ByteWriter } from '@ringwatch/metrics';
import { viewOf } from './sample-block.ts';

/** The format's limit on one key, in bytes of UTF-8. The configurable limit is lower. */
export const KEY_BYTES_MAX = 65_535;
const LENGTHS_BYTES_MAX = 9;

/** The current and the previous key. Both functions are synchronous, so they can share these buffers. */
const scratch = [Buffer.allocUnsafeSlow(KEY_BYTES_MAX), Buffer.allocUnsafeSlow(KEY_BYTES_MAX)] as const;

/** Appends `keys`, none of which may exceed {@link KEY_BYTES_MAX}. */
export function writeKeys(out: ByteWriter, keys: Iterable<string>): void {
  let [current, previous] = scratch;
  let previousBytes = 0;
  for (const key of keys) {
    const bytes = current.write(key);
    const shared = Math.min(bytes, previousBytes);
    let [prefix, suffix] = [0, 0];
    while (prefix < shared && current[prefix] === previous[prefix]) prefix++;
    while (prefix + suffix < shared && current[bytes - 1 - suffix] === previous[previousBytes - 1 - suffix])
      suffix++;
    out.reserve(LENGTHS_BYTES_MAX + bytes);
    out.varint(prefix);
    out.varint(suffix);
    out.varint(bytes - prefix - suffix);
    for (let at = prefix; at < bytes - suffix; at++) out.u8(current[at] as number);
    [current, previous, previousBytes] = [previous, current, bytes];
  }
}

/** Returns the keys that fill `bytes`. @throws {Fault} `data_loss` if the list is corrupt. */
export function readKeys(bytes: Buffer): string[] {
  const keys: string[] = [];
  const reader = new ByteReader(viewOf(bytes), 0);
  const [key] = scratch;
  let keyBytes = 0;
  try {
    while (reader.at < bytes.length) {
      const [prefix, suffix, rest] = [reader.varint(), reader.varint(), reader.varint()];
      if (prefix + suffix > keyBytes || prefix + rest + suffix > KEY_BYTES_MAX)
        throw new RangeError('a key has invalid lengths');
      key.copyWithin(prefix + rest, keyBytes - suffix, keyBytes);
      for (let at = prefix; at < prefix + rest; at++) key[at] = reader.u8();
      keyBytes = prefix + rest + suffix;
      keys.push(key.toString('utf8', 0, keyBytes));
    }
  } catch (cause) {
    throw new Fault('data_loss', `a list of series keys is corrupt after ${keys.length} keys`, { cause });
  }
  return keys;
}
