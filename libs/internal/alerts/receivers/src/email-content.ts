/** The subject and the two bodies of an e-mail. */
import type { AlertNotice, GroupMessage } from '@ringwatch/alerting';
import { escapeEntities } from './markup.ts';
import type { Expansion, MessageTemplates } from './message-templates.ts';
import { cutText, formatPairs, linksOf, oneLine, sectionsOf, summaryOf } from './message-text.ts';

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

export function emailContent(
  message: GroupMessage,
  expansion: Expansion,
  templates: MessageTemplates,
): EmailContent {
  const title = expansion.expandVisible(templates.title) ?? expansion.plainTitle;
  const ownText = expansion.expandVisible(templates.text);
  const links = linksOf(message);
  const anchors = links.map(
    ({ text, url }) => `<a href="${escapeEntities(url).replaceAll('"', '%22')}">${text}</a>`,
  );
  const text = links.map((link) => `${link.text}: ${link.url}`);
  const html = [`<p>${anchors.join(' · ')}</p>`];
  if (ownText !== undefined) {
    text.push('', ownText);
    html.push(`<p>${escapeEntities(ownText).replaceAll('\n', '<br>')}</p>`);
  }
  for (const { title: name, alerts } of ownText === undefined ? sectionsOf(message) : []) {
    const limit = alerts.length > ALERTS_MAX ? `, of which ${ALERTS_MAX} are listed` : '';
    const heading = `${name}: ${alerts.length}${limit}`;
    text.push('', heading);
    html.push(`<h3>${heading}</h3>`);
    for (const alert of alerts.slice(0, ALERTS_MAX)) {
      const summary = oneLine(summaryOf(alert), LINE_LENGTH_MAX);
      const details = detailsOf(alert).map((line) => oneLine(line, LINE_LENGTH_MAX));
      text.push('', `- ${summary}`, ...details.map((line) => `  ${line}`));
      html.push(`<p><b>${escapeEntities(summary)}</b><br>${details.map(escapeEntities).join('<br>')}</p>`);
    }
  }
  // A mail client would decode `=?charset?…?=` as an encoded word.
  const subject = oneLine(title, SUBJECT_LENGTH_MAX).replaceAll('=?', '= ?');
  return { subject, text: text.join('\n').trim(), html: html.join('\n') };
}

function detailsOf(alert: AlertNotice): string[] {
  const { annotations, isResolved, startsAtMs, endsAtMs } = alert;
  const others = Object.entries(annotations).filter(([, text]) => text !== summaryOf(alert));
  return [
    ...others
      .slice(0, ANNOTATIONS_MAX)
      .flatMap(([name, text]) => linesOf(name === 'description' ? text : `${name}: ${text}`)),
    formatPairs(alert.labels),
    isResolved ? `From ${timeText(startsAtMs)} to ${timeText(endsAtMs)}` : `Since ${timeText(startsAtMs)}`,
  ];
}

/** Further lines of an annotation have a prefix, so that they cannot pass for other fields. */
function linesOf(text: string): string[] {
  const lines = cutText(text, LINE_LENGTH_MAX)
    .split('\n')
    .filter((line) => line.trim() !== '');
  return lines.map((line, i) => (i === 0 ? line : `| ${line}`));
}

function timeText(timeMs: number): string {
  return `${new Date(timeMs).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}
