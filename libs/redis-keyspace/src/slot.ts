/**
 * Computes a key's Redis Cluster hash slot (Redis Cluster specification, "Hash tags" and appendix A:
 * CRC16/XMODEM, polynomial 0x1021). Only the first pair of braces is a hash tag, and only if it is not empty.
 */

/** Number of hash slots in Redis Cluster. */
export const SLOT_COUNT = 16_384;

const TABLE = Uint16Array.from({ length: 256 }, (_, byte) => {
  let crc = byte << 8;
  for (let bit = 0; bit < 8; bit++) crc = (crc & 0x8000) === 0 ? crc << 1 : (crc << 1) ^ 0x1021;
  return crc & 0xffff;
});

const utf8 = new TextEncoder();

/** Splits the slots into `count` equal ranges and returns the smallest numeric hash tag in each range. */
export function evenTags(count: number): readonly number[] {
  const tags = new Map<number, number>();
  for (let tag = 0; tags.size < count; tag++) {
    const part = Math.floor((slotOf(String(tag)) * count) / SLOT_COUNT);
    if (!tags.has(part)) tags.set(part, tag);
  }
  return Array.from({ length: count }, (_, part) => tags.get(part) as number);
}

/** The slot of `key`, in [0, {@link SLOT_COUNT}). */
export function slotOf(key: string): number {
  let crc = 0;
  for (const byte of utf8.encode(hashedPart(key))) {
    crc = ((crc << 8) & 0xffff) ^ (TABLE[(crc >> 8) ^ byte] as number);
  }
  return crc % SLOT_COUNT;
}

function hashedPart(key: string): string {
  const open = key.indexOf('{');
  if (open < 0) return key;
  const close = key.indexOf('}', open + 1);
  return close > open + 1 ? key.slice(open + 1, close) : key;
}
