/** Writes host lists as PromQL, and names the series of a result. */
import { hostFilters } from '@ringwatch/dashboards';
import { reportMatcher } from '@ringwatch/host-measures';
import { shownName } from '../shell/shown-name.ts';
import type { Labels } from './prometheus-api.ts';

/** The labels that come first in the name of a series, without their own names. */
const BARE_LABELS = ['__name__', 'instance'];

/** Returns matchers that together select exactly these hosts. Long lists need several. */
export function instanceMatchers(hostIds: readonly string[]): string[] {
  return hostFilters(hostIds).map((filter) => reportMatcher(filter));
}

/** Names each series by the labels that distinguish it from the others. Without labels it is empty. */
export function seriesNames(all: readonly Labels[]): string[] {
  const names = [...new Set([...BARE_LABELS, ...all.flatMap((labels) => Object.keys(labels))])];
  const telling = all.length > 1 ? distinguishing(all, names) : names.filter((name) => name !== 'job');
  return all.map((labels) => {
    const own = telling.filter((name) => Object.hasOwn(labels, name));
    const parts = own.map((name) =>
      BARE_LABELS.includes(name) || telling.length === 1 ? labels[name] : `${name}="${labels[name]}"`,
    );
    return shownName(parts.join(' '));
  });
}

/** Keeps each name that separates series which the previous names do not separate. */
function distinguishing(all: readonly Labels[], names: readonly string[]): string[] {
  const groupsBy = (some: readonly string[]): number =>
    new Set(all.map((labels) => JSON.stringify(some.map((name) => labels[name])))).size;
  const kept: string[] = [];
  for (const name of names) if (groupsBy([...kept, name]) > groupsBy(kept)) kept.push(name);
  return kept;
}
