/** Translates selectors of a host's reported series into selectors of their stored keys. */
import { Fault } from '@ringwatch/kernel';
import { compileMatcher, METRIC_NAME, type Labels, type Matcher } from '@ringwatch/promql';
import type { KeySelectors } from './tombstone.ts';

const EXPORTED = 'exported_';

/**
 * Evaluates the matchers of the host's labels, which a key lacks.
 * @returns `all` if a selector matches every series of the host, and no selector if none can match.
 */
export function toKeySelectors(selectors: KeySelectors, target: Labels): KeySelectors | 'all' {
  const translated: (readonly Matcher[])[] = [];
  for (const matchers of selectors) {
    const ofHost = matchers.filter(({ name }) => name in target);
    if (!ofHost.every((matcher) => compileMatcher(matcher)(target[matcher.name] as string))) continue;
    const ofKey = matchers.filter((matcher) => !ofHost.includes(matcher) && !matchesEveryKey(matcher));
    if (ofKey.length === 0) return 'all';
    translated.push(...expandRenamed(ofKey, target));
  }
  return translated;
}

function matchesEveryKey({ name, type, value }: Matcher): boolean {
  if (type === '=~' && value === '.*') return true;
  return name === METRIC_NAME && ((type === '=~' && value === '.+') || (type === '!=' && value === ''));
}

/** `exported_job` is the key's own label of that name or, without one, its label `job`. */
function expandRenamed(matchers: readonly Matcher[], target: Labels): (readonly Matcher[])[] {
  let alternatives: (readonly Matcher[])[] = [matchers];
  for (const name of new Set(matchers.map((matcher) => matcher.name))) {
    if (!(name.replace(/^(exported_)+/, '') in target)) continue;
    const original = name.slice(EXPORTED.length);
    if (original.startsWith(EXPORTED)) {
      const detail = `cannot match reports by the label ${name}, which was renamed twice; use other labels`;
      throw new Fault('invalid_argument', detail, { reason: 'query_invalid' });
    }
    const rename = (matcher: Matcher): Matcher =>
      matcher.name === name ? { ...matcher, name: original } : matcher;
    alternatives = alternatives.flatMap((all): (readonly Matcher[])[] => [
      [...all, { name, type: '!=', value: '' }],
      [...all.map(rename), { name, type: '=', value: '' }],
    ]);
  }
  return alternatives;
}
