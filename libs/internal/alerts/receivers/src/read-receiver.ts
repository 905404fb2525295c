/** Reads one item of `receivers`. */
import type { MessageReceiver, Receiver } from '@ringwatch/alerting';
import { parseHostPort } from '@ringwatch/kernel';
import type { HttpSettings } from '@ringwatch/scrape';
import { readHttp, readTls } from '@ringwatch/scrape/prometheus';
import { emailSender, TLS_MODES, type EmailSettings } from './email.ts';
import { MARKUPS } from './markup.ts';
import type { MessageTemplates } from './message-templates.ts';
import { findGroupingRisk, INCIDENT_GROUPING, PAGERDUTY_URL, pagerDutySender } from './pagerduty.ts';
import { toPost, type Endpoint } from './post-json.ts';
import { readSlack } from './read-slack.ts';
import type { ReceiverFields } from './receiver-fields.ts';
import { slackSender } from './slack.ts';
import { readSecret, readSecretUrl } from './text-file.ts';
import { webhookSender } from './webhook.ts';

/** The settings that the receivers of a file share. */
export interface ReceiverDefaults {
  readonly http: HttpSettings;
  readonly externalLabels: Readonly<Record<string, string>>;
}

type Sender = Pick<MessageReceiver, 'send'> & { readonly recipients?: readonly string[] | undefined };

const TYPES = ['slack', 'email', 'pagerduty', 'webhook', 'heartbeat'] as const;
const OTHER_SERVICES = 'Teams, Telegram and Discord are webhooks with a body';
const OTHER_FORMS =
  "Alertmanager's lists, such as slack_configs, are not supported: move their fields into the receiver";
/** A webhook with one of these fields gets whole groups instead of each change. */
const GROUPING_FIELDS = ['body', 'group_by', 'group_wait', 'group_interval', 'repeat_interval'];
const ALL_LABELS = '...';
const GROUP_LABELS_MAX = 64;
const RECIPIENTS_MAX = 100;
const IMPLICIT_TLS_PORT = 465;
const ADDRESS = String.raw`[^\s<>@,;"\u2018-\u201f]+@[\p{L}\p{N}.-]+`;
const MAILBOX = new RegExp(
  String.raw`^(?:${ADDRESS}|(?:[^<>@,;"\p{Cc}]*|"[^"\p{Cc}]*" *)<${ADDRESS}>)$`,
  'u',
);

export async function readReceiver(
  fields: ReceiverFields,
  defaults: ReceiverDefaults,
): Promise<Receiver | undefined> {
  const name = fields.text('name');
  if (!/^[\p{L}\p{M}\p{N}_. -]{0,64}$/u.test(name))
    fields.fail('name', 'name must be up to 64 letters, digits, spaces, dots, dashes and underscores');
  const type = fields.choice('type', TYPES, fields.has('type') ? OTHER_SERVICES : OTHER_FORMS);
  if (type === undefined) return undefined;
  if (type === 'heartbeat') return { kind: type, name, post: toPost(await readEndpoint(fields, defaults)) };
  const shared = {
    name,
    filter: fields.filter('matchers'),
    sendsResolved: fields.flag('send_resolved', true),
  };
  if (type === 'webhook' && GROUPING_FIELDS.filter((field) => fields.has(field)).length === 0)
    return { kind: type, ...shared, post: toPost(await readEndpoint(fields, defaults)) };
  const { send, recipients } = await readSender(type, fields, defaults);
  const opensIncidents = type === 'pagerduty' && !fields.has('group_by');
  const { groupBy, groupsMax } = opensIncidents ? INCIDENT_GROUPING : { groupBy: readGroupBy(fields) };
  return {
    kind: 'message',
    ...shared,
    // PagerDuty knows a group by its labels, so other groups are another destination.
    destination: JSON.stringify([name, type, recipients, type === 'pagerduty' ? groupBy : undefined]),
    send,
    groupBy,
    groupsMax,
    hint: type === 'pagerduty' ? findGroupingRisk({ groupBy, filter: shared.filter }) : undefined,
    groupWaitMs: fields.durationMs('group_wait', { usual: '30s', min: '0s', max: '1h' }),
    groupIntervalMs: fields.durationMs('group_interval', { usual: '5m', min: '0s', max: '1h' }),
    repeatIntervalMs: fields.durationMs('repeat_interval', { usual: '4h', min: '1m', max: '30d' }),
  };
}

async function readSender(
  type: Exclude<(typeof TYPES)[number], 'heartbeat'>,
  fields: ReceiverFields,
  defaults: ReceiverDefaults,
): Promise<Sender> {
  switch (type) {
    case 'email': {
      const settings = await readEmail(fields);
      return { send: emailSender(settings), recipients: settings.to.toSorted() };
    }
    case 'slack': {
      const settings = { ...(await readEndpoint(fields, defaults)), ...readSlack(fields) };
      const { channel } = settings;
      return { send: slackSender(settings), recipients: channel === undefined ? undefined : [channel] };
    }
    case 'pagerduty': {
      const readRoutingKey = await fields.secret('routing_key_file', readSecret);
      const url = fields.optionalText('url') ?? PAGERDUTY_URL;
      if (!/^https?:\/\//i.test(url) || !URL.canParse(url))
        fields.fail('url', `url must be an address such as ${PAGERDUTY_URL}`);
      const endpoint = {
        readUrl: async () => url,
        http: fields.section('http_config', readHttp) ?? defaults.http,
      };
      const templates = readTemplates(fields, 'pagerduty.default.description');
      return { send: pagerDutySender({ ...defaults, ...endpoint, ...templates, readRoutingKey }) };
    }
    case 'webhook': {
      const body = fields.body('body');
      const markup = (fields.has('markup') && fields.choice('markup', MARKUPS)) || 'none';
      const lengthMax = fields.count('max_length', { usual: 4_000, min: 500, max: 16_000 });
      const trustsAnnotations = fields.flag('trust_annotations', false);
      const endpoint = await readEndpoint(fields, defaults);
      return { send: webhookSender({ ...endpoint, body, markup, lengthMax, trustsAnnotations }) };
    }
  }
}

async function readEndpoint(fields: ReceiverFields, defaults: ReceiverDefaults): Promise<Endpoint> {
  const readUrl = await fields.secret('url_file', readSecretUrl);
  return { readUrl, http: fields.section('http_config', readHttp) ?? defaults.http };
}

function readTemplates(fields: ReceiverFields, defaultTitle: string): MessageTemplates {
  return { title: fields.template('title', defaultTitle), text: fields.template('text') };
}

function readGroupBy(fields: ReceiverFields): MessageReceiver['groupBy'] {
  const names = fields.optionalTexts('group_by') ?? ['alertname'];
  if (names.length === 1 && names[0] === ALL_LABELS) return 'all';
  if (names.length > GROUP_LABELS_MAX || names.some((name) => name === ALL_LABELS || !/^[^\s,]+$/.test(name)))
    fields.fail(
      'group_by',
      `group_by must be up to ${GROUP_LABELS_MAX} label names, such as [alertname, job], or ['...']`,
    );
  return names.toSorted();
}

async function readEmail(fields: ReceiverFields): Promise<EmailSettings> {
  const server = fields.text('server');
  const { host, port } = parseHostPort(server) ?? { host: '', port: 0 };
  if (server !== '' && (port === 0 || !/^[\w.:-]+$/.test(host)))
    fields.fail('server', 'server must be HOST:PORT, such as smtp.example.com:587');
  const from = fields.text('from');
  if (from !== '' && !MAILBOX.test(from)) fields.fail('from', 'from must be one e-mail address');
  const to = fields.texts('to');
  if (to.length > RECIPIENTS_MAX || !to.every((address) => MAILBOX.test(address)))
    fields.fail(
      'to',
      `to must be one e-mail address, or a list of up to ${RECIPIENTS_MAX}: [a@example.com, …]`,
    );
  const hello = fields.optionalText('hello');
  if (hello && !/^[\w.:[\]-]{1,253}$/.test(hello))
    fields.fail('hello', 'hello must be a domain name, such as monitor.example.com');
  const givenTls = fields.has('tls') ? fields.choice('tls', TLS_MODES) : undefined;
  const tls = givenTls ?? (port === IMPLICIT_TLS_PORT ? 'implicit' : 'starttls');
  const tlsConfig = fields.section('tls_config', readTls) ?? {};
  const hasLogin = fields.has('username') || fields.has('password_file');
  const login = hasLogin
    ? { user: fields.text('username'), readPassword: await fields.secret('password_file', readSecret) }
    : undefined;
  const templates = readTemplates(fields, 'email.default.subject');
  return { host, port, tls, tlsConfig, hello, from, to, login, ...templates };
}
