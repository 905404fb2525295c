/**
 * Messages for Slack-compatible webhooks. Users' text appears only as code, because Slack has no escape for
 * emphasis, and Mattermost applies Markdown and mentions to all other text.
 */
import type { GroupMessage, MessageReceiver } from '@ringwatch/alerting/internal';
import {
  countsOf,
  escapeMarkup,
  labelPairsOf,
  linksOf,
  oneLine,
  sectionsOf,
  summaryOf,
  type Section,
} from './message-text.ts';
import { postJson } from './post-json.ts';

/** Slack splits a text of more than 4,000 characters, which would break a code block. */
const TEXT_LENGTH_MAX = 3_800;
const NAME_LENGTH_MAX = 128;
const PART_LENGTH_MAX = 200;
const GUIDANCE_LENGTH_MAX = 500;
const LINES_MAX = 15;
const FENCE = '```';

export function slackSender(readUrl: () => Promise<string>): MessageReceiver['send'] {
  return async (message, signal) => {
    const body = JSON.stringify({ text: slackText(message), unfurl_links: false, unfurl_media: false });
    const status = await postJson(await readUrl(), body, signal);
    if (status < 200 || status >= 300) throw new Error(`HTTP status ${status}`);
    return undefined;
  };
}

export function slackText(message: GroupMessage): string {
  const title = `${countsOf(message)} \`${asCode(message.name, NAME_LENGTH_MAX)}\``;
  const links = linksOf(message)
    .map(({ text, url }) => `<${escapeMarkup(url)}|${text}>`)
    .join(' · ');
  const sections = sectionsOf(message);
  const guidance = guidanceOf(message);
  const lengthMax =
    (TEXT_LENGTH_MAX - title.length - links.length - guidance.join('').length) / sections.length;
  return [title, ...sections.map((section) => sectionText(section, lengthMax)), ...guidance, links]
    .join('\n')
    .trimEnd();
}

/** The description and the runbook, if all firing alerts share them. */
function guidanceOf({ firing }: GroupMessage): string[] {
  const [first] = firing;
  if (first === undefined) return [];
  return ['description', 'runbook_url'].flatMap((name) => {
    const text = first.annotations[name];
    if (!text || text === summaryOf(first) || firing.some(({ annotations }) => annotations[name] !== text))
      return [];
    // Escapes lengthen the text, and the cut must not split one.
    const code = asCode(text, GUIDANCE_LENGTH_MAX).slice(0, GUIDANCE_LENGTH_MAX);
    return `\`${code.replace(/&\w*$|\p{Cs}$/u, '')}\``;
  });
}

/** Labels that all listed alerts share appear once. */
function sectionText({ title, alerts }: Section, lengthMax: number): string {
  const listed = alerts.slice(0, LINES_MAX).map((alert) => ({ alert, pairs: labelPairsOf(alert) }));
  const shared = (listed[0]?.pairs ?? []).filter((pair) => listed.every(({ pairs }) => pairs.includes(pair)));
  const lines: string[] = [];
  const labels = asCode(shared.join(' '), PART_LENGTH_MAX);
  const heading = labels === '' || labels.length > lengthMax ? title : `${title}: \`${labels}\``;
  let length = heading.length;
  for (const { alert, pairs } of listed) {
    const own = pairs.filter((pair) => !shared.includes(pair)).join(' ');
    const line = asCode(summaryOf(alert), PART_LENGTH_MAX) + (own && ` (${asCode(own, PART_LENGTH_MAX)})`);
    length += line.length + 1;
    if (length > lengthMax) break;
    lines.push(line);
  }
  if (lines.length < alerts.length) lines.push(`… and ${alerts.length - lines.length} more`);
  return [heading, FENCE, ...lines, FENCE].join('\n');
}

/** A zero-width space prevents a mention in services that also find mentions in code. */
function asCode(text: string, lengthMax: number): string {
  return escapeMarkup(oneLine(text, lengthMax)).replaceAll('`', "'").replaceAll(/\B@/g, '@\u200B');
}
