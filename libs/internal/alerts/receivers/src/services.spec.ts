/**
 * The guide's receivers send to loopback mocks, which refuse a request that breaks the service's published
 * format or limits: Slack's Block Kit, PagerDuty's Events API v2, Adaptive Cards in Teams, Telegram's
 * `sendMessage`, and Discord's "Execute Webhook".
 */
import { readFileSync } from 'node:fs';
import type { GroupMessage, MessageReceiver } from '@ringwatch/alerting';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { readReceiversFile } from './receivers-file.ts';
import {
  HOSTILE,
  messageOf,
  NEVER,
  openFolder,
  openMock,
  openReceiver,
  resolvedOf,
} from './receivers.suite.ts';

const GUIDE = ['notifications.md', 'notification-templates.md', 'silences.md']
  .map((page) => readFileSync(new URL(`../../../../../docs/guides/${page}`, import.meta.url), 'utf8'))
  .join('\n');
const EXAMPLES = Array.from(GUIDE.matchAll(/```yaml\n(.*?)```/gs), ([, yaml = '']) => yaml);
const TEMPLATE_FILE = /```text\n(\{\{ define.*?)```/s.exec(GUIDE)?.[1] ?? '';

const text = (lengthMax: number) =>
  z
    .string()
    .min(1)
    .max(lengthMax)
    .refine((value) => value.isWellFormed());
const plain = (lengthMax: number) =>
  z.strictObject({ type: z.literal('plain_text'), text: text(lengthMax), emoji: z.boolean() });
const marked = z.strictObject({ type: z.literal('mrkdwn'), text: text(3_000), verbatim: z.boolean() });
const block = z.union([
  z.strictObject({ type: z.literal('header'), text: plain(150) }),
  z.strictObject({ type: z.literal('section'), text: z.union([plain(3_000), marked]) }),
  z.strictObject({ type: z.literal('context'), elements: z.array(marked).min(1).max(10) }),
]);
const event = { routing_key: z.string().length(32), dedup_key: text(255) };
const run = z.strictObject({
  type: z.literal('TextRun'),
  text: z.string(),
  weight: z.literal('Bolder').optional(),
});
const card = z.strictObject({
  type: z.literal('AdaptiveCard'),
  version: z.literal('1.2'),
  body: z.array(z.strictObject({ type: z.literal('RichTextBlock'), inlines: z.array(run) })),
});
const isSmallerThan = (bytes: number) => (body: unknown) => Buffer.byteLength(JSON.stringify(body)) < bytes;

/** By the name of the receiver in the guide. */
const SCHEMAS: Readonly<Record<string, z.ZodType>> = {
  chat: z.strictObject({
    text: text(4_000),
    blocks: z.array(block).max(50),
    unfurl_links: z.boolean(),
    unfurl_media: z.boolean(),
  }),
  team: z.strictObject({
    attachments: z.tuple([
      z.strictObject({
        title: text(1_024),
        title_link: z.url(),
        fallback: text(1_024),
        text: text(8_000),
        color: z.enum(['danger', 'good']),
        footer: text(300),
        mrkdwn_in: z.array(z.string()),
        actions: z.array(z.strictObject({ type: z.literal('button'), text: text(30), url: z.url() })),
      }),
    ]),
    unfurl_links: z.boolean(),
    unfurl_media: z.boolean(),
  }),
  pager: z
    .union([
      z.strictObject({ ...event, event_action: z.literal('resolve') }),
      z.strictObject({
        ...event,
        event_action: z.literal('trigger'),
        client: z.string(),
        client_url: z.url(),
        links: z.array(z.strictObject({ href: z.url(), text: z.string() })),
        payload: z.strictObject({
          summary: text(1_024),
          severity: z.enum(['critical', 'error', 'warning', 'info']),
          source: text(255),
          class: z.string(),
          custom_details: z.looseObject({}),
        }),
      }),
    ])
    .refine(isSmallerThan(512_000)),
  teams: z
    .strictObject({
      type: z.literal('message'),
      attachments: z.array(
        z.strictObject({ contentType: z.literal('application/vnd.microsoft.card.adaptive'), content: card }),
      ),
    })
    .refine(isSmallerThan(28_000)),
  telegram: z.strictObject({
    chat_id: z.int(),
    text: text(4_096),
    link_preview_options: z.strictObject({ is_disabled: z.boolean() }),
  }),
  discord: z.strictObject({ content: text(2_000), allowed_mentions: z.strictObject({ parse: z.tuple([]) }) }),
};
const MESSAGES = [messageOf(1, 'Down'), messageOf(3, HOSTILE), messageOf(300, '😀&'.repeat(3_000))].flatMap(
  (message): GroupMessage[] => [
    message,
    resolvedOf(message),
    { ...message, resolved: resolvedOf(message).resolved },
  ],
);

test('the guide has an example for each service', () => {
  for (const name of Object.keys(SCHEMAS)) expect(EXAMPLES.join()).toContain(`name: ${name}\n`);
});

test.each(EXAMPLES)('example %# of the guide loads, and its requests fit their service', async (yaml) => {
  const mock = await openMock((body, { url = '' }) => {
    const { error } = SCHEMAS[url.slice(url.lastIndexOf('/') + 1)]!.safeParse(body);
    return error === undefined ? { status: 202 } : { status: 400, body: z.prettifyError(error) };
  });
  const save = openFolder();
  for (const [, name = '', file = ''] of yaml.matchAll(/name: (\S+)\n.*?url_file: (\S+)/gs))
    save(file, `http://${mock.address}/${name}`);
  for (const file of ['smtp.password', 'pagerduty.key']) save(file, 'k'.repeat(32));
  save('team.tmpl', TEMPLATE_FILE);
  const local = yaml
    .replace('type: pagerduty', `$&\n    url: http://${mock.address}/pager`)
    .replace('proxy.example.com:3128', mock.address);
  const { receivers } = await readReceiversFile(save('receivers.yml', local));
  expect(receivers.length).toBeGreaterThan(0);
  expect(receivers.flatMap(({ hint }) => hint ?? [])).toEqual([]);
  const checked = receivers.filter(({ name }) => name in SCHEMAS) as MessageReceiver[];
  for (const receiver of checked)
    for (const message of MESSAGES) expect((await receiver.send(message, NEVER)).problem).toBeUndefined();
  expect(mock.requests).toHaveLength(checked.length * MESSAGES.length);
});

test('PagerDuty has one incident per group, until no alert of it is open', async () => {
  const mock = await openMock();
  const { send } = await openReceiver(`http://${mock.address}`, {
    type: 'pagerduty',
    routing_key_file: 'key',
  });
  const down = messageOf(2, 'Down');
  for (const message of [down, { ...resolvedOf(down), withheld: 1 }, messageOf(1, 'Slow'), resolvedOf(down)])
    await send(message, NEVER);
  const [trigger, other, resolve] = mock.requests.map(({ body }) => body);
  expect(mock.requests).toHaveLength(3);
  expect(trigger).toMatchObject({
    event_action: 'trigger',
    payload: { source: 'web-0, web-1', severity: 'error' },
  });
  expect(other?.['dedup_key']).not.toBe(trigger?.['dedup_key']);
  expect(resolve).toMatchObject({ event_action: 'resolve', dedup_key: trigger?.['dedup_key'] });
});

test.each([
  [{}, undefined],
  [{ group_by: ['alertname'] }, 'set group_by: [alertname, instance]'],
  [{ matchers: 'severity="critical", team="db"', group_by: ['team'] }, 'set group_by: [team, instance]'],
  [{ group_by: ['alertname', 'instance'] }, undefined],
  [{ group_by: ['...'] }, undefined],
  [{ matchers: 'alertname!="HostOffline"', group_by: ['alertname'] }, undefined],
])('a PagerDuty receiver with %j has the hint %s', async (fields, remedy) => {
  const { hint } = await openReceiver('http://127.0.0.1', {
    type: 'pagerduty',
    routing_key_file: 'key',
    ...fields,
  });
  expect(hint?.split('; ')[1]).toBe(remedy);
});

test('PagerDuty has an incident per host and alert name, and a limit, unless group_by is set', async () => {
  const fields = { type: 'pagerduty', routing_key_file: 'key', url: 'http://127.0.0.1' };
  const usual = await openReceiver('http://127.0.0.1', fields);
  expect(usual).toMatchObject({ groupBy: ['alertname', 'host', 'host_name', 'instance'], groupsMax: 10 });
  const own = await openReceiver('http://127.0.0.1', { ...fields, group_by: ['team'] });
  expect(own).toMatchObject({ groupBy: ['team'], groupsMax: undefined });
});

test('a label stays inside its JSON string, and a failing string has the default text', async () => {
  const mock = await openMock();
  const body = {
    note: '{{ .CommonLabels.note }}',
    broken: '{{ index .Alerts 9 }}',
    list: [1, true, null, 'x'],
  };
  const { send } = await openReceiver(`http://${mock.address}`, { type: 'webhook', body });
  expect((await send(messageOf(1, HOSTILE), NEVER)).problem).toContain('the template body.broken failed');
  expect(mock.requests[0]?.body).toEqual({
    note: HOSTILE,
    broken: expect.stringMatching(/^\[FIRING:1]/),
    list: body.list,
  });
});
