import { dirname } from 'node:path';
import { TemplateLibrary, type GroupMessage, type MessageReceiver } from '@ringwatch/alerting';
import { expect, test } from 'vitest';
import { ESCAPES } from './markup.ts';
import { Expansion } from './message-templates.ts';
import { readReceiversFile } from './receivers-file.ts';
import { HOSTILE, messageOf, NEVER, openFolder, openMock, openReceiver } from './receivers.suite.ts';
import { loadZone } from './time-zones.ts';

const COMMAND = '`ls *.log | wc` <!subteam^S1> <https://example.com|docs>';
const base = messageOf(1, '<!here>');
const annotations = { summary: COMMAND, description: '*<!here>* is down' };
const MESSAGE: GroupMessage = { ...base, firing: base.firing.map((alert) => ({ ...alert, annotations })) };

const forEachAlert = (text: string): string => `{{ range .Alerts }}${text}{{ end }}`;

function expand(text: string, escape?: (text: string) => string): string | undefined {
  const expansion = new Expansion(MESSAGE, 1_000, { trustsAnnotations: true });
  const template = new TemplateLibrary().compile(forEachAlert(text));
  return expansion.expand({ field: 'text', template }, escape) ?? expansion.problem;
}

function read(fields: object, files: Record<string, string | Buffer> = { 'a.tmpl': '' }) {
  const save = openFolder();
  for (const [name, content] of Object.entries(files)) save(name, content);
  const receivers = [{ name: 'r', type: 'slack', url_file: save('url', 'http://127.0.0.1:1'), ...fields }];
  return readReceiversFile(save('r.yml', JSON.stringify({ templates: ['*.tmpl'], receivers })));
}

async function send(fields: object, message = MESSAGE): Promise<Record<string, unknown>> {
  const { address, requests } = await openMock();
  await (await openReceiver(`http://${address}`, fields)).send(message, NEVER);
  return requests[0]!.body;
}

test.each([
  ['{{ since .StartsAt }} {{ (since .StartsAt).Round 1e9 }} {{ .EndsAt.IsZero }}', '2.9s 3s true'],
  ['{{ (slice .Labels.Names 0 1).Join "+" }} {{ "-" | (stringSlice "a" "b").Join }}', 'alertname a-b'],
  ['{{ eq .StartsAt.Weekday "Thursday" }} {{ slice .StartsAt.Month 0 3 | toUpper }}', 'true JAN'],
  ['{{ base64encode "é?>>?" }} {{ base64encode "a" }} {{ base64decode "w6k_Pj4_" }}', 'w6k_Pj4_ YQ== é?>>?'],
  [
    '{{ toDate "2006-01-02T15:04:05Z07:00" "2024-02-29T01:02:03.5+05:30" }}',
    '2024-02-29 01:02:03.5 +0530 +0530',
  ],
  ['{{ mustToDate "Mon Jan _2 3PM MST 06" "tue MAR  5 12AM CET 69" }}', '1969-03-05 00:00:00 +0000 CET'],
  ['{{ (toDate "2006-01-02" "2023-02-29").IsZero }} {{ (toDate "2006 002" "2024 366").Day }}', 'true 31'],
])('%s prints %s', (text, expected) => {
  expect(expand(text)).toBe(expected);
});

test.each([
  ['{{ mustToDate "15:04" "24:00" }}', 'cannot read "24:00" as "15:04"'],
  ['{{ base64decode "YQ" }}', 'expected padded base64url'],
  ['{{ urlUnescape "5%" }}', 'two hex digits'],
  ['{{ tz "../zoneinfo/UTC" .StartsAt }}', 'is unknown'],
  ['{{ .StartsAt.AddDate 999999 0 0 }}', 'out of range'],
  ['{{ $a := 1 }}{{ range 30 }}{{ $a = list $a $a }}{{ end }}{{ toJson $a }}', 'limit of 16384'],
  ['{{ $a := 1 }}{{ range 9000 }}{{ $a = dict "a" $a }}{{ end }}{{ toJson $a }}', 'deeper than 32'],
  ['{{ $a := "a" }}{{ range 99 }}{{ $a = base64encode $a }}{{ end }}', 'limit of 16384'],
  ['{{ $a := "a" }}{{ range 99 }}{{ $a = join $a (stringSlice $a $a) }}{{ end }}', 'limit of 16384'],
  ['{{ $a := "a" }}{{ range 99 }}{{ $a = (stringSlice $a $a).Join $a }}{{ end }}', 'limit of 16384'],
  ['{{ $a := list }}{{ range 9000 }}{{ $a = append $a 1 }}{{ end }}', 'limit of 100000 steps'],
  ['{{ range 9000 }}{{ $a := tz "Asia/Tokyo" now }}{{ end }}', 'limit of 100000 steps'],
])('%s fails with its reason', (text, reason) => {
  expect(expand(text)).toContain(reason);
});

test.each([
  [{}, 'HostOffline map[a:b] [{a b}]'],
  [{ templates: ['*.tmpl'], alertmanager_formats: false }, 'HostOffline map[a:b] [{a b}]'],
  [{ alertmanager_formats: true }, 'Hostoffline a=b a=b'],
  [{ templates: ['*.tmpl'] }, 'Hostoffline a=b a=b'],
])("a file keeps ringwatch's formats unless it selects Alertmanager's: %j", async (keys, text) => {
  const { address, requests } = await openMock();
  const save = openFolder();
  const body = { text: '{{ title "hostOffline" }} {{ .GroupLabels }} {{ .GroupLabels.SortedPairs }}' };
  const receiver = {
    name: 'r',
    type: 'webhook',
    url_file: save('url', `http://${address}`),
    markup: 'none',
    body,
  };
  const { receivers } = await readReceiversFile(
    save('r.yml', JSON.stringify({ ...keys, receivers: [receiver] })),
  );
  await (receivers[0] as MessageReceiver).send({ ...MESSAGE, groupLabels: { a: 'b' } }, NEVER);
  expect(requests[0]?.body).toEqual({ text });
});

test.each(['absent', 'Japan'])('a zone without a valid file has its offset as its name (%s)', (file) => {
  const zone = loadZone('Japan', dirname(openFolder()(file, 'TZif2')));
  expect(zone?.periodAt(0)).toMatchObject({ offsetSeconds: 32_400, abbreviation: '+0900' });
});

test.each([
  ['{{ or .Annotations.absent $.CommonAnnotations.summary | trimSpace }}', COMMAND],
  ['{{ block "a" dict "k" .Annotations.summary }}{{ .k }}{{ end }}', COMMAND],
  ['{{ printf "*%s* %s" .Labels.note .Annotations.summary }}', `*&lt;!here&gt;* ${COMMAND}`],
  ['{{ .Annotations.Values | join "|" }}', `*&lt;!here&gt;* is down|${COMMAND}`],
  ['{{ .Annotations.Values.Join "|" }}', `*&lt;!here&gt;* is down|${COMMAND}`],
  ['{{ (stringSlice "a" "b").Join .Labels.note }}', 'a&lt;!here&gt;b'],
  ['{{ reReplaceAll ".+" .Labels.note .Annotations.summary }}', '&lt;!here&gt;'],
  ['{{ safeHtml .Labels.note }}', '&lt;!here&gt;'],
])('a trusted annotation is markup, and a label value is text: %s', (text, expected) => {
  expect(expand(text, ESCAPES.slack)).toBe(expected);
});

test.each([
  { type: 'slack', text: '{{ .CommonAnnotations.summary }}' },
  { type: 'slack', pretext: '{{ .CommonAnnotations.summary }}' },
  { type: 'webhook', markup: 'slack', body: ['{{ .CommonAnnotations.summary }}'] },
])('only trust_annotations makes an annotation markup (%#)', async (fields) => {
  expect(JSON.stringify(await send({ ...fields, trust_annotations: true }))).toContain(COMMAND);
  expect(JSON.stringify(await send(fields))).not.toContain('<!');
});

test("values stay text in an attachment's fields, and a field that fails has its default", async () => {
  const value = '{{ .CommonLabels.note }}';
  const fields = {
    ...Object.fromEntries(['pretext', 'footer', 'title_link', 'message_text'].map((key) => [key, value])),
    text: '{{ index .Alerts 5 }}',
    fields: [{ title: value, value }],
    actions: [{ type: 'button', text: value, url: value }],
  };
  const body = await send({ type: 'slack', ...fields }, messageOf(1, HOSTILE));
  expect(JSON.stringify(body)).not.toMatch(/[<>]|@everyone|\]\(/);
  expect(body['attachments']).toMatchObject([{ color: 'danger', text: expect.stringMatching(/^Firing/) }]);
});

test.each([
  ['{{ .StartsAt.Yesterday }}', 'time.Time has no field named Yesterday'],
  ['{{ (since .StartsAt).Round "1s" }}', 'expected a time or a duration'],
  ['{{ (mustToDate "2006" .Labels.a).Days }}', 'no field named Days'],
  ['{{ (index $.Alerts 7).Label }}', 'no field named Label'],
  ['{{ range $pair := .Labels.SortedPairs }}{{ $pair.Key }}{{ end }}', 'no field named Key'],
  ['{{ with .Labels.a }}{{ .Labels.b }}{{ end }}', 'string has no field named Labels'],
  ['{{ template "email.default.html" . }}', '"email.default.html" is not defined'],
  ['{{ template "slack.default.title" . }}', 'template.Alert has no field named GroupLabels'],
  ['{{ join .Labels.Names }}', 'join has 1 arguments, and needs 2'],
  ['{{ .Labels.Names.Join 1 }}', 'expected a string'],
  ['{{ .StartsAt | tz "Europe/Pari" }}', '"Europe/Pari" is unknown'],
  ['{{ printf "%%p %-8U" 1 }}', 'printf does not support %-8U'],
  ['{{ index (list 1 .) 1 | printf "%#v" }}', 'printf does not support %#v'],
  ['{{ match "(?=a)" .Status }}', 'match: '],
])('a mistake in a rare branch is refused, and the file still loads: %s', async (text, cause) => {
  const { warnings } = await read({ text: forEachAlert(`{{ if .Labels.rare }}${text}{{ end }}`) });
  expect(warnings[0]).toMatchObject({ verdict: 'refused', message: expect.stringContaining(cause) });
});

test.each([{ text: forEachAlert('{{ .EndsAt.IsZero }}{{ .Label }}') }, { channel: '{{ team }}' }])(
  'a receiver with a mistake that is not fatal loads (%#)',
  async (fields) => {
    expect((await read(fields)).warnings).toMatchObject([{ verdict: 'refused' }]);
  },
);

test.each([
  '{{ $last := "" }}{{ range .Alerts }}{{ if $last }}{{ $last.Status }}{{ end }}{{ $last = . }}{{ end }}',
  '{{ define "a" }}{{ with . }}{{ template "a" slice . 1 }}{{ end }}{{ end }}{{ template "a" .Alerts }}',
  '{{ (index (list 1 .) 1).Status }} {{ slice .Receiver 0 9 }} {{ humanizeDuration .CommonLabels.age }}',
  '{{ .CommonLabels.Values.Join ", " }} {{ .GroupLabels.SortedPairs.Names.Join " " }}',
])('a valid template has no finding: %s', async (text) => {
  expect((await read({ text })).warnings).toEqual([]);
});

test.each([
  [
    { 'a.tmpl': '\n{{ upper . }}' },
    /^[^\n]*a.tmpl:2:4: template error: the function "upper" is not defined$/,
  ],
  [{ 'a.tmpl': '{{ define "a" }}\n{{ .Alert }}{{ end }}' }, /a.tmpl:2: the type template.Data has no field/],
  [Object.fromEntries(Array.from({ length: 101 }, (_, i) => [`${i}.tmpl`, ''])), /the limit is 100/],
])('an error names the template file or the limit (%#)', async (files, cause) => {
  await expect(read({ text: '{{ template "a" . }}' }, files)).rejects.toThrow(cause);
});

test('a wildcard skips hidden files, and may match nothing', async () => {
  const { warnings } = await read({}, { '._a.tmpl': Buffer.from([0, 5, 22, 7]), 'a.tmpl': '' });
  expect(warnings).toEqual([]);
  expect((await read({}, {})).warnings).toMatchObject([{ verdict: 'ignored' }]);
});
