/** The entries of a targets file and of a receivers file. */

export const EXAMPLE_TARGET = { address: 'localhost:9100', job: 'node' };
const DEFAULT_PATH = '/metrics';

/** A group in Prometheus' file_sd format. `address` is `host:port` or a URL. */
export function targetSnippet(address: string, job: string): string {
  const [, scheme = 'http', host = '', path = DEFAULT_PATH, query] =
    /^(?:(https?):\/\/)?([^/?]*)(\/[^?]*)?(?:\?(.*))?$/is.exec(address) ?? [];
  const labels = [['job', job]];
  if (scheme.toLowerCase() === 'https') labels.push(['__scheme__', 'https']);
  if (path !== DEFAULT_PATH && path !== '/') labels.push(['__metrics_path__', path]);
  for (const [name, value] of new Map(new URLSearchParams(query))) labels.push([`__param_${name}`, value]);
  const pairs = labels.map((pair) => `    ${pair.map(quoteYaml).join(': ')}\n`);
  return `- targets: [${quoteYaml(host)}]\n  labels:\n${pairs.join('')}`;
}

/** An empty field is omitted. */
export interface CheckFields {
  readonly url: string;
  /** One or more statuses. */
  readonly status: string;
  readonly contains: string;
  readonly caFile: string;
}

/** Completes an address: `host:port` is a TCP check, a port with a path is HTTP, and the rest is HTTPS. */
export function checkUrlOf(address: string): string {
  if (address.includes('://')) return address;
  const [, port, path] = /^[^/]*:(\d+)(\/.*)?$/s.exec(address) ?? [];
  if (port === undefined || port === '443') return `https://${address}`;
  return `${path === undefined ? 'tcp' : 'http'}://${address}`;
}

export function checkSnippet({ url, status, contains, caFile }: CheckFields): string {
  const lines = [`- checks: [${quoteYaml(url)}]`];
  const words = status.split(/[\s,]+/).filter(Boolean);
  const statuses = words.map((word) => (/^\d+$/.test(word) ? word : quoteYaml(word))).join(', ');
  if (words.length > 0) lines.push(`  status: ${words.length === 1 ? statuses : `[${statuses}]`}`);
  if (contains !== '') lines.push(`  contains: ${quoteYaml(contains)}`);
  if (caFile.trim() !== '') lines.push(`  ca_file: ${quoteYaml(caFile.trim())}`);
  return `${lines.join('\n')}\n`;
}

/** JSON is valid YAML. */
function quoteYaml(text: string): string {
  const isPlain = /^[a-z_][\w-]*$/i.test(text) && !/^(null|true|false)$/i.test(text);
  return isPlain ? text : JSON.stringify(text);
}

interface ReceiverKind {
  readonly title: string;
  /** The content of the secret's file, the field that names the file, and the file's extension. */
  readonly secret: { readonly content: string; readonly field: string; readonly extension: string };
  readonly fields: readonly string[];
}

/** A page must open an incident for each host. */
const PER_HOST = 'group_by: [alertname, instance]';

export const RECEIVER_KINDS = {
  slack: {
    title: 'Slack',
    secret: { content: "the URL of Slack's incoming webhook", field: 'url_file', extension: 'url' },
    fields: [],
  },
  email: {
    title: 'E-mail',
    secret: { content: 'the password of the mail account', field: 'password_file', extension: 'password' },
    fields: [
      'server: smtp.example.com:587',
      'from: ringwatch@example.com',
      'to: [ops@example.com]',
      'username: ringwatch',
    ],
  },
  pagerduty: {
    title: 'PagerDuty',
    secret: {
      content: 'the key of an Events API v2 integration',
      field: 'routing_key_file',
      extension: 'key',
    },
    fields: ['matchers: severity="critical"', PER_HOST],
  },
  webhook: {
    title: 'Webhook',
    secret: { content: "the webhook's URL", field: 'url_file', extension: 'url' },
    fields: [],
  },
} as const satisfies Record<string, ReceiverKind>;

export type ReceiverType = keyof typeof RECEIVER_KINDS;

export interface ReceiverSnippet {
  /** The name of the secret's file, in the folder of the receivers file. */
  readonly secretFile: string;
  readonly text: string;
}

/**
 * @param taken the names of the existing receivers.
 * @param isFirst whether the snippet starts the file.
 */
export function receiverSnippet(
  type: ReceiverType,
  taken: readonly string[],
  isFirst: boolean,
): ReceiverSnippet {
  const { secret, fields } = RECEIVER_KINDS[type];
  let name: string = type;
  for (let number = 2; taken.includes(name); number++) name = `${type}-${number}`;
  const secretFile = `${name}.${secret.extension}`;
  const rest = [`type: ${type}`, ...fields, `${secret.field}: ${secretFile}`].map((line) => `    ${line}\n`);
  const head = isFirst ? 'built_in_inhibitions: true\nreceivers:\n' : '';
  return { secretFile, text: `${head}  - name: ${name}\n${rest.join('')}` };
}
