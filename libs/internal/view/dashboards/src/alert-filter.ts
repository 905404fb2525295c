/** The filter of an alert list. */
import { compileMatcher, parseSelector } from '@ringwatch/promql/internal/notation';
import { labelOf, type Labels } from './data/frame.ts';
import type { Panel } from './schema.ts';
import { interpolateQuery, interpolateText, type Scope } from './variables/interpolate.ts';

type AlertTest = (alert: { readonly state: string; readonly labels: Labels }) => boolean;

/** @throws {Error} if the selector is invalid. */
export function compileAlertFilter({ alerts = {} }: Pick<Panel, 'alerts'>, scope: Scope): AlertTest {
  const namePart = interpolateText(alerts.name ?? '', scope).toLowerCase();
  const matchers = interpolateQuery(alerts.selector ?? '', scope).trim();
  // Without a metric name, PromQL rejects a selector that matches everything, such as `{job=~".*"}`.
  const selector = matchers.startsWith('{') ? `ALERTS${matchers}` : `ALERTS{${matchers}}`;
  const tests = parseSelector(selector)
    .filter(({ name }) => name !== '__name__')
    .map((matcher) => ({ name: matcher.name, matches: compileMatcher(matcher) }));
  return ({ state, labels }) => {
    const hasState = alerts.state === undefined || state === alerts.state;
    const hasName = (labels['alertname'] ?? '').toLowerCase().includes(namePart);
    return hasState && hasName && tests.every(({ name, matches }) => matches(labelOf(labels, name) ?? ''));
  };
}
