/**
 * Messages for Slack-compatible webhooks. Slack shows the blocks, in which users' text is plain text. Other
 * services, such as Mattermost, show only `text`. Users' text is code there, because they apply Markdown and
 * mentions to all other text. A receiver with Alertmanager's fields gets an attachment instead.
 */
import type { GroupMessage, MessageReceiver } from '@ringwatch/alerting';
import { escapeEntities, ESCAPES, escapeSlackLabel, withoutMentions } from './markup.ts';
import { Expansion, type MessageTemplates } from './message-templates.ts';
import {
  alertsOf,
  countsOf,
  cutText,
  guidanceOf,
  linksOf,
  listSection,
  listValues,
  oneLine,
  sectionsOf,
  textOf,
} from './message-text.ts';
import { postJson, type Endpoint } from './post-json.ts';
import { expandSlackObject, type SlackObject } from './slack-fields.ts';

export interface SlackContent extends MessageTemplates {
  /** As the file has it, before its expansion. */
  readonly channel: string | undefined;
  readonly trustsAnnotations: boolean;
  /** The top-level fields of a message. */
  readonly envelope: SlackObject;
  /** It replaces the blocks, and has its own title and text. */
  readonly attachment?: SlackObject;
}

export interface SlackSettings extends Endpoint, SlackContent {}

/** Slack splits a text of more than 4,000 characters, which would break a code block. */
const TEXT_LENGTH_MAX = 3_800;
const HEADER_LENGTH_MAX = 150;
const SECTION_LENGTH_MAX = 3_000;
const CODE_LENGTH_MAX = 500;
const FENCE = '```';

export function slackSender(settings: SlackSettings): MessageReceiver['send'] {
  return async (message, signal) => {
    const { trustsAnnotations, attachment } = settings;
    const trust = { trustsAnnotations, trustsConstants: attachment !== undefined };
    const expansion = new Expansion(message, SECTION_LENGTH_MAX - 500, trust);
    const content =
      attachment === undefined
        ? slackContent(message, expansion, settings)
        : { attachments: [expandAttachment(attachment, expansion)] };
    const envelope = expandSlackObject(settings.envelope, expansion);
    const body = { ...content, ...envelope, unfurl_links: false, unfurl_media: false };
    await postJson(settings, JSON.stringify(body), signal);
    return { problem: expansion.problem };
  };
}

export function slackContent(
  message: GroupMessage,
  expansion: Expansion,
  templates: MessageTemplates,
): { readonly text: string; readonly blocks: readonly object[] } {
  const title = expansion.expandVisible(templates.title);
  const ownText = expansion.expandVisible(templates.text, ESCAPES.slack);
  const text = ownText && cutText(ownText, SECTION_LENGTH_MAX);
  const links = linksOf(message)
    .map((link) => `<${escapeEntities(link.url)}|${link.text}>`)
    .join(' · ');
  const header = cutText(escapeEntities(oneLine(title ?? expansion.plainTitle, Infinity)), HEADER_LENGTH_MAX);
  const list = (): string => cutText(textOf(message, SECTION_LENGTH_MAX, escapeEntities), SECTION_LENGTH_MAX);
  const blocks = [
    { type: 'header', text: toPlainText(header || 'ringwatch') },
    { type: 'section', text: text === undefined ? toPlainText(list()) : toMarkup(text) },
    ...(links === '' ? [] : [{ type: 'context', elements: [toMarkup(links)] }]),
  ];
  const names = `${countsOf(message)} \`${asCode(listValues(alertsOf(message), 'alertname'))}\``;
  const heading = title === undefined ? names : `\`${asCode(title)}\``;
  const lengthMax = TEXT_LENGTH_MAX - heading.length - links.length;
  const body = text === undefined ? listAsCode(message, lengthMax) : cutText(text, lengthMax);
  return { text: [heading, body, links].join('\n').trimEnd(), blocks };
}

function expandAttachment(attachment: SlackObject, expansion: Expansion): object {
  const title = escapeSlackLabel(expansion.plainTitle);
  const text = cutText(ESCAPES.slack(expansion.plainText), SECTION_LENGTH_MAX);
  return { title, fallback: title, text, ...expandSlackObject(attachment, expansion) };
}

function toPlainText(text: string): object {
  return { type: 'plain_text', text, emoji: false };
}

/** With `verbatim`, Slack finds no mentions and channels in the text by itself. */
function toMarkup(text: string): object {
  return { type: 'mrkdwn', text, verbatim: true };
}

function listAsCode(message: GroupMessage, lengthMax: number): string {
  const sections = sectionsOf(message);
  const guidance = guidanceOf(message).map((text) => `\`${asCode(text)}\``);
  const sectionMax = (lengthMax - guidance.join('').length) / sections.length;
  const lists = sections.map((section) => {
    const { sharedLabels, lines } = listSection(section, sectionMax, asCode);
    return [section.title + (sharedLabels && `: \`${sharedLabels}\``), FENCE, ...lines, FENCE].join('\n');
  });
  return [...lists, ...guidance].join('\n');
}

function asCode(text: string): string {
  const line = withoutMentions(oneLine(text, CODE_LENGTH_MAX)).replaceAll('`', "'");
  return cutText(escapeEntities(line), CODE_LENGTH_MAX);
}
