/** Writes host lists and rate windows as PromQL, and names the series of a result. */
import { literalPattern, reportMatcher, type HostFilter } from '@ringwatch/host-measures';
import { shownName } from '../shell/shown-name.ts';
import type { Labels } from './prometheus-api.ts';

/** The labels that come first in the name of a series, without their own names. */
const BARE_LABELS = ['__name__', 'instance'];
/** The brokers' limit for a regular expression is 16,384 characters. */
const PATTERN_CHARACTERS_MAX = 8_000;
const RATE_WINDOW_MIN_SECONDS = 60;

/** Returns matchers that together select exactly these hosts. Long lists need several. */
export function instanceMatchers(hostIds: readonly string[]): string[] {
  return hostFilters(hostIds).map((filter) => reportMatcher(filter));
}

/** Like {@link instanceMatchers}, for a measure. */
export function hostFilters(hostIds: readonly string[]): HostFilter[] {
  const patterns: string[] = [];
  for (const hostId of hostIds) {
    const escaped = literalPattern(hostId);
    const last = patterns.at(-1);
    if (last === undefined || last.length + escaped.length >= PATTERN_CHARACTERS_MAX) patterns.push(escaped);
    else patterns[patterns.length - 1] = `${last}|${escaped}`;
  }
  return patterns.map((pattern) => ({ operator: '=~', pattern }));
}

/** Returns a window for `rate` that covers a step and four reporting intervals, such as `60s`. */
export function rateWindow(stepSeconds: number, intervalSeconds = 0): string {
  const seconds = Math.max(RATE_WINDOW_MIN_SECONDS, stepSeconds + intervalSeconds, 4 * intervalSeconds);
  return `${Math.ceil(seconds)}s`;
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
