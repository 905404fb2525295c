/** Checks a template when its file is read. */
import { messageDataOf, type MessageTemplate } from '@ringwatch/alerting';
import { findZone } from './time-zones.ts';

const WRONG_NAME = /^the template ".*" is not defined|^the type (?:\[\])?template\.\w+ has no /;
/**
 * Receivers files that are in use may have a wrong name behind one of these, because the check once stopped
 * there. Such a file must still start a process.
 */
const CHANGED_NAMES = [
  /\.(?:EndsAt|Sub|Month|Weekday|YearDay|Nanoseconds?|Microseconds|UnixMicro|IsZero|IsDST)\b/,
  /\.(?:Round|Truncate|Abs|AddDate|In|Location|Equal|Compare|String|GoString)\b/,
  /\bslice\b|\b(?:eq|ne) [^{}]{0,200}\.StartsAt/,
];

/** Lists the unsupported constructs in all branches. They fail `check-config`, and stop no process. */
export function listMistakes(template: MessageTemplate): ReturnType<MessageTemplate['check']> {
  return template.check(exampleData({ name: '' }, { group: '' }), { findZone });
}

/** Expands a template for alerts without labels. @returns a wrong name, which makes the file invalid. */
export function findFatalMistake(template: MessageTemplate, text: string): string | undefined {
  if (CHANGED_NAMES.some((names) => names.test(text))) return undefined;
  const result = template.expand(exampleData({}, {}), { findZone });
  return typeof result !== 'string' && WRONG_NAME.test(result.message) ? result.message : undefined;
}

function exampleData(
  labels: Record<string, string>,
  groupLabels: Record<string, string>,
): ReturnType<typeof messageDataOf> {
  const alert = { labels, annotations: labels, startsAtMs: 0, endsAtMs: 0, expression: '' };
  const message = {
    receiver: '',
    reason: 'first notification' as const,
    timeMs: 0,
    groupLabels,
    firing: [{ ...alert, isResolved: false }],
    resolved: [{ ...alert, isResolved: true }],
    withheld: 0,
    externalUrl: '',
  };
  return messageDataOf(message, { Title: '', Text: '', ChartURL: '' });
}
