import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { MessageReceiver } from '@ringwatch/alerting';
import { SMTPServer, type SMTPServerOptions } from 'smtp-server';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { readReceiversFile } from './receivers-file.ts';
import { messageOf, NEVER } from './receivers.suite.ts';

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-receivers-'));
afterAll(() => rmSync(folder, { recursive: true }));

function save(name: string, text: string | Buffer): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

const read = async (...receivers: object[]) =>
  (await readReceiversFile(save('r.yml', JSON.stringify({ receivers }, undefined, 1)))).receivers;
const SLACK = { name: 'chat', type: 'slack', url_file: 'url' };
const MAIL = {
  name: 'mail',
  type: 'email',
  server: '127.0.0.1:25',
  from: 'ringwatch <rw@example.com>',
  to: 'ops@example.com',
};
save('url', Buffer.from('\uFEFFhttps://example.com/SECRET\r\n', 'utf16le'));
save('quoted', '"https://example.com/SECRET"');

test("the defaults are Alertmanager's, and paths are relative to the file", async () => {
  const [slack] = await read({ ...SLACK, matchers: ['severity=critical', 'team=~"a|b"'] });
  expect(slack).toMatchObject({
    groupWaitMs: 30_000,
    groupIntervalMs: 300_000,
    repeatIntervalMs: 14_400_000,
  });
  expect(['a', 'c'].map((team) => slack?.filter?.matches({ severity: 'critical', team }))).toEqual([
    true,
    false,
  ]);
});

test.each([[[]], [['{}']]])('the matchers %j accept every alert', async (matchers) => {
  expect(await read({ ...SLACK, matchers })).toMatchObject([{ filter: undefined }]);
});

test.each([
  [{ ...SLACK, url: 'https://example.com/SECRET' }, 'r.yml:7: unknown field "url"; put the secret in a file'],
  [{ ...SLACK, url_file: 'https://example.com/SECRET' }, 'must be the path of a file'],
  [{ ...SLACK, api_url: 'https://example.com/SECRET' }, 'name a file with the URL in url_file'],
  [{ ...SLACK, mute_time_intervals: ['nights'] }, 'time intervals are not supported; schedule a silence'],
  [{ ...SLACK, continue: true }, 'every receiver gets each alert'],
  [{ ...SLACK, url_file: 'quoted' }, 'without quotes'],
  [{ ...SLACK, type: 'teams' }, 'one of slack, email'],
  [{ ...SLACK, matchers: null }, 'matchers needs a value'],
  [{ ...SLACK, group_wait: 30 }, 'such as 30s'],
  [
    { ...MAIL, username: 'rw', password_file: 'SECRET' },
    'cannot read password_file: the file does not exist',
  ],
  [{ ...SLACK, group_by: 'a, b' }, 'such as [alertname, job]'],
  [{ ...SLACK, title: '{{ .Status' }, 'r.yml:7: title: 1:'],
  [{ ...SLACK, title: '{{ .CommonLables.job }}' }, 'has no field named CommonLables'],
  [{ ...SLACK, text: '{{ range .Alerts }}{{ .Label.job }}{{ end }}' }, 'has no field named Label'],
  [{ ...SLACK, title: '{{ template "slack.team.title" . }}' }, '"slack.team.title" is not defined'],
  [{ ...SLACK, actions: [{ type: 'button', text: 'a' }] }, 'an action needs a url or a name'],
  [{ ...SLACK, fields: [{ title: 'a', text: 'b' }] }, 'value needs a value'],
  [{ ...SLACK, proxy_url: 'http://u:SECRET@a' }, 'put it under http_config'],
  [{ name: 'a', slack_configs: [] }, 'such as slack_configs, are not supported'],
  [{ ...SLACK, text: '{{ query "up" }}' }, 'the function "query" is not defined'],
  [
    { ...SLACK, http_config: { proxy_url: 'socks5://u:SECRET@a' } },
    'http_config.proxy_url: SOCKS is not supported',
  ],
  [
    { ...SLACK, http_config: { proxy_url: 'ftp://u:SECRET@a' } },
    'http_config.proxy_url: expected an http://',
  ],
  [{ ...SLACK, http_config: { proxy: 'SECRET' } }, 'http_config.proxy: unknown setting'],
  [{ ...SLACK, type: 'webhook', body: '{"text": "x"}' }, 'body must be a mapping'],
  [
    { name: 'p', type: 'pagerduty', routing_key: 'SECRET' },
    'put the secret in a file, and set routing_key_file',
  ],
  [{ ...MAIL, server: 'smtp://rw:SECRET@example.com' }, 'HOST:PORT'],
  [{ ...MAIL, to: 'a@example.com\nBcc: b@example.com' }, 'to must be'],
])('an error names its cause and no secret (%#)', async (receiver, cause) => {
  const message = await read(receiver).catch(String);
  expect(message).toContain(cause);
  expect(message).not.toContain('SECRET');
});

test.each([
  ['```yaml\nreceivers: []\n```', ':1: invalid YAML: remove the Markdown fence'],
  ['route: {receiver: a}\nreceivers: []', ':1: routing trees and alertmanager.yml are not supported'],
  [
    'receivers: [{name: a, type: webhook, url_file: url, body: {text: {{ .Title }} }}]',
    'put the template in quotes',
  ],
  [
    'receivers: []\ntime_intervals: []',
    ':2: unknown field "time_intervals"; time intervals are not supported',
  ],
  ['receivers: []\ninhibit_rules: [{source_matcher: a=b}]', ':2: unknown field "source_matcher"'],
  ['receivers:\n- name:\u00A0a\n  type: slack', ':2: invalid YAML: use an ordinary space'],
])('a pasted file is refused with its cause (%#)', async (text, cause) => {
  await expect(readReceiversFile(save('pasted.yml', text))).rejects.toThrow(cause);
});

async function mailTo(options: SMTPServerOptions, fields: object) {
  const server = new SMTPServer({
    disableReverseLookup: true,
    authOptional: true,
    allowInsecureAuth: true,
    ...options,
  });
  server.on('error', () => undefined);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close());
  const [receiver] = await read({
    ...MAIL,
    server: `127.0.0.1:${(server.server.address() as AddressInfo).port}`,
    ...fields,
  });
  return (signal = NEVER) => (receiver as MessageReceiver).send(messageOf(1, 'Down'), signal);
}

test('a refused login is reported without the password, and a new password needs no restart', async () => {
  const send = await mailTo(
    {
      onAuth: ({ password }, _, done) =>
        password === 'new' ? done(null, { user: 'rw' }) : done(new Error(String(password))),
    },
    { tls: 'none', username: 'rw', password_file: save('password', 'SECRET\n') },
  );
  await expect(send()).rejects.toThrow(
    /^the mail server refused AUTH PLAIN with status 535; check username and password_file$/,
  );
  save('password', 'new\n');
  expect((await send()).problem).toBeUndefined();
});

test.each([
  [{ disabledCommands: ['STARTTLS'] }, {}, 'refused STARTTLS'],
  [{}, {}, 'certificate'],
  [{}, { tls: 'implicit' }, 'does not start with TLS'],
])('no mail is sent without verified TLS (%#)', async (options, fields, cause) => {
  await expect((await mailTo(options, fields))()).rejects.toThrow(cause);
});

test('a refused recipient is reported, and the others get the message', async () => {
  const send = await mailTo(
    { onRcptTo: ({ address }, _, done) => done(address.startsWith('old') ? new Error('unknown') : null) },
    { tls: 'none', to: ['old@example.com', 'ops@example.com'] },
  );
  expect(await send()).toEqual({
    problem: expect.stringContaining('refused 1 of the recipients: status 550 unknown'),
  });
});

test('a recipient that is deferred is retried alone', async () => {
  const tried: string[] = [];
  const busy = Object.assign(new Error('try later'), { responseCode: 451 });
  const onRcptTo: SMTPServerOptions['onRcptTo'] = ({ address }, _, done) =>
    done(tried.push(address) === 1 ? busy : null);
  const send = await mailTo({ onRcptTo }, { tls: 'none', to: ['busy@example.com', 'ops@example.com'] });
  const { retry } = await send();
  expect(await retry?.(NEVER)).toEqual({});
  expect(tried).toEqual(['busy@example.com', 'ops@example.com', 'busy@example.com']);
});

test('a relay gets the name in hello, over TLS with its own settings', async () => {
  const sessions: object[] = [];
  const onMailFrom: SMTPServerOptions['onMailFrom'] = (_, session, done) => {
    sessions.push({ ...session });
    done();
  };
  const fields = { hello: 'monitor.example.com', tls_config: { insecure_skip_verify: true } };
  await (
    await mailTo({ onMailFrom }, fields)
  )();
  expect(sessions).toMatchObject([{ hostNameAppearsAs: 'monitor.example.com', secure: true }]);
});

test('the signal ends a request to a silent server', async () => {
  const end = new AbortController();
  const send = await mailTo({ onMailFrom: () => end.abort() }, { tls: 'none' });
  await expect(send(end.signal)).rejects.toThrow(/abort/i);
});

test("a switch takes the words of YAML 1.1, as Alertmanager's do", async () => {
  const readSwitch = async (word: string) =>
    (await read({ ...SLACK, send_resolved: word }))[0]?.sendsResolved;
  expect(await readSwitch('Yes')).toBe(true);
  expect(await readSwitch('off')).toBe(false);
  await expect(readSwitch('maybe')).rejects.toThrow('send_resolved must be one of true, false');
});
