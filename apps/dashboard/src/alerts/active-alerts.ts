/** Orders, filters and indexes the alerts of a rule listing. */
import { namesMachine, ownerOfSeries } from '@ringwatch/samples';
import type { Labels } from '../chart/prometheus-api.ts';
import type { Alert, AlertRule, RuleGroup } from './rules-api.ts';

/** The colour of an alert. Any severity other than `critical`, `info` and `none` is shown as a warning. */
export type AlertLevel = (typeof LEVELS)[number];

export interface ActiveAlert extends Alert {
  readonly rule: AlertRule;
  readonly level: AlertLevel;
  readonly activeAtMs: number;
  /** Undefined if the alert is not about a host. */
  readonly hostId: string | undefined;
}

const LEVELS = ['critical', 'warning', 'info'] as const;
const CHECK_RULES = new Set<string | undefined>(['CheckFailing', 'CheckCertificateExpiring']);

/** Returns firing before pending alerts, each by severity, and then the newest first. */
export function activeAlerts(groups: readonly RuleGroup[]): ActiveAlert[] {
  const alerts = groups.flatMap(({ rules }) =>
    rules.flatMap((rule) =>
      rule.type === 'recording' ? [] : (rule.alerts ?? []).map((alert) => activeAlertOf(alert, rule)),
    ),
  );
  const rank = ({ state, level }: ActiveAlert): number =>
    (state === 'firing' ? 0 : LEVELS.length) + LEVELS.indexOf(level);
  return alerts.sort((a, b) => rank(a) - rank(b) || b.activeAtMs - a.activeAtMs);
}

function activeAlertOf(alert: Alert, rule: AlertRule): ActiveAlert {
  const { labels, activeAt } = alert;
  return { ...alert, rule, level: levelOf(labels), activeAtMs: Date.parse(activeAt), hostId: hostOf(labels) };
}

export function levelOf({ severity }: Labels): AlertLevel {
  const name = severity?.toLowerCase();
  return LEVELS.find((each) => each === name) ?? (name === 'none' ? 'info' : 'warning');
}

/** Returns the checked URL or address, for the alert of a built-in rule about checks. */
export function checkOf(labels: Labels): string | undefined {
  return CHECK_RULES.has(labels['alertname']) ? labels['instance'] : undefined;
}

/** Returns undefined for labels that name no machine, and for an alert whose host only runs a check. */
export function hostOf(labels: Labels): string | undefined {
  if (checkOf(labels) !== undefined) return undefined;
  const label = (name: string): string | undefined => labels[name];
  return namesMachine(label) ? ownerOfSeries(label) : undefined;
}

/** Returns why no receiver gets the alert. It is undefined while Alertmanager still gets it. */
export function withholdingOf(alert: Alert): 'silenced' | 'inhibited' | undefined {
  if (alert.state === 'resolved' || alert.isForwarded === true) return undefined;
  if (alert.isSilenced === true) return 'silenced';
  return alert.inhibitedBy === undefined ? undefined : 'inhibited';
}

/** An inhibited alert still describes a problem. Heartbeats have the severity `none`. */
export function needsAttention(alert: Alert): boolean {
  return (
    alert.state === 'firing' && withholdingOf(alert) !== 'silenced' && alert.labels['severity'] !== 'none'
  );
}

/** Groups the alerts that need attention by host, in their given order. */
export function firingByHost(alerts: readonly ActiveAlert[]): ReadonlyMap<string, readonly ActiveAlert[]> {
  const byHost = new Map<string, ActiveAlert[]>();
  for (const alert of alerts) {
    if (!needsAttention(alert) || alert.hostId === undefined) continue;
    const known = byHost.get(alert.hostId);
    if (known === undefined) byHost.set(alert.hostId, [alert]);
    else known.push(alert);
  }
  return byHost;
}

/** Formats labels as `name=value`. */
export function labelPairs(labels: Labels): string[] {
  return Object.entries(labels).map(([name, value]) => `${name}=${value}`);
}

/** Formats labels as the matchers that select exactly them. */
export function toMatchers(labels: Labels): string[] {
  const quoteName = (name: string): string => (/^[a-z_]\w*$/i.test(name) ? name : JSON.stringify(name));
  return Object.entries(labels)
    .map(([name, value]) => `${quoteName(name)}=${JSON.stringify(value)}`)
    .sort();
}

/** Returns true if each word of `find` occurs in one of the texts, in any case. */
export function hasWords(find: string, texts: readonly string[]): boolean {
  const text = texts.join('\n').toLowerCase();
  const words = find.toLowerCase().split(/\s+/);
  return words.every((word) => text.includes(word));
}

export function alertMatches({ state, labels, annotations }: Alert, find: string): boolean {
  return find === '' || hasWords(find, [state, ...labelPairs(labels), ...Object.values(annotations)]);
}
