/** Reads single labels of a series key. */
import { parseSeriesKey } from '@ringwatch/metrics';
import type { LabelLookup } from './series-host.ts';

/** Hot path. `key` must be canonical. It is parsed only if a search for `name="` could be misled. */
export function labelLookupOf(key: string): LabelLookup {
  // An escape, or a quoted text that ends with an equals sign.
  if (/\\|="[,}=]/.test(key)) {
    const labels = new Map(parseSeriesKey(key).labels);
    return (name) => labels.get(name);
  }
  return (name) => {
    const at = Math.max(key.indexOf(`{${name}="`), key.indexOf(`,${name}="`));
    if (at < 0) return undefined;
    const start = at + name.length + 3;
    return key.slice(start, key.indexOf('"', start));
  };
}
