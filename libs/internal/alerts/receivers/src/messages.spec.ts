import { TemplateLibrary, type GroupMessage } from '@ringwatch/alerting';
import { expect, test } from 'vitest';
import { emailContent } from './email-content.ts';
import { ESCAPES } from './markup.ts';
import { Expansion, type MessageTemplates } from './message-templates.ts';
import { chartUrlOf, linksOf, textOf } from './message-text.ts';
import { messageOf, resolvedOf } from './receivers.suite.ts';
import { slackContent } from './slack.ts';

const MARKUP = '```\r\nBcc: x@example.com <!channel> @here <img src=x> *b* =?utf-8?q?x?=';

const template = (text: string) => ({ field: 'text', template: new TemplateLibrary().compile(text) });
const slack = (message: GroupMessage, templates: MessageTemplates = {}) =>
  slackContent(message, new Expansion(message, 2_500), templates);
const email = (message: GroupMessage, templates: MessageTemplates = {}) =>
  emailContent(message, new Expansion(message, 2_500), templates);

test('a Slack message lists the alerts as plain text, and as code for services without blocks', () => {
  const { text, blocks } = slack(messageOf(2, 'Down'));
  expect(blocks).toMatchObject([
    { text: { type: 'plain_text', text: '[FIRING:2] Down: web-0, web-1' } },
    {
      text: {
        type: 'plain_text',
        text: 'Firing: note=Down\n• Down (instance=web-0)\n• Down (instance=web-1)',
      },
    },
    { type: 'context' },
  ]);
  expect(text.split('\n')).toEqual([
    '[FIRING:2] `Down`',
    'Firing: `note=Down`',
    '```',
    'Down (instance=web-0)',
    'Down (instance=web-1)',
    '```',
    expect.stringMatching(/^<https:\/\/example.com\/rw\/alerts\/history\?[^|]*\|Chart>/),
  ]);
});

function annotatedMessage(annotations: Readonly<Record<string, string>>): GroupMessage {
  const message = messageOf(1, 'Down');
  return { ...message, firing: message.firing.map((alert) => ({ ...alert, annotations })) };
}

test('a firing alert shows its top consumer and its missing data, each on one line', () => {
  const message = annotatedMessage({ top_consumer: 'a\nb, 1.0 GiB', data_missing: 'It is offline.' });
  expect(textOf(message, 500)).toContain('• Down\n    Top consumer: a b, 1.0 GiB\n    It is offline.');
  expect(textOf(resolvedOf(message), 500)).toMatch(/• Down$/);
});

test.each([
  ['https://example.com/rw/hosts/web-0?range=1h&chart=cpu', true],
  ['https://example.com/rw/targets?find=https%3A%2F%2Fshop.example%2F', true],
  ['https://example.com/rw/hosts/a|b><!channel>', false],
  ['https://example.com/rw/hosts/../../other', false],
  ['https://example.org/rw/hosts/web-0', false],
])('the annotation chart_url %s is a link: %s', (url, isLink) => {
  const urls = linksOf(annotatedMessage({ chart_url: url })).map((link) => link.url);
  expect(urls.includes(url)).toBe(isLink);
});

test("the chart's link has the alerts' own labels, and begins half an hour before them", () => {
  const message = messageOf(1, 'Down');
  const firing = message.firing.map((alert) => ({
    ...alert,
    seriesLabels: { alertname: 'Down', 'a.b': '"' },
  }));
  expect(Object.fromEntries(new URL(chartUrlOf({ ...message, firing })).searchParams)).toEqual({
    find: String.raw`"a.b"="\"", alertname="Down"`,
    from: '5400',
    to: '9000',
  });
});

test("users' text stays code in Slack, and mentions nobody", () => {
  const { text, blocks } = slack({ ...messageOf(1, MARKUP), externalUrl: '' });
  expect(text.replaceAll(/```[^`]*```|`[^`\n]*`/g, '')).toBe('[FIRING:1] \nFiring: \n');
  expect(text).not.toMatch(/[<>]|@here/);
  expect(JSON.stringify(blocks)).not.toMatch(/[<>]|mrkdwn/);
});

test.each([
  {},
  { title: template('{{ .CommonLabels.note }}'), text: template('<b>{{ .CommonLabels.note }}') },
])("users' text stays text in the subject and the HTML (%#)", (templates) => {
  const { subject, html } = email(messageOf(1, MARKUP), templates);
  expect(subject).not.toMatch(/[\r\n]|=\?/);
  expect(['p', 'a', 'h3', 'b', 'br']).toEqual(
    expect.arrayContaining([...new Set(html.match(/(?<=<)[^/\s>]+/g))]),
  );
});

test('a subject names the first hosts of a group', () => {
  expect(email(messageOf(5, 'Down')).subject).toBe('[FIRING:5] Down: web-0, web-1, web-2 and 2 more');
});

test.each(['Down', '&'.repeat(300), '&'.repeat(16_000)])(
  'a message about 10,000 alerts is bounded (%#)',
  (text) => {
    const message = messageOf(5_000, text);
    const both = { ...message, resolved: message.firing };
    expect(slack(both).text.length).toBeLessThan(4_000);
    expect(slack(both).text).toMatch(/and \d{4} more/);
    expect(email(both).text).toContain('Resolved: 5000, of which 100 are listed');
  },
);

test('a shared description appears once, and others appear with their alerts', () => {
  const base = messageOf(2, 'Down');
  const annotations = {
    summary: 'Down',
    description: 'Check:\n- disk',
    runbook_url: 'https://example.com/down',
  };
  const shared = { ...base, firing: base.firing.map((alert) => ({ ...alert, annotations })) };
  expect(slack(shared).text).toContain('`Check: - disk`\n`https://example.com/down`');
  expect(email(shared).html).toContain('Check:<br>| - disk');
  const firing = base.firing.map((alert, i) => ({
    ...alert,
    annotations: { ...annotations, description: `${i} %` },
  }));
  expect(JSON.stringify(slack({ ...base, firing }).blocks)).toMatch(/web-0\)\\n +0 %.*web-1\)\\n +1 %/);
});

test.each([
  ['{{ .Status }} {{ .Receiver }} {{ len .Alerts.Firing }}/{{ len .Alerts.Resolved }}', 'firing r 2/1'],
  ['{{ .CommonLabels.SortedPairs.Names | join "," }}', 'alertname,note'],
  ['{{ with .CommonLabels.Remove .GroupLabels.Names }}{{ .Values | join " " }}{{ end }}', 'Down'],
  ['{{ range (index .Alerts 0).Labels.SortedPairs }}{{ .Name }};{{ end }}', 'alertname;instance;note;'],
  [
    '{{ range .Alerts.Resolved }}{{ date "15:04" .StartsAt }}-{{ .EndsAt.Format "15:04" }}{{ end }}',
    '02:00-02:04',
  ],
  ['{{ .CommonLabels.absent }}{{ .CommonAnnotations.summary | trimSpace | toUpper }}', 'DOWN'],
])("a template has Alertmanager's data: %s", (text, expected) => {
  const message = { ...messageOf(2, 'Down'), resolved: resolvedOf(messageOf(1, 'Down')).resolved };
  expect(new Expansion(message, 1_000).expand(template(text))).toBe(expected);
});

test('a failing template yields the default text and a problem, and a long one is cut', () => {
  const message = messageOf(2_000, 'Down');
  const expansion = new Expansion(message, 2_500);
  expect(slackContent(message, expansion, { text: template('{{ .Missing }}') })).toEqual(slack(message));
  expect(expansion.problem).toMatch(/the template text failed.*no field named Missing/);
  const long = expansion.expand(template('{{ range .Alerts }}{{ .Labels.instance }} is down. {{ end }}'));
  expect(long).toMatch(/^web-0 is down.{16000,}…$/);
});

test.each([
  ['markdown', '*a_b* [x](y) @all\n# h', '\\*a\\_b\\* \\[x\\](y) @\u200Ball\n\\# h'],
  ['markdown', 'http://e.example/a_b)*', 'http://e.example/a%5Fb%29%2A'],
  ['slack', '*a_b_ <!here> `c` [x](y)', "∗a_b＿ &lt;!here&gt; 'c' [x]\u200B(y)"],
  ['html', '<a href="x">&', '&lt;a href=&quot;x&quot;&gt;&amp;'],
] as const)('%s is escaped in values only: %j', (markup, value, escaped) => {
  const expansion = new Expansion(messageOf(1, value), 1_000);
  expect(expansion.expand(template('*<{{ .CommonLabels.note }}>*'), ESCAPES[markup])).toBe(`*<${escaped}>*`);
});
