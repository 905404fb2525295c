/** Formats each series key once. A machine reports the same series every second. */
import { formatSeriesKey, type Labels } from '@ringwatch/metrics';

/** At this size, the keys are formatted again, which drops the keys of former devices and processes. */
const KEYS_MAX = 10_000;

const keys = new Map<string, string>();

export function seriesKeyOf(name: string, labels: Labels): string {
  const id = name + JSON.stringify(labels);
  const known = keys.get(id);
  if (known !== undefined) return known;
  if (keys.size >= KEYS_MAX) keys.clear();
  const key = formatSeriesKey(name, labels);
  keys.set(id, key);
  return key;
}
