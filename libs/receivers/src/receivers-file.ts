/** Reads the file of `--receivers`. docs/reference/notifications.md describes its format. */
import { dirname, resolve } from 'node:path';
import type { Receiver } from '@ringwatch/alerting';
import { Fault } from '@ringwatch/kernel';
import { YamlTree, type Entry } from '@ringwatch/yaml-tree';
import { emailSender, TLS_MODES, type EmailSettings } from './email.ts';
import { ReceiverFields } from './receiver-fields.ts';
import { slackSender } from './slack.ts';
import { readSecret, readSecretUrl, readText } from './text-file.ts';

const TYPES = ['slack', 'email', 'webhook', 'heartbeat'] as const;
const RECEIVERS_MAX = 32;
const RECIPIENTS_MAX = 100;
const ERRORS_MAX = 10;
const IMPLICIT_TLS_PORT = 465;
const ADDRESS = String.raw`[^\s<>@,;"\u2018-\u201f]+@[\p{L}\p{N}.-]+`;
const MAILBOX = new RegExp(
  String.raw`^(?:${ADDRESS}|(?:[^<>@,;"\p{Cc}]*|"[^"\p{Cc}]*" *)<${ADDRESS}>)$`,
  'u',
);

/** @throws {Fault} `invalid_argument`, reason `receivers_invalid`. */
export async function readReceiversFile(path: string): Promise<Receiver[]> {
  const text = await readText(path, `the receivers file ${path}`).catch((error: Error) => {
    throw invalid(error.message);
  });
  const tree = new YamlTree(text);
  const receivers: Receiver[] = [];
  for (const entry of entriesOf(tree)) {
    const fields = new ReceiverFields(tree, entry, dirname(resolve(path)));
    const receiver = await readReceiver(fields);
    if (receiver === undefined) continue;
    fields.refuseUnknown();
    if (receivers.some(({ name }) => name === receiver.name))
      fields.fail('name', 'another receiver has this name; choose a unique name');
    receivers.push(receiver);
  }
  if (tree.errors.length === 0) return receivers;
  const errors = tree.errors.toSorted((a, b) => a.line - b.line).slice(0, ERRORS_MAX);
  throw invalid(errors.map(({ line, message }) => `${path}:${line}: ${message}`).join('\n'));
}

function entriesOf(tree: YamlTree): Entry[] {
  if (tree.errors.length > 0) return [];
  const [root, second] = tree.roots;
  if (second !== undefined) tree.fail(second.line, 'a second YAML document starts here; merge the documents');
  const fields = tree.fields(root, 'the file');
  const other = [...fields].find(([name]) => name !== 'receivers')?.[1];
  if (other !== undefined || fields.get('receivers')?.node === undefined) {
    tree.fail(other?.line ?? 1, 'the file must have only the key "receivers", with a list of receivers');
    return [];
  }
  const entries = tree.list(fields.get('receivers'), 'receivers');
  if (entries.length > RECEIVERS_MAX)
    tree.fail(1, `the file has ${entries.length} receivers, and the limit is ${RECEIVERS_MAX}`);
  return entries.slice(0, RECEIVERS_MAX);
}

async function readReceiver(fields: ReceiverFields): Promise<Receiver | undefined> {
  const name = fields.text('name');
  if (!/^[\p{L}\p{M}\p{N}_. -]{0,64}$/u.test(name))
    fields.fail('name', 'name must be up to 64 letters, digits, spaces, dots, dashes and underscores');
  const kind = fields.choice('type', TYPES);
  if (kind === undefined) return undefined;
  const readUrl = (): Promise<() => Promise<string>> => fields.secret('url_file', readSecretUrl);
  if (kind === 'heartbeat') return { kind, name, url: await readUrl() };
  const filter = fields.filter('matchers');
  if (kind === 'webhook') return { kind, name, filter, url: await readUrl() };
  const email = kind === 'email' ? await readEmail(fields) : undefined;
  return {
    kind: 'message',
    name,
    filter,
    destination: JSON.stringify([name, email?.to.toSorted()]),
    send: email === undefined ? slackSender(await readUrl()) : emailSender(email),
    groupWaitMs: fields.durationMs('group_wait', { usual: '30s', min: '0s', max: '1h' }),
    groupIntervalMs: fields.durationMs('group_interval', { usual: '5m', min: '0s', max: '1h' }),
    repeatIntervalMs: fields.durationMs('repeat_interval', { usual: '4h', min: '1m', max: '30d' }),
  };
}

async function readEmail(fields: ReceiverFields): Promise<EmailSettings> {
  const server = fields.text('server');
  const [, name, ipv6 = '', digits] = /^(?:([\w.-]+)|\[([\da-f:]+)\]):(\d+)$/i.exec(server) ?? [];
  const port = Number(digits);
  if (server !== '' && !(port >= 1 && port <= 65_535))
    fields.fail('server', 'server must be HOST:PORT, such as smtp.example.com:587');
  const from = fields.text('from');
  if (from !== '' && !MAILBOX.test(from)) fields.fail('from', 'from must be one e-mail address');
  const to = fields.texts('to');
  if (to.length > RECIPIENTS_MAX || !to.every((address) => MAILBOX.test(address)))
    fields.fail(
      'to',
      `to must be one e-mail address, or a list of up to ${RECIPIENTS_MAX}: [a@example.com, …]`,
    );
  const givenTls = fields.has('tls') ? fields.choice('tls', TLS_MODES) : undefined;
  const tls = givenTls ?? (port === IMPLICIT_TLS_PORT ? 'implicit' : 'starttls');
  const hasLogin = fields.has('username') || fields.has('password_file');
  const login = hasLogin
    ? { user: fields.text('username'), readPassword: await fields.secret('password_file', readSecret) }
    : undefined;
  return { host: name ?? ipv6, port, tls, from, to, login };
}

function invalid(detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason: 'receivers_invalid' });
}
