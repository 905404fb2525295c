/** Grafana sends one selector per metric of a dashboard, and each selector costs a pass over the hosts. */
import { METRIC_NAME, type Matcher } from '@ringwatch/promql';

/** A name that is its own regular expression. */
const PLAIN_NAME = /^[\w:]+$/;

/** Replaces the selectors that differ only in their metric name with one selector that lists the names. */
export function mergeSelectors(selectors: readonly (readonly Matcher[])[]): readonly (readonly Matcher[])[] {
  if (selectors.length < 2) return selectors;
  const merged: (readonly Matcher[])[] = [];
  const groups = new Map<string, { readonly others: readonly Matcher[]; readonly names: Set<string> }>();
  for (const matchers of selectors) {
    const named = matchers.find(isPlainName);
    if (named === undefined) {
      merged.push(matchers);
      continue;
    }
    const others = matchers.filter((matcher) => matcher !== named);
    const key = JSON.stringify(others);
    const group = groups.getOrInsertComputed(key, () => ({ others, names: new Set() }));
    group.names.add(named.value);
  }
  for (const { others, names } of groups.values())
    merged.push([...others, { name: METRIC_NAME, type: '=~', value: [...names].join('|') }]);
  return merged;
}

function isPlainName({ name, type, value }: Matcher): boolean {
  return name === METRIC_NAME && (type === '=' || type === '=~') && PLAIN_NAME.test(value);
}
