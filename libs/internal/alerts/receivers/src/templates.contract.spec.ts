/** Seeded templates, template files and Slack's fields must give the messages of a real Alertmanager. */
// @module-tag alertmanager
import { dirname, join } from 'node:path';
import {
  TemplateLibrary,
  type AlertNotice,
  type GroupMessage,
  type MessageReceiver,
} from '@ringwatch/alerting';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { startAlertmanager } from '../../../../../tools/services/index.mjs';
import { seedList } from '../../../../../tools/services/seeds.mjs';
import { readReceiversFile } from './receivers-file.ts';
import { messageOf, NEVER, openFolder, openMock } from './receivers.suite.ts';
import { generateAlerts, generateTemplates } from './template-cases.suite.ts';

const SEEDS = seedList('ALERTMANAGER_SEEDS', { quick: 1, full: 8 });
const FILES = {
  'a.tmpl': `{{ define "__alertmanager" }}monitor{{ end }}
{{ define "__alertmanagerURL" }}https://example.com/{{ .Receiver }}{{ end }}
{{ define "replaced" }}first{{ end }}{{ define "kept" }}first{{ end }}
{{ define "page" }}[{{ block "part" . }}usual{{ end }}]{{ end }}`,
  'b.tmpl': `{{ define "replaced" }}second{{ end }}{{ define "kept" }} {{ end }}
{{ define "slack.default.pretext" }}{{ len .Alerts }} alerts{{ end }}{{ .Status }}`,
};
const FILE_CALLS = [
  '{{ template "replaced" }} {{ template "kept" }} {{ template "b.tmpl" . }}',
  '{{ define "part" }}own{{ end }}{{ template "page" . }}',
  '{{ template "page" . }}',
  '{{ toJson . | reReplaceAll `"externalURL":.*|"routeLabels":{},` "" }}',
];
const SLACK = {
  channel: '#{{ .CommonLabels.alertname | toLower }}',
  username: '{{ template "slack.default.username" . }}',
  icon_emoji: ':fire:',
  icon_url: 'https://example.com/icon.png',
  link_names: true,
  message_text: '{{ "<!here>" }}',
  text: '{{ range .Alerts }}{{ printf "*%s* <%s|chart>" .Labels.own .GeneratorURL }}\n{{ end }}',
  footer: '{{ .CommonLabels.Values | join " | " }}',
  image_url: 'https://example.com/{{ .Status }}.png',
  thumb_url: 'https://example.com/thumb.png',
  callback_id: '{{ .Receiver }}',
  short_fields: true,
  fields: [
    { title: 'Status', value: '{{ .Status }}' },
    { title: '{{ .Receiver }}', value: '{{ .CommonAnnotations.summary }}', short: false },
  ],
  actions: [
    { type: 'button', text: 'Chart', url: '{{ (index .Alerts 0).GeneratorURL }}', name: 'dropped' },
    { type: 'button', text: 'Runbook', url: '{{ .CommonAnnotations.absent }}', style: 'danger' },
    {
      type: 'button',
      text: 'Stop',
      name: 'stop',
      value: '{{ .Status }}',
      confirm: { text: 'Sure?', title: 'Stop', ok_text: 'Yes', dismiss_text: 'No' },
    },
  ],
};

function saveTemplateFiles(): string[] {
  const save = openFolder();
  const [path = ''] = Object.entries(FILES).map(([name, text]) => save(name, text));
  return [join(dirname(path), '*.tmpl')];
}

async function sendOurs(alerts: readonly AlertNotice[], fields: object): Promise<unknown> {
  const { address, requests } = await openMock();
  const save = openFolder();
  const receivers = [{ name: 'r', url_file: save('url', `http://${address}`), ...fields }];
  const file = await readReceiversFile(
    save('r.yml', JSON.stringify({ templates: saveTemplateFiles(), receivers })),
  );
  expect(file.warnings).toEqual([]);
  const message: GroupMessage = {
    ...messageOf(0, 'Down'),
    timeMs: Date.now(),
    firing: alerts.filter(({ isResolved }) => !isResolved),
    resolved: alerts.filter(({ isResolved }) => isResolved),
  };
  expect((await (file.receivers[0] as MessageReceiver).send(message, NEVER)).problem).toBeUndefined();
  return requests[0]?.body;
}

/** @returns the first message of a Slack receiver. */
async function sendTheirs(alerts: readonly AlertNotice[], config: object): Promise<Record<string, unknown>> {
  const { address, requests } = await openMock(() => ({ status: 200, body: 'ok' }));
  const webhookUrl = `http://${address}`;
  const settings = {
    templates: saveTemplateFiles(),
    route: { receiver: 'r', group_by: ['alertname'], group_wait: '3s' },
    receivers: [{ name: 'r', slack_configs: [{ ...config, api_url: webhookUrl, send_resolved: true }] }],
  };
  const alertmanager = await startAlertmanager({ webhookUrl, settings });
  if (alertmanager.reason !== undefined) throw new Error(alertmanager.reason);
  onTestFinished(() => alertmanager.stop());
  const posted = alerts.map(({ labels, annotations, startsAtMs, endsAtMs, isResolved }) => ({
    labels,
    annotations,
    startsAt: new Date(startsAtMs),
    endsAt: isResolved ? new Date(endsAtMs) : undefined,
    generatorURL: 'https://example.com/rw/explore?query=up',
  }));
  const post = async (body: object): Promise<void> => {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' } };
    const response = await fetch(`${alertmanager.url}/api/v2/alerts`, {
      ...request,
      body: JSON.stringify(body),
    });
    expect(response.status).toBe(200);
  };
  // A group that begins with an old alert is sent at once, without the others. A recent alert opens it.
  await post([{ labels: alerts[0]?.labels }]);
  const listGroups = async () => (await fetch(`${alertmanager.url}/api/v2/alerts/groups`)).json();
  await expect.poll(listGroups, { timeout: 30_000 }).toHaveLength(1);
  await post(posted);
  await expect.poll(() => requests.length, { timeout: 30_000 }).toBeGreaterThan(0);
  return requests[0]!.body;
}

test.each(SEEDS)(
  "the templates of seed %i give Alertmanager's output",
  { timeout: 120_000 },
  async (seed) => {
    const random = new SeededRandom(seed);
    const alerts = generateAlerts(random);
    const defaults = new TemplateLibrary().names.map(
      (name) => `{{ template "${name}" ${/_list|instances/.test(name) ? '.Alerts' : '.'} }}`,
    );
    const generated = Array.from({ length: 5 }, () => generateTemplates(random)).flat();
    const texts = [...generated, ...defaults, ...FILE_CALLS];
    const ours = (await sendOurs(alerts, { type: 'webhook', body: texts, max_length: 16_000 })) as string[];
    const { attachments } = await sendTheirs(alerts, {
      fields: texts.map((value) => ({ title: 't', value })),
    });
    const [{ fields }] = attachments as [{ fields: { value?: string }[] }];
    expect(fields).toHaveLength(texts.length);
    const results = texts.map((text, i) => ({ text, ours: ours[i], theirs: fields[i]?.value ?? '' }));
    expect(results.filter((result) => result.ours !== result.theirs)).toEqual([]);

    const body = texts.map((text) => text.replaceAll('.Round ', '.Truncate '));
    const planted = await sendOurs(alerts, { type: 'webhook', body, max_length: 16_000 });
    expect(planted, 'the cases miss a planted bug in rounding').not.toEqual(ours);
  },
);

test("Slack's fields give Alertmanager's message", { timeout: 120_000 }, async () => {
  const alerts = generateAlerts(new SeededRandom(1), ['disk is full', 'é']);
  const theirs = await sendTheirs(alerts, SLACK);
  const ours = await sendOurs(alerts, { type: 'slack', ...SLACK });
  expect(ours).toEqual({ ...theirs, unfurl_links: false, unfurl_media: false });
});
