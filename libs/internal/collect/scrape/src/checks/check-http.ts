/** Requests the URL of an HTTP check, and tests the final response. */
import type { IncomingMessage } from 'node:http';
import { Fault } from '@ringwatch/kernel';
import {
  httpGet,
  readEncodedBody,
  readLocation,
  REDIRECT_STATUSES,
  sendRequest,
  type SingleRequest,
} from '../http-client.ts';
import type { Check, Target } from '../target.ts';
import { CheckFailure, toCheckFailure } from './check-failure.ts';
import { CookieJar } from './cookie-jar.ts';
import { decodePage } from './decode-page.ts';
import type { HttpObservation } from './observation.ts';
import { openConnection, type CheckRun } from './open-connection.ts';

export const BODY_BYTES_MAX = 10 * 1024 * 1024;

/** @throws {CheckFailure} */
export async function checkHttp({ url, timeoutMs }: Target, check: Check, run: CheckRun): Promise<void> {
  const { observation, clock, signal } = run;
  const followsRedirects = !check.statuses.some((status) => REDIRECT_STATUSES.has(status));
  const cookies = new CookieJar(new URL(url));
  const send = async (location: URL, request: SingleRequest): Promise<IncomingMessage> => {
    const headers = { ...request.headers, ...cookies.headersFor(location) };
    const response = await sendMeasured(location, { ...request, headers }, run);
    cookies.store(location, response.headers['set-cookie'] ?? [], clock.nowMs());
    return response;
  };
  const request = { url, http: { followsRedirects }, headers: { accept: '*/*' }, timeoutMs, clock, signal };
  const body = await httpGet({ ...request, send }, (response) => readMeasured(response, run)).catch(
    (error: unknown) => {
      // Both steps throw check failures, so any other error is about the sequence of redirects.
      throw toCheckFailure(error, 'redirect failed');
    },
  );
  checkStatus(observation.response?.status ?? 0, check.statuses);
  if (check.text === undefined || body.includes(check.text)) return;
  observation.lacksText = true;
  throw new CheckFailure('text not found', `the ${body.length} bytes of the response lack the expected text`);
}

async function sendMeasured(url: URL, request: SingleRequest, run: CheckRun): Promise<IncomingMessage> {
  const { observation, clock } = run;
  if (url.protocol !== 'http:' && url.protocol !== 'https:')
    throw new CheckFailure('redirect failed', 'the location is not an HTTP or HTTPS URL');
  observation.response = undefined;
  const connection = await openConnection(url, run).catch((error: unknown) => {
    if (observation.redirects === 0) throw error;
    const { summary, explanation } = toCheckFailure(error, 'connection failed');
    throw new CheckFailure(summary, `${explanation} (after a redirect to ${url.origin})`);
  });
  const startMs = clock.monotonicMs();
  const response = await sendRequest(url, { ...request, connection }).catch((error: unknown) => {
    throw toCheckFailure(error, 'invalid response');
  });
  observation.phasesMs.processing += clock.monotonicMs() - startMs;
  observation.response = observeResponse(response);
  if (readLocation(response) !== undefined) observation.redirects++;
  return response;
}

function observeResponse({ statusCode = 0, httpVersion, headers }: IncomingMessage): HttpObservation {
  const modifiedMs = Date.parse(headers['last-modified'] ?? '');
  const hasNoBody = statusCode === 204 || statusCode === 304;
  return {
    status: statusCode,
    version: Number(httpVersion),
    contentLength: hasNoBody ? 0 : Number(headers['content-length'] ?? -1),
    lastModifiedSeconds: Number.isNaN(modifiedMs) ? undefined : modifiedMs / 1_000,
  };
}

async function readMeasured(response: IncomingMessage, { observation, clock }: CheckRun): Promise<Buffer> {
  const startMs = clock.monotonicMs();
  try {
    const encoded = await readEncodedBody(response, BODY_BYTES_MAX);
    const body = await decodePage(encoded, response.headers['content-encoding'] ?? '', BODY_BYTES_MAX);
    observation.bodyBytes = body.length;
    return body;
  } catch (error) {
    if (error instanceof Fault && error.code === 'out_of_range')
      throw new CheckFailure(
        'response too large',
        `the limit is ${BODY_BYTES_MAX} bytes; check a smaller page`,
      );
    throw toCheckFailure(error, 'invalid response');
  } finally {
    observation.phasesMs.transfer += clock.monotonicMs() - startMs;
  }
}

function checkStatus(status: number, accepted: readonly number[]): void {
  const isAccepted = accepted.length === 0 ? status >= 200 && status < 300 : accepted.includes(status);
  if (isAccepted) return;
  throw new CheckFailure(`status ${status}`, `expected ${accepted.join(' or ') || '200 to 299'}`);
}
