/** Shortens a label value that cannot be a host id. The result is stored, so this rule must never change. */

/** The ceiling of `limits.hostIdBytesMax`. */
const HOST_ID_BYTES_MAX = 1_024;
const PREFIX_LENGTH = 256;
const SUFFIX = /^…[\da-f]{8}$/;
const FNV_OFFSET = 0x811c_9dc5;
const FNV_PRIME = 0x0100_0193;

/**
 * Returns `value` if it fits, and otherwise its start and its FNV-1a hash. Values that collide share a host,
 * but their series stay distinct, because a key has the whole label.
 */
export function shortenHost(value: string): string {
  if (value.length * 3 <= HOST_ID_BYTES_MAX) return value;
  const bytes = new TextEncoder().encode(value);
  if (bytes.length <= HOST_ID_BYTES_MAX) return value;
  let hash = FNV_OFFSET;
  for (const byte of bytes) hash = Math.imul(hash ^ byte, FNV_PRIME) >>> 0;
  return `${value.slice(0, PREFIX_LENGTH).toWellFormed()}…${hash.toString(16).padStart(8, '0')}`;
}

export function isShortenedHost(hostId: string): boolean {
  return hostId.length > PREFIX_LENGTH && SUFFIX.test(hostId.slice(PREFIX_LENGTH));
}
