/**
 * Requests a target's metrics. It uses `node:http`, because `fetch` loads a second HTTP stack into the agent
 * and refuses some ports.
 *
 * 1. The size limit applies before and after decompression, while the response is being read.
 * 2. Redirects are followed only within the target's origin, so a target cannot direct requests elsewhere.
 */
import { isUtf8 } from 'node:buffer';
import { get as getHttp, type IncomingMessage } from 'node:http';
import { get as getHttps } from 'node:https';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { Fault, type Clock } from '@ringwatch/kernel';
import type { Exposition } from './target-series.ts';
import { redactUrl, type Target } from './target.ts';

export interface FetchOptions {
  /** Maximum size of the response body. */
  readonly bytesMax: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

const ACCEPT = [
  'application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.5',
  'application/openmetrics-text;version=0.0.1;q=0.4',
  'text/plain;version=1.0.0;escaping=allow-utf-8;q=0.3',
  'text/plain;version=0.0.4;q=0.2',
  '*/*;q=0.1',
].join(',');
const REDIRECTS_MAX = 5;
const REDIRECT_STATUSES = new Set([301, 302, 303, 307, 308]);

/** @throws {Fault} that states why the scrape failed. */
export async function fetchExposition(
  { url, timeoutMs }: Pick<Target, 'url' | 'timeoutMs'>,
  { bytesMax, clock, signal }: FetchOptions,
): Promise<Exposition> {
  const attempt = new AbortController();
  const abort = (): void => attempt.abort();
  const cancelTimer = clock.after(timeoutMs, abort);
  signal.addEventListener('abort', abort);
  let response: IncomingMessage | undefined;
  try {
    let location = new URL(url);
    for (let redirects = 0; ; redirects++) {
      response = await request(location, timeoutMs, attempt.signal);
      if (!REDIRECT_STATUSES.has(response.statusCode ?? 0)) return await readExposition(response, bytesMax);
      response.destroy();
      location = redirectOf(response, location, redirects);
    }
  } catch (error) {
    response?.destroy();
    if (error instanceof Fault) throw error;
    if (!attempt.signal.aborted) throw failed(`the request failed: ${describeError(error)}`);
    const remedy = 'check the target, or raise --scrape-timeout-ms and --scrape-interval-ms';
    throw new Fault('deadline_exceeded', `no complete response within ${timeoutMs} ms; ${remedy}`);
  } finally {
    cancelTimer();
    signal.removeEventListener('abort', abort);
  }
}

/** Each scrape has its own connection: a reused one fails if the target closes it at the same moment. */
function request(url: URL, timeoutMs: number, signal: AbortSignal): Promise<IncomingMessage> {
  const headers = {
    accept: ACCEPT,
    'accept-encoding': 'gzip',
    'user-agent': 'ringwatch-agent',
    'x-prometheus-scrape-timeout-seconds': String(timeoutMs / 1_000),
  };
  const get = url.protocol === 'https:' ? getHttps : getHttp;
  return new Promise((resolve, reject) => {
    get(url, { headers, signal, agent: false }, resolve).on('error', reject);
  });
}

function redirectOf({ headers }: IncomingMessage, from: URL, redirects: number): URL {
  if (redirects === REDIRECTS_MAX) throw failed(`the target redirected more than ${REDIRECTS_MAX} times`);
  const to = new URL(headers.location ?? '', from);
  if (to.origin !== from.origin)
    throw failed(`the target redirects to another origin, ${redactUrl(to.href)}; scrape that URL instead`);
  return Object.assign(to, { username: from.username, password: from.password });
}

async function readExposition(response: IncomingMessage, bytesMax: number): Promise<Exposition> {
  const { statusCode, headers } = response;
  if (statusCode !== 200) throw failed(`the target responded with HTTP status ${statusCode}`);
  const type = headers['content-type']?.split(';')[0]?.trim().toLowerCase();
  if (type === 'text/html' || type === 'application/json' || type?.includes('protobuf'))
    throw failed(`the response is ${type}, not the Prometheus text format or OpenMetrics; check the path`);
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    if ((size += chunk.length) > bytesMax) throw tooLarge(bytesMax);
    chunks.push(chunk);
  }
  const body = await decompress(Buffer.concat(chunks), headers['content-encoding'], bytesMax);
  if (!isUtf8(body)) throw failed('the response is not valid UTF-8');
  return { text: body.toString(), format: type === 'application/openmetrics-text' ? 'openmetrics' : 'text' };
}

async function decompress(body: Buffer, encoding: string | undefined, bytesMax: number): Promise<Buffer> {
  if (!encoding || encoding.toLowerCase() === 'identity') return body;
  if (!/^(?:x-)?gzip$/i.test(encoding))
    throw failed(`the response has the encoding ${JSON.stringify(encoding)}; only gzip is supported`);
  try {
    return await promisify(gunzip)(body, { maxOutputLength: bytesMax });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') throw tooLarge(bytesMax);
    throw failed(`the gzip data of the response is corrupt: ${describeError(error)}`);
  }
}

/** A host name with several addresses fails with one error per address, and no message of its own. */
function describeError(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(describeError).join('; ');
  const { message } = error as Error;
  return message === 'aborted' ? 'the connection closed before the end of the response' : message.trim();
}

function tooLarge(bytesMax: number): Fault {
  const remedy = 'expose fewer series or raise --scrape-bytes-max';
  return new Fault('out_of_range', `the response is larger than ${bytesMax} bytes; ${remedy}`, {
    reason: 'scrape_too_large',
  });
}

function failed(problem: string): Fault {
  return new Fault('unavailable', problem, { reason: 'scrape_failed' });
}
