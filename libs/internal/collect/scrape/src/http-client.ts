/**
 * The HTTP client of scrapes, discovery and notifications. It uses `node:http`, because `fetch` loads a
 * second HTTP stack into the agent and refuses some ports.
 *
 * 1. Credentials, extra headers and the client certificate go only to the origin of the first URL.
 * 2. Files with secrets are read for each request, so that they can rotate.
 * 3. The size limit applies before and after decompression, while the response is being read.
 */
import { isUtf8 } from 'node:buffer';
import { readFile } from 'node:fs/promises';
import { Agent as HttpAgent, request as requestHttp, type IncomingMessage } from 'node:http';
import { request as requestHttps, type RequestOptions } from 'node:https';
import type { Socket } from 'node:net';
import { unescape } from 'node:querystring';
import type { SecureContextOptions, SecureVersion } from 'node:tls';
import { urlToHttpOptions } from 'node:url';
import { promisify } from 'node:util';
import { gunzip, gunzipSync } from 'node:zlib';
import { closeIdleSockets, Fault, isLoopback, stripBrackets, type Clock } from '@ringwatch/kernel';
import { openTunnel, proxyLoginOf, selectProxy, serverNameOf, type ProxyChoice } from './http-proxy.ts';
import { HEAD_BYTES_MAX, readLeniently } from './lenient-response.ts';
import { expectServerName, ServerNameAgent, type ServerNameOptions } from './server-name.ts';

export { proxyOfEnvironment } from './http-proxy.ts';

const OWN_HEADERS = { 'user-agent': 'ringwatch-agent' };

/** A text, or the file that has it. */
export type Secret = string | { readonly file: string };

export interface TlsSettings {
  readonly ca?: Secret | undefined;
  readonly cert?: Secret | undefined;
  readonly key?: Secret | undefined;
  readonly serverName?: string | undefined;
  readonly skipsVerification?: boolean;
  readonly minVersion?: SecureVersion | undefined;
  readonly maxVersion?: SecureVersion | undefined;
}

type HeaderValues = Readonly<Record<string, readonly Secret[]>>;

export interface ProxySettings extends ProxyChoice {
  /** The headers of the request that opens a tunnel. */
  readonly connectHeaders?: HeaderValues;
}

export interface HttpSettings {
  readonly basicAuth?: { readonly username: Secret; readonly password: Secret } | undefined;
  readonly authorization?: { readonly type: string; readonly credentials: Secret } | undefined;
  readonly headers?: HeaderValues;
  readonly proxy?: ProxySettings | undefined;
  readonly tls?: TlsSettings;
  /** Default: true. */
  readonly followsRedirects?: boolean;
}

export interface HttpRequest {
  readonly url: string;
  readonly http: HttpSettings;
  /** These headers follow redirects. */
  readonly headers: Readonly<Record<string, string>>;
  /** For the whole exchange. */
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Replaces {@link sendRequest} for the first request and for each redirect. */
  readonly send?: (url: URL, request: SingleRequest) => Promise<IncomingMessage>;
}

export interface SingleRequest extends Pick<HttpRequest, 'http' | 'headers' | 'signal'> {
  /** An open connection to the server, which serves only this request. For HTTPS, it has TLS already. */
  readonly connection?: Socket;
}

/** Idle connections are probed every 10 s, so that firewalls keep them, and closed after five minutes. */
const POOL = { keepAlive: true, keepAliveMsecs: 10_000, timeout: 300_000 };
const HTTP = { open: requestHttp, agent: new HttpAgent(POOL), defaultPort: 80 };
const HTTPS = { open: requestHttps, agent: new ServerNameAgent(POOL), defaultPort: 443 };
/** For a smaller gzipped body, the hand-overs to the thread pool cost more than the decompression. */
const POOLED_GZIP_BYTES_MIN = 32 * 1024;
/**
 * Go accepts responses of hand-written servers, such as chunks that end in LF. The strict parser protects
 * proxies from request smuggling, and this client forwards nothing.
 */
const PARSING = { insecureHTTPParser: true, maxHeaderSize: HEAD_BYTES_MAX };
const COMPRESSION = /\b(?:br|compress|deflate|gzip|snappy|zstd)\b/i;
const REDIRECTS_MAX = 10;
export const REDIRECT_STATUSES: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

/** @throws {Fault} `deadline_exceeded`, `unavailable`, or the fault of `read`. */
export async function httpGet<T>(
  request: HttpRequest,
  read: (response: IncomingMessage) => Promise<T>,
): Promise<T> {
  const { timeoutMs, clock, signal } = request;
  const attempt = new AbortController();
  const abort = (): void => attempt.abort();
  const cancelTimer = clock.after(timeoutMs, abort);
  signal.addEventListener('abort', abort);
  let response: IncomingMessage | undefined;
  try {
    signal.throwIfAborted();
    response = await followRedirects({ ...request, signal: attempt.signal });
    return await read(response);
  } catch (error) {
    if (error instanceof Fault) throw error;
    if (!attempt.signal.aborted) throw requestFault(`the request failed: ${describeError(error)}`);
    throw new Fault('deadline_exceeded', `no complete response within ${timeoutMs} ms`);
  } finally {
    response?.destroy();
    cancelTimer();
    signal.removeEventListener('abort', abort);
  }
}

/**
 * Sends one request, which is a POST if it has a body, and follows no redirect. The caller must consume or
 * destroy the response. @throws the errors of the connection.
 */
export async function sendRequest(
  url: URL,
  { http, headers, signal, connection }: SingleRequest,
  body?: string,
): Promise<IncomingMessage> {
  const tls = url.protocol === 'https:' ? await tlsOptionsOf(http.tls ?? {}) : {};
  const allHeaders = markForLoopback(url, { ...OWN_HEADERS, ...headers, ...(await headersOf(http)) });
  const options = { ...tls, method: body === undefined ? 'GET' : 'POST', signal, headers: allHeaders };
  if (connection !== undefined) {
    const { defaultPort } = url.protocol === 'https:' ? HTTPS : HTTP;
    return send(url, { ...options, agent: undefined, defaultPort, createConnection: () => connection }, body);
  }
  const proxy = http.proxy && selectProxy(url, http.proxy);
  if (proxy === undefined) return send(url, options, body);
  if (url.protocol === 'https:') {
    const connectHeaders = await headersOf({ headers: http.proxy?.connectHeaders ?? {} });
    const socket = await openTunnel(proxy, url, connectHeaders, signal);
    const tunnelled = { ...options, agent: false, socket };
    return send(url, tunnelled, body).catch((error: unknown) => {
      socket.destroy();
      throw error;
    });
  }
  const { auth } = urlToHttpOptions(url);
  const path = `${url.origin}${url.pathname}${url.search}`;
  const forwarded = { host: url.host, ...proxyLoginOf(proxy), ...allHeaders };
  const servername = serverNameOf(proxy);
  return send(new URL(proxy.origin), { ...options, auth, path, servername, headers: forwarded }, body);
}

/**
 * A target can redirect the agent to a local ringwatch, which must not grant it the rights of its user.
 * ringwatch recognises the default `User-Agent`, or else `Via`.
 */
function markForLoopback(url: URL, headers: Record<string, string>): Record<string, string> {
  const names = Object.keys(headers).map((name) => name.toLowerCase());
  const isRecognised =
    headers['user-agent'] === OWN_HEADERS['user-agent'] && names.lastIndexOf('user-agent') === 0;
  const mayBeLoopback = isLoopback(stripBrackets(url.hostname)) || names.includes('host');
  return isRecognised || !mayBeLoopback ? headers : { via: '1.1 ringwatch', ...headers };
}

/** @throws {Fault} `out_of_range` if the body exceeds `bytesMax`. */
export async function readBody(response: IncomingMessage, bytesMax: number): Promise<Buffer> {
  return decompress(
    await readEncodedBody(response, bytesMax),
    response.headers['content-encoding'],
    bytesMax,
  );
}

/** Reads the body without decompressing it. @throws {Fault} `out_of_range` if it exceeds `bytesMax`. */
export async function readEncodedBody(response: IncomingMessage, bytesMax: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > bytesMax) throw tooLarge(bytesMax);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** Returns the destination of a redirect, or undefined for any other response. */
export function readLocation({ statusCode = 0, headers }: IncomingMessage): string | undefined {
  if (!REDIRECT_STATUSES.has(statusCode) || !headers.location) return undefined;
  // Node reads each byte as a character, which `URL` would encode as two bytes.
  return headers.location.replaceAll(
    /[\x80-\xff]/g,
    (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

export async function readSecret(secret: Secret): Promise<string> {
  return typeof secret === 'string' ? secret : (await readFile(secret.file, 'utf8')).trim();
}

/** Returns the secrets that a request to `url` carries, both as configured and as sent in headers. */
export async function listCredentials(url: URL, http: HttpSettings): Promise<string[]> {
  const { authorization, basicAuth, headers = {} } = http;
  const configured = [authorization?.credentials, basicAuth?.password, ...Object.values(headers).flat()];
  const secrets = await Promise.all(configured.map((secret = '') => readSecret(secret)));
  const proxy = http.proxy && selectProxy(url, http.proxy);
  const sent = { ...(proxy && proxyLoginOf(proxy)), ...(await headersOf(http)) };
  const withoutSchemes = Object.values(sent).map((value) => value.replace(/^\S+ /, ''));
  return [...secrets, ...withoutSchemes, unescape(proxy?.password ?? '')];
}

export function requestFault(problem: string): Fault {
  return new Fault('unavailable', problem, { reason: 'scrape_failed' });
}

async function followRedirects(request: HttpRequest): Promise<IncomingMessage> {
  const { url, http, headers, signal, send: sendOne = sendRequest } = request;
  let location = new URL(url);
  const { origin, username, password } = location;
  let settings = http;
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    const response = await sendOne(location, { http: settings, headers, signal });
    const next = readLocation(response);
    if (http.followsRedirects === false || next === undefined) return response;
    response.destroy();
    location = new URL(next, location);
    if (location.origin !== origin)
      settings = { proxy: http.proxy, tls: { ...http.tls, cert: undefined, key: undefined } };
    else if (settings === http) Object.assign(location, { username, password });
  }
  throw requestFault(`the server redirected more than ${REDIRECTS_MAX} times`);
}

/** A server may close an idle connection at the moment of its reuse. The request then gets a new one. */
function send(url: URL, options: RequestOptions, body: string | undefined): Promise<IncomingMessage> {
  const { open, agent, defaultPort } = url.protocol === 'https:' ? HTTPS : HTTP;
  return new Promise((resolve, reject) => {
    let hasResponse = false;
    const request = open(url, { agent, ...PARSING, ...options }, (response) => {
      hasResponse = true;
      resolve(response);
    });
    request.once('socket', readLeniently);
    request.on('error', (error) => {
      const isStale = request.reusedSocket && !hasResponse;
      const isAborted = options.signal?.aborted ?? false;
      if (isStale && isAborted) closeIdleSockets(agent, `${request.host}:${url.port || defaultPort}`);
      const isRetried = isStale && !isAborted;
      if (isRetried) resolve(send(url, { ...options, agent: false }, body));
      else reject(error);
    });
    request.end(body);
  });
}

async function headersOf({
  basicAuth,
  authorization,
  headers = {},
}: HttpSettings): Promise<Record<string, string>> {
  const all: Record<string, string> = {};
  for (const [name, values] of Object.entries(headers))
    all[name] = (await Promise.all(values.map(readSecret))).join(', ');
  if (authorization !== undefined)
    all['authorization'] = `${authorization.type} ${await readSecret(authorization.credentials)}`;
  if (basicAuth !== undefined) {
    const login = `${await readSecret(basicAuth.username)}:${await readSecret(basicAuth.password)}`;
    all['authorization'] = `Basic ${Buffer.from(login).toString('base64')}`;
  }
  return all;
}

export async function tlsOptionsOf(
  tls: TlsSettings,
): Promise<SecureContextOptions & ServerNameOptions & Pick<RequestOptions, 'rejectUnauthorized'>> {
  return {
    ca: tls.ca && (await readSecret(tls.ca)),
    // As in Go, any certificate of the file is a trust anchor, and not only a self-signed one.
    ...(tls.ca !== undefined && { allowPartialTrustChain: true }),
    cert: tls.cert && (await readSecret(tls.cert)),
    key: tls.key && (await readSecret(tls.key)),
    ...(tls.serverName !== undefined && expectServerName(tls.serverName)),
    minVersion: tls.minVersion,
    maxVersion: tls.maxVersion,
    ...(tls.skipsVerification === true && { rejectUnauthorized: false }),
  };
}

async function decompress(body: Buffer, encoding: string | undefined, bytesMax: number): Promise<Buffer> {
  if (!encoding || encoding.toLowerCase() === 'identity') return body;
  if (!/^(?:x-)?gzip$/i.test(encoding)) {
    // Some servers name a character set in this header.
    if (!COMPRESSION.test(encoding) || isUtf8(body)) return body;
    throw requestFault(`the response has the encoding ${JSON.stringify(encoding)}; only gzip is supported`);
  }
  try {
    const options = { maxOutputLength: bytesMax, chunkSize: 64 * 1024 };
    return body.length < POOLED_GZIP_BYTES_MIN
      ? gunzipSync(body, options)
      : await promisify(gunzip)(body, options);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') throw tooLarge(bytesMax);
    throw requestFault(`the gzip data of the response is corrupt: ${describeError(error)}`);
  }
}

/** A host name with several addresses fails with one error per address, and no message of its own. */
export function describeError(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(describeError).join('; ');
  const { message } = error as Error;
  return message === 'aborted' ? 'the connection closed before the end of the response' : message.trim();
}

export function tooLarge(bytesMax: number): Fault {
  return new Fault('out_of_range', `the response is larger than ${bytesMax} bytes`, {
    reason: 'scrape_too_large',
  });
}
