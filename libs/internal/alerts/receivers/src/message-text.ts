/** The parts of a message that all media share. They are plain text, which each medium escapes. */
import {
  CHART_URL,
  commonPairs,
  DATA_MISSING,
  TOP_CONSUMER,
  type AlertNotice,
  type GroupMessage,
} from '@ringwatch/alerting';

export interface Section {
  readonly title: string;
  readonly alerts: readonly AlertNotice[];
}

export interface Link {
  readonly text: string;
  readonly url: string;
}

/** A longer chart link selects the alerts only by name. Other long links are omitted. */
const URL_LENGTH_MAX = 1_000;
/** A chart shows this much before an alert begins, and at least as much afterwards. */
const LEAD_MS = 30 * 60_000;
const NAMED_MAX = 3;
const NAME_LENGTH_MAX = 128;
const LINE_LENGTH_MAX = 300;
const GUIDANCE_LENGTH_MAX = 500;
/** For each of the firing and the resolved alerts. */
const LISTED_MAX = 15;

export function sectionsOf({ firing, resolved }: GroupMessage): Section[] {
  const sections = [
    { title: 'Firing', alerts: firing },
    { title: 'Resolved', alerts: resolved },
  ];
  return sections.filter(({ alerts }) => alerts.length > 0);
}

export function alertsOf({ firing, resolved }: GroupMessage): AlertNotice[] {
  return [...firing, ...resolved];
}

/** Such as `[FIRING:2, RESOLVED:1]`. */
export function countsOf(message: GroupMessage): string {
  const counts = sectionsOf(message).map(({ title, alerts }) => `${title.toUpperCase()}:${alerts.length}`);
  return `[${counts.join(', ')}]`;
}

/** The first values of a label among the alerts, such as `web-1, web-2, web-3 and 4 more`. */
export function listValues(alerts: readonly AlertNotice[], label: string): string {
  const values = [...new Set(alerts.map(({ labels }) => labels[label] ?? ''))].filter(Boolean);
  const named = values.slice(0, NAMED_MAX).map((value) => oneLine(value, NAME_LENGTH_MAX));
  return named.join(', ') + (values.length > NAMED_MAX ? ` and ${values.length - NAMED_MAX} more` : '');
}

/** Such as `[FIRING:2] HostOffline: web-1, web-2`. A single alert has its summary instead of its host. */
export function titleOf(message: GroupMessage): string {
  const alerts = alertsOf(message);
  const summary = alerts.length === 1 ? alerts[0]?.annotations['summary'] : undefined;
  const { alertname: _, ...others } = message.groupLabels;
  const detail = summary || listValues(alerts, 'instance') || Object.values(others).join(' ');
  return oneLine(`${countsOf(message)} ${listValues(alerts, 'alertname')}${detail && `: ${detail}`}`, 1_000);
}

/**
 * Lists the alerts of a section within `lengthMax`. Labels that all listed alerts share appear once, and so
 * does a description that all alerts share ({@link guidanceOf}).
 * @param escape applies to users' text.
 */
export function listSection(
  { alerts }: Section,
  lengthMax: number,
  escape = (text: string): string => text,
): { readonly sharedLabels: string; readonly lines: readonly string[] } {
  const listed = alerts.slice(0, LISTED_MAX);
  const shared = commonPairs(listed.map(({ labels }) => labels));
  const hasOwnDescription = !('description' in commonPairs(alerts.map(({ annotations }) => annotations)));
  const show = (text: string): string => escape(oneLine(text, LINE_LENGTH_MAX));
  const allLabels = show(formatPairs(shared));
  const sharedLabels = allLabels.length > lengthMax / 2 ? '' : allLabels;
  const lines: string[] = [];
  let length = sharedLabels.length;
  for (const alert of listed) {
    const own = Object.entries(alert.labels).filter(([name]) => !Object.hasOwn(shared, name));
    const labels =
      own.length === 0
        ? ''
        : ` (${show(
            own
              .map((pair) => pair.join('='))
              .sort()
              .join(' '),
          )})`;
    const { description = '' } = alert.annotations;
    const isDescribed = hasOwnDescription && !alert.isResolved && description !== summaryOf(alert);
    const notes = [...notesOf(alert), isDescribed ? description : ''].filter((note) => note !== '');
    const line = [show(summaryOf(alert)) + labels, ...notes.map(show)].join('\n    ');
    length += line.length + '• \n'.length;
    if (length > lengthMax) break;
    lines.push(line);
  }
  if (lines.length < alerts.length) lines.push(`… and ${alerts.length - lines.length} more`);
  return { sharedLabels, lines };
}

function notesOf({ annotations, isResolved }: AlertNotice): string[] {
  if (isResolved) return [];
  const { [TOP_CONSUMER]: consumer = '', [DATA_MISSING]: dataMissing = '' } = annotations;
  return [consumer && `Top consumer: ${consumer}`, dataMissing];
}

/** The description and the runbook, if all firing alerts share them. */
export function guidanceOf({ firing }: GroupMessage): string[] {
  const shared = commonPairs(firing.map(({ annotations }) => annotations));
  const texts = [shared['description'], shared['runbook_url']].filter((text) => text !== undefined);
  const added = texts.filter((text) => text !== '' && text !== summaryOf(firing[0] as AlertNotice));
  return added.map((text) => oneLine(text, GUIDANCE_LENGTH_MAX));
}

/** The alerts and their guidance. The list shrinks, so that the text has at most about `lengthMax`. */
export function textOf(message: GroupMessage, lengthMax: number, escape?: (text: string) => string): string {
  const sections = sectionsOf(message);
  const guidance = guidanceOf(message).map((text) => cutText(escape?.(text) ?? text, GUIDANCE_LENGTH_MAX));
  const sectionMax = (lengthMax - guidance.join('\n\n').length) / sections.length - 50;
  const parts = sections.map((section) => {
    const { sharedLabels, lines } = listSection(section, sectionMax, escape);
    return [section.title + (sharedLabels && `: ${sharedLabels}`), ...lines.map((line) => `• ${line}`)].join(
      '\n',
    );
  });
  return [...parts, ...guidance].join('\n\n');
}

/** Opens the history of the message's alerts at their time, with the chart of the first. */
export function chartUrlOf(message: GroupMessage): string {
  const alerts = alertsOf(message);
  const { startsAtMs, endsAtMs, labels } = alerts[0] as AlertNotice;
  if (message.externalUrl === '') return '';
  const from = String(Math.floor((startsAtMs - LEAD_MS) / 1_000));
  const to = String(Math.ceil(Math.max(startsAtMs + LEAD_MS, endsAtMs + 60_000) / 1_000));
  const urlOf = (shown: AlertNotice['labels']): string => {
    const matchers = Object.entries(shown).map(
      ([name, value]) => `${quoteName(name)}=${JSON.stringify(value)}`,
    );
    const query = new URLSearchParams({ find: matchers.sort().join(', '), from, to });
    return `${message.externalUrl}/alerts/history?${query.toString()}`;
  };
  const url = urlOf(commonPairs(alerts.map((alert) => alert.seriesLabels ?? alert.labels)));
  return url.length <= URL_LENGTH_MAX ? url : urlOf({ alertname: labels['alertname'] ?? '' });
}

export function linksOf(message: GroupMessage): Link[] {
  if (message.externalUrl === '') return [];
  const { alertname } = commonPairs(alertsOf(message).map(({ labels }) => labels));
  const query =
    alertname === undefined ? '' : `?${new URLSearchParams({ find: `alertname=${alertname}` }).toString()}`;
  const links = [
    { text: 'Chart', url: chartUrlOf(message) },
    { text: 'Alerts and silences', url: `${message.externalUrl}/alerts${query}` },
    ...subjectLinksOf(message),
  ];
  return links.filter(({ url }) => url.length <= URL_LENGTH_MAX);
}

/** The page of the first alert's host or check. An annotation cannot link to another site. */
function subjectLinksOf(message: GroupMessage): Link[] {
  const url = alertsOf(message)[0]?.annotations[CHART_URL] ?? '';
  const leadsTo = (page: string): boolean =>
    url.startsWith(page) && /^[\w%!'()*+.~?&=-]+$/.test(url.slice(page.length));
  if (leadsTo(`${message.externalUrl}/targets?`)) return [{ text: 'Targets', url }];
  return leadsTo(`${message.externalUrl}/hosts/`) ? [{ text: 'Host page', url }] : [];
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
export function formatPairs(labels: AlertNotice['labels']): string {
  const pairs = Object.entries(labels).filter(([name]) => name !== 'alertname');
  return pairs
    .map((pair) => pair.join('='))
    .sort()
    .join(' ');
}

/** Replaces line breaks, controls and bidirectional overrides, so that a value cannot forge another line. */
export function oneLine(text: string, lengthMax: number): string {
  const line = text.replaceAll(/[\s\p{Cc}\u202A-\u202E\u2066-\u2069]+/gu, ' ').trim();
  return cutText(line, lengthMax);
}

/** The cut splits no character, entity or escape. */
export function cutText(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) return text;
  return `${text.slice(0, lengthMax - 1).replace(/(?:\p{Cs}|&#?\w{0,4}|\\{1,99})$/u, '')}…`;
}

function quoteName(name: string): string {
  return /^\w+$/.test(name) ? name : JSON.stringify(name);
}
