/** Posts JSON to a receiver, and explains a refusal without revealing a secret. */
import type { IncomingMessage } from 'node:http';
import { escape, unescape } from 'node:querystring';
import { Refusal, type ApiReceiver } from '@ringwatch/alerting';
import {
  describeError,
  listCredentials,
  proxyOfEnvironment,
  readBody,
  sendRequest,
  type HttpSettings,
} from '@ringwatch/scrape';
import { oneLine } from './message-text.ts';

export interface Endpoint {
  /** Credentials in the URL become basic authentication. */
  readonly readUrl: () => Promise<string>;
  readonly http: HttpSettings;
}

const HEADERS = { 'content-type': 'application/json', 'user-agent': 'ringwatch' };
const RESPONSE_BYTES_MAX = 64 * 1024;
const REASON_LENGTH_MAX = 200;
const RETRY_AFTER_MS_MAX = 3_600_000;
/** A shorter part of a URL is a word such as `api`. */
const SECRET_LENGTH_MIN = 4;
/** These errors occur before a request is sent. */
const UNSENT = /^(?:connect|getaddrinfo)$|CERT|SSL|TLS|SIGNATURE/;

/**
 * A redirect is a failure, and is not followed.
 * @param secrets further texts that no error may contain.
 * @throws {Refusal} if the receiver has certainly not accepted the request.
 */
export async function postJson(
  { readUrl, http }: Endpoint,
  body: string,
  signal: AbortSignal,
  secrets: readonly string[] = [],
): Promise<void> {
  const url = new URL(await readUrl().catch(refuse));
  const login = url.username === '' && url.password === '' ? undefined : `${url.username}:${url.password}`;
  const headers = {
    ...HEADERS,
    ...(login && { authorization: `Basic ${unescapeBytes(login).toString('base64')}` }),
  };
  const target = Object.assign(new URL(url), { username: '', password: '' });
  // A file with a secret may be rotated before the response arrives.
  const credentials = await listCredentials(target, http).catch(throwRequestError);
  const response = await sendRequest(target, { http, headers, signal }, body).catch(throwRequestError);
  const { statusCode: status = 0 } = response;
  if (status >= 200 && status < 300) return discard(response);

  const text = await readBody(response, RESPONSE_BYTES_MAX).then(String, () => '');
  response.destroy();
  const hidden = [
    ...secrets,
    headers.authorization?.slice('Basic '.length),
    ...listUrlSecrets(url),
    ...credentials,
  ];
  const reason = oneLine(redact(reasonOf(text), hidden), REASON_LENGTH_MAX);
  const message = `HTTP status ${status}${reason && `: ${reason}`}`;
  // A gateway has given up on a server that may have accepted the request.
  if (status === 502 || status === 504) throw new Error(message);
  const isPermanent = status >= 400 && status < 500 && status !== 408 && status !== 429;
  throw new Refusal(message, { isPermanent, retryAfterMs: retryAfterMsOf(response, text) });
}

/** The settings of a receiver that has none. Node's own clients honour the same variable. */
export function defaultHttpOf(env: NodeJS.ProcessEnv): HttpSettings {
  return env['NODE_USE_ENV_PROXY'] === '1' ? { proxy: proxyOfEnvironment(env) } : {};
}

export function toPost(endpoint: Endpoint): ApiReceiver['post'] {
  return (body, signal) => postJson(endpoint, body, signal);
}

export function refuse(error: Error): never {
  throw new Refusal(error.message);
}

export function redact(text: string, secrets: readonly (string | undefined)[]): string {
  const long = secrets.filter((secret = '') => secret.length >= SECRET_LENGTH_MIN) as string[];
  const longestFirst = long.flatMap(listSpellings).toSorted((a, b) => b.length - a.length);
  return longestFirst.reduce((rest, secret) => rest.replaceAll(secret, 'xxxxx'), text);
}

/** A short body is read, so that the connection can be reused. */
function discard(response: IncomingMessage): void {
  if (response.complete) response.resume();
  else response.destroy();
}

function throwRequestError(error: NodeJS.ErrnoException): never {
  const causes = (error instanceof AggregateError ? error.errors : [error]) as NodeJS.ErrnoException[];
  const isUnsent = causes.every(
    ({ syscall = '', code = '', path }) => UNSENT.test(syscall) || UNSENT.test(code) || path !== undefined,
  );
  const message = `the request failed: ${describeError(error)}`;
  throw isUnsent ? new Refusal(message) : new Error(message, { cause: error });
}

/** Returns the explanation in a plain, JSON or HTML response. */
function reasonOf(text: string): string {
  if (/^\s*</.test(text)) return /<title>([^<]*)/i.exec(text)?.[1] ?? '';
  const json = parseObject(text);
  const fields = ['message', 'description', 'error', 'errors'].flatMap((name) => json[name] ?? []);
  if (fields.length === 0) return text;
  return fields.map((field) => (typeof field === 'string' ? field : JSON.stringify(field))).join('; ');
}

/** Discord and Telegram also state the time in the body. */
function retryAfterMsOf({ headers }: IncomingMessage, text: string): number {
  const json = parseObject(text) as { retry_after?: unknown; parameters?: { retry_after?: unknown } | null };
  const header = headers['retry-after'];
  const seconds = Number(header ?? json.retry_after ?? json.parameters?.retry_after ?? 0);
  const waitMs = Number.isNaN(seconds) ? Date.parse(header ?? '') - Date.now() : seconds * 1_000;
  return waitMs > 0 ? Math.min(Math.ceil(waitMs), RETRY_AFTER_MS_MAX) : 0;
}

function parseObject(text: string): Record<string, unknown> {
  try {
    return { ...(JSON.parse(text) as object) };
  } catch {
    return {};
  }
}

function listUrlSecrets(url: URL): string[] {
  const parts = [url.password, ...`${url.pathname}${url.search}`.split(/[/?&=]/)];
  return [url.pathname, ...parts, ...parts.map((part) => unescape(part))];
}

/** A server may echo a secret in JSON or in a URL, and may escape or drop the padding of Base64. */
function listSpellings(secret: string): string[] {
  return [secret, secret.replace(/={1,2}$/, '')].flatMap((text) => {
    const inJson = JSON.stringify(text).slice(1, -1);
    return [text, inJson, inJson.replaceAll('/', '\\/'), escape(text)];
  });
}

function unescapeBytes(text: string): Buffer {
  const byteOf = (_: string, hex: string): string => String.fromCharCode(Number.parseInt(hex, 16));
  return Buffer.from(text.replaceAll(/%([\da-f]{2})/gi, byteOf), 'latin1');
}
