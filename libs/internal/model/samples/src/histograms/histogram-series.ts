import { LAYOUT_PART, parsePartKey } from './parts.ts';

/**
 * Counts the series that store histograms among a changing set of series. An anchor has the key of a float,
 * so its layout counts for it.
 */
export class HistogramSeries {
  count = 0;
  /** The total length of their keys, in UTF-16 code units. */
  keyLength = 0;

  /** Counts a series that joins the set (1) or leaves it (-1). A float changes nothing. */
  update(key: string, sign: 1 | -1): void {
    const parsed = parsePartKey(key);
    if (parsed === undefined) return;
    const isLayout = parsed.part === LAYOUT_PART;
    this.count += sign * (isLayout ? 2 : 1);
    this.keyLength += sign * (key.length + (isLayout ? parsed.anchor.length : 0));
  }

  /** As {@link update}, for all series of another set. */
  updateAll({ count, keyLength }: HistogramSeries, sign: 1 | -1): void {
    this.count += sign * count;
    this.keyLength += sign * keyLength;
  }
}

/** Returns the keys that {@link HistogramSeries} does not count. */
export function selectFloatKeys(keys: readonly string[]): string[] {
  const hidden = new Set<string>();
  for (const key of keys) {
    const parsed = parsePartKey(key);
    if (parsed !== undefined) hidden.add(key);
    if (parsed?.part === LAYOUT_PART) hidden.add(parsed.anchor);
  }
  return keys.filter((key) => !hidden.has(key));
}
