/** The subject and the two bodies of an e-mail. */
import type { AlertNotice } from '@ringwatch/alerting';
import type { GroupMessage } from '@ringwatch/alerting/internal';
import {
  countsOf,
  escapeMarkup,
  labelPairsOf,
  linksOf,
  oneLine,
  sectionsOf,
  summaryOf,
} from './message-text.ts';

export interface EmailContent {
  readonly subject: string;
  readonly text: string;
  readonly html: string;
}

const SUBJECT_LENGTH_MAX = 200;
const LINE_LENGTH_MAX = 1_000;
const ANNOTATIONS_MAX = 8;
/** For each of the firing and the resolved alerts. */
const ALERTS_MAX = 100;

export function emailContent(message: GroupMessage): EmailContent {
  const links = linksOf(message);
  const anchors = links.map(
    ({ text, url }) => `<a href="${escapeMarkup(url).replaceAll('"', '%22')}">${text}</a>`,
  );
  const text = links.map((link) => `${link.text}: ${link.url}`);
  const html = [`<p>${anchors.join(' · ')}</p>`];
  for (const { title, alerts } of sectionsOf(message)) {
    const limit = alerts.length > ALERTS_MAX ? `, of which ${ALERTS_MAX} are listed` : '';
    const heading = `${title}: ${alerts.length}${limit}`;
    text.push('', heading);
    html.push(`<h3>${heading}</h3>`);
    for (const alert of alerts.slice(0, ALERTS_MAX)) {
      const summary = oneLine(summaryOf(alert), LINE_LENGTH_MAX);
      const details = detailsOf(alert).map((line) => oneLine(line, LINE_LENGTH_MAX));
      text.push('', `- ${summary}`, ...details.map((line) => `  ${line}`));
      html.push(`<p><b>${escapeMarkup(summary)}</b><br>${details.map(escapeMarkup).join('<br>')}</p>`);
    }
  }
  return { subject: subjectOf(message), text: text.join('\n').trim(), html: html.join('\n') };
}

function subjectOf(message: GroupMessage): string {
  const [first, second] = [...message.firing, ...message.resolved];
  const detail = second === undefined && (first?.annotations['summary'] || first?.labels['instance']);
  const subject = `${countsOf(message)} ${message.name}${detail ? `: ${detail}` : ''}`;
  // A mail client would decode `=?charset?…?=` as an encoded word.
  return oneLine(subject, SUBJECT_LENGTH_MAX).replaceAll('=?', '= ?');
}

function detailsOf(alert: AlertNotice): string[] {
  const { annotations, isResolved, startsAtMs, endsAtMs } = alert;
  const others = Object.entries(annotations).filter(([, text]) => text !== summaryOf(alert));
  return [
    ...others
      .slice(0, ANNOTATIONS_MAX)
      .flatMap(([name, text]) => linesOf(name === 'description' ? text : `${name}: ${text}`)),
    labelPairsOf(alert).join(' '),
    isResolved ? `From ${timeText(startsAtMs)} to ${timeText(endsAtMs)}` : `Since ${timeText(startsAtMs)}`,
  ];
}

/** Further lines of an annotation have a prefix, so that they cannot pass for other fields. */
function linesOf(text: string): string[] {
  const cut = text.length > LINE_LENGTH_MAX ? `${text.slice(0, LINE_LENGTH_MAX - 1).toWellFormed()}…` : text;
  const lines = cut.split('\n').filter((line) => line.trim() !== '');
  return lines.map((line, i) => (i === 0 ? line : `| ${line}`));
}

function timeText(timeMs: number): string {
  return `${new Date(timeMs).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}
