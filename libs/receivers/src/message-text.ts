/** The parts of a message that chat and e-mail share. They are plain text, which each medium escapes. */
import type { AlertNotice } from '@ringwatch/alerting';
import { chartUrlOf, type GroupMessage } from '@ringwatch/alerting/internal';

export interface Section {
  readonly title: string;
  readonly alerts: readonly AlertNotice[];
}

export interface Link {
  readonly text: string;
  readonly url: string;
}

/** A longer chart link shows the rule's `ALERTS` instead. Other long links are omitted. */
const URL_LENGTH_MAX = 1_000;

export function sectionsOf({ firing, resolved }: GroupMessage): Section[] {
  const sections = [
    { title: 'Firing', alerts: firing },
    { title: 'Resolved', alerts: resolved },
  ];
  return sections.filter(({ alerts }) => alerts.length > 0);
}

/** Such as `[FIRING:2, RESOLVED:1]`. */
export function countsOf(message: GroupMessage): string {
  const counts = sectionsOf(message).map(({ title, alerts }) => `${title.toUpperCase()}:${alerts.length}`);
  return `[${counts.join(', ')}]`;
}

export function linksOf({ name, firing, resolved, externalUrl }: GroupMessage): Link[] {
  if (externalUrl === '') return [];
  const { expression } = (firing[0] ?? resolved[0]) as AlertNotice;
  const find = new URLSearchParams({ find: `alertname=${name}` });
  const ruleUrl = chartUrlOf(externalUrl, expression);
  const alertsUrl = chartUrlOf(externalUrl, `ALERTS{alertname=${JSON.stringify(name)}}`);
  const links = [
    { text: 'Chart', url: ruleUrl.length <= URL_LENGTH_MAX ? ruleUrl : alertsUrl },
    { text: 'Alerts and silences', url: `${externalUrl}/alerts?${find.toString()}` },
  ];
  return links.filter(({ url }) => url.length <= URL_LENGTH_MAX);
}

export function summaryOf({ annotations, labels }: AlertNotice): string {
  return (
    annotations['summary'] ||
    annotations['description'] ||
    annotations['message'] ||
    (labels['alertname'] ?? '')
  );
}

/** The labels other than `alertname`, as `name=value`. */
export function labelPairsOf({ labels }: AlertNotice): string[] {
  return Object.entries(labels)
    .filter(([name]) => name !== 'alertname')
    .map(([name, value]) => `${name}=${value}`)
    .sort();
}

/** Replaces line breaks, controls and bidirectional overrides, so that a value cannot forge another line. */
export function oneLine(text: string, lengthMax: number): string {
  const line = text.replaceAll(/[\s\p{Cc}\u202A-\u202E\u2066-\u2069]+/gu, ' ').trim();
  return line.length > lengthMax ? `${line.slice(0, lengthMax - 1).replace(/\p{Cs}$/u, '')}…` : line;
}

export function escapeMarkup(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}
