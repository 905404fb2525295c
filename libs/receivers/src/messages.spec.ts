import { expect, test } from 'vitest';
import { emailContent } from './email-content.ts';
import { slackText } from './slack.ts';

const MARKUP = '```\r\nBcc: x@example.com <!channel> @here <img src=x> *b* =?utf-8?q?x?=';

function messageOf(count: number, text: string) {
  const firing = Array.from({ length: count }, (_, i) => ({
    labels: { alertname: text, instance: `web-${i}`, note: text },
    annotations: { summary: text, [text]: 'x' },
    isResolved: false,
    startsAtMs: 0,
    endsAtMs: 0,
    expression: 'up{a="|"} > 0',
  }));
  return { name: text, firing, resolved: [], externalUrl: 'https://example.com/rw' };
}

test('a Slack message lists the alerts and links to the chart', () => {
  expect(slackText(messageOf(2, 'Down')).split('\n')).toEqual([
    '[FIRING:2] `Down`',
    'Firing: `note=Down`',
    '```',
    'Down (instance=web-0)',
    'Down (instance=web-1)',
    '```',
    expect.stringContaining('<https://example.com/rw/explore?query=up%7Ba%3D%22%7C%22%7D+%3E+0|Chart>'),
  ]);
});

test("users' text stays code in Slack, and mentions nobody", () => {
  const text = slackText({ ...messageOf(1, MARKUP), externalUrl: '' });
  expect(text.replaceAll(/```[^`]*```|`[^`\n]*`/g, '')).toBe('[FIRING:1] \nFiring: \n');
  expect(text).not.toMatch(/[<>]|@here/);
});

test("users' text stays text in the subject and the HTML", () => {
  const { subject, html } = emailContent(messageOf(1, MARKUP));
  expect(subject).not.toMatch(/[\r\n]|=\?/);
  expect(new Set(html.match(/(?<=<)[^/\s>]+/g))).toEqual(new Set(['p', 'a', 'h3', 'b', 'br']));
});

test.each(['Down', '&'.repeat(300), '&'.repeat(16_000)])(
  'a message about 10,000 alerts is bounded (%#)',
  (text) => {
    const message = messageOf(5_000, text);
    const both = { ...message, resolved: message.firing };
    expect(slackText(both).length).toBeLessThan(4_000);
    expect(slackText(both)).toMatch(/and \d{4} more/);
    expect(emailContent(both).text).toContain('Resolved: 5000, of which 100 are listed');
  },
);

test('Slack shows a shared description and runbook, and e-mail keeps the lines of an annotation', () => {
  const base = messageOf(2, 'Down');
  const annotations = {
    summary: 'Down',
    description: 'Check:\n- disk',
    runbook_url: 'https://example.com/down',
  };
  const message = { ...base, firing: base.firing.map((alert) => ({ ...alert, annotations })) };
  expect(slackText(message)).toContain('`Check: - disk`\n`https://example.com/down`');
  expect(emailContent(message).html).toContain('Check:<br>| - disk');
});
