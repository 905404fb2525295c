/** The entries of a targets file and of a receivers file. */

export const EXAMPLE_TARGET = { address: 'localhost:9100', job: 'node' };
const DEFAULT_PATH = '/metrics';

const TARGET_ADDRESS = /^(?:(https?):\/\/)?([^/?#]*)(\/[^?#]*)?(?:\?([^#]*))?(?:#.*)?$/is;
const CHECK_URL = /^(https?|tcp|tls):\/\/([^/\\?#]+)(.*)$/is;
/** The limits of the agent. A text is also below the limit of a label's value. */
const URL_LENGTH_MAX = 2_000;
const TEXT_LENGTH_MAX = 1_000;
const DEFAULT_STATUSES = '200 to 299';

/** The functions `refuse…` explain why the agent would not accept a field. */
export function refuseTargetAddress(address: string): string | undefined {
  const host = TARGET_ADDRESS.exec(address)?.[2] ?? '';
  if (/^[^?#]*@/.test(address) && (host.includes('@') || !isHostPort(host)))
    return 'A targets file cannot hold a login. Remove it, or use basic_auth in a job of a prometheus.yml.';
  if (isHostPort(host.replace(/^:/, 'localhost:'))) return refuseText(address);
  return 'Enter one address such as db-7:9100, or a URL that starts with http:// or https://.';
}

export function refuseCheckUrl(url: string): string | undefined {
  const [, scheme = '', authority = '', rest = ''] = CHECK_URL.exec(url) ?? [];
  if (url.length > URL_LENGTH_MAX) return `Enter at most ${URL_LENGTH_MAX} characters.`;
  if (rest.includes('@')) return 'Write @ in a path as %40, and percent-encode / ? # and \\ in a password.';
  const parsed = /\s/.test(url) ? null : URL.parse(`http://${authority}`);
  if (parsed === null) return 'Enter one URL that starts with http://, https://, tcp:// or tls://.';
  if (/^http/i.test(scheme))
    return isDecodable(`${parsed.username}:${parsed.password}`) ? undefined : 'Write % in a login as %25.';
  const isBare = /^[^@]*:0*[1-9]\d*$/.test(authority) && (rest === '' || rest === '/');
  return isBare ? undefined : `Enter ${scheme.toLowerCase()}://HOST:PORT, without a login or a path.`;
}

export function refuseStatuses(text: string): string | undefined {
  if (parseStatuses(text) !== undefined) return undefined;
  return `Enter statuses from 200 to 599, such as 401, or a range such as ${DEFAULT_STATUSES}.`;
}

export function refuseText(text: string): string | undefined {
  const isLong = new TextEncoder().encode(text).length > TEXT_LENGTH_MAX;
  return isLong ? `Enter at most ${TEXT_LENGTH_MAX} bytes of text.` : undefined;
}

function isHostPort(text: string): boolean {
  return !/[\s\\@,]|:$/.test(text) && URL.canParse(`http://${text}`);
}

function isDecodable(text: string): boolean {
  try {
    decodeURIComponent(text);
    return true;
  } catch {
    return false;
  }
}

/** Reads statuses and their ranges, such as `401, 2xx` or `200 to 204`. */
function parseStatuses(text: string): number[] | undefined {
  const ranges = text
    .replaceAll(/\s*(?:to|[-–]|\.\.)\s*/gi, '-')
    .replaceAll(/\b(?<class>\d)xx\b/gi, '$<class>00-$<class>99');
  const statuses = new Set<number>();
  for (const word of ranges.split(/[\s,]+/).filter(Boolean)) {
    const [, first, last = first] = /^([2-5]\d\d)(?:-([2-5]\d\d))?$/.exec(word) ?? [];
    if (first === undefined || Number(last) < Number(first)) return undefined;
    for (let status = Number(first); status <= Number(last); status++) statuses.add(status);
  }
  return [...statuses];
}

/** A group in Prometheus' file_sd format. `address` is `host:port` or a URL. */
export function targetSnippet(address: string, job: string): string {
  const [, scheme = 'http', host = '', path = DEFAULT_PATH, query] = TARGET_ADDRESS.exec(address) ?? [];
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
  /** Statuses or ranges of them. */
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
  const statuses = parseStatuses(status) ?? [];
  const list = statuses.join(', ');
  const isDefault = list === '' || list === parseStatuses(DEFAULT_STATUSES)?.join(', ');
  if (!isDefault) lines.push(`  status: ${statuses.length === 1 ? list : `[${list}]`}`);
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
    fields: ['matchers: severity="critical"'],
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
