/** Chooses the entries that the embedded Consul deletes when a write would exceed its limits. */
import type { KvEntry } from '../kv/kv-store.ts';

/**
 * The `flags` of an entry that the embedded Consul may delete to make space, such as a history record. A real
 * Consul stores the number and ignores it.
 */
export const EVICTABLE_FLAGS = 0x72_77_65_76_69_63;

/** How far a write would exceed the limits. A value of 0 or less means that it is within the limit. */
export interface Excess {
  readonly entries: number;
  readonly bytes: number;
}

/** Returns the oldest evictable entries that cover `excess`, or undefined if all of them do not. */
export function chooseEvictions(
  all: Iterable<KvEntry>,
  writtenKey: string,
  excess: Excess,
): readonly KvEntry[] | undefined {
  let { entries, bytes } = excess;
  if (entries <= 0 && bytes <= 0) return [];
  const candidates = [...all].filter(
    ({ key, flags, session }) => flags === EVICTABLE_FLAGS && session === undefined && key !== writtenKey,
  );
  candidates.sort((a, b) => a.modifyIndex - b.modifyIndex);
  for (const [at, { key, value }] of candidates.entries()) {
    entries -= 1;
    bytes -= Buffer.byteLength(key) + value.length;
    if (entries <= 0 && bytes <= 0) return candidates.slice(0, at + 1);
  }
  return undefined;
}
