/** Reads and removes single labels of a series key. */
import { formatSeriesKey, parseSeriesKey } from '@ringwatch/metrics';
import type { LabelLookup } from './series-host.ts';

/** An escape, or a quoted text that ends with an equals sign. */
const NEEDS_PARSER = /\\|="[,}=]/;

/** Hot path. `key` must be canonical. It is parsed only if a search for `name="` could be misled. */
export function labelLookupOf(key: string): LabelLookup {
  if (NEEDS_PARSER.test(key)) {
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

/** Hot path. `key` must be canonical, and have the label `name` and another label. */
export function withoutLabel(key: string, name: string): string {
  if (NEEDS_PARSER.test(key)) {
    const parsed = parseSeriesKey(key);
    return formatSeriesKey(parsed.name, Object.fromEntries(parsed.labels.filter(([own]) => own !== name)));
  }
  const at = Math.max(key.indexOf(`{${name}="`), key.indexOf(`,${name}="`));
  const end = key.indexOf('"', at + name.length + 3) + 1;
  return key[at] === '{' ? key.slice(0, at + 1) + key.slice(end + 1) : key.slice(0, at) + key.slice(end);
}
