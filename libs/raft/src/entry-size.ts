import type { Entry } from './message.ts';

/** Bytes accounted per entry in addition to its data: term, index, type and length. */
export const ENTRY_OVERHEAD_BYTES = 24;

/** Returns the size of `entries` in a log or a message, including overhead. */
export function encodedBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const { data } of entries) bytes += data.length + ENTRY_OVERHEAD_BYTES;
  return bytes;
}

/** Returns the size of the entries' data alone. A new leader's empty entry counts as 0. */
export function payloadBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const { data } of entries) bytes += data.length;
  return bytes;
}

/** Returns the longest prefix of `entries` within `bytesMax`, but at least one entry, to ensure progress. */
export function withinBytes(entries: readonly Entry[], bytesMax: number): readonly Entry[] {
  if (bytesMax === Infinity) return entries;
  let bytes = 0;
  for (let i = 0; i < entries.length; i++) {
    bytes += (entries[i] as Entry).data.length + ENTRY_OVERHEAD_BYTES;
    if (i > 0 && bytes > bytesMax) return entries.slice(0, i);
  }
  return entries;
}
