/** The HTTP client of the command-line tools. `fetch` waits at most five minutes, and takes no CA. */
import type { IncomingHttpHeaders } from 'node:http';
import type { RequestOptions } from 'node:https';
import { buffer } from 'node:stream/consumers';

export interface SendOptions extends RequestOptions {
  /** Covers the whole exchange, including the body of the response. */
  readonly timeoutMs: number;
  readonly body?: string | Uint8Array | undefined;
}

export interface ReceivedResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly bytes: Buffer;
}

/**
 * Sends one HTTP or HTTPS request, and reads the whole response. Redirects are not followed.
 * @throws the error of the connection, or an error with the code `ETIMEDOUT`.
 */
export function sendRequest(
  url: URL,
  { timeoutMs, body, ...options }: SendOptions,
): Promise<ReceivedResponse> {
  // Loaded on demand, because every process and thread imports this entry point.
  const { request } =
    url.protocol === 'https:'
      ? process.getBuiltinModule('node:https')
      : process.getBuiltinModule('node:http');
  const deadline = AbortSignal.timeout(timeoutMs);
  const signal = options.signal === undefined ? deadline : AbortSignal.any([deadline, options.signal]);
  return new Promise((resolve, reject) => {
    const fail = (error: Error): void => reject(deadline.aborted ? timeoutError(timeoutMs) : error);
    const call = request(url, { ...options, signal }, (response) => {
      const { statusCode: status = 0, headers } = response;
      buffer(response).then((bytes) => resolve({ status, headers, bytes }), fail);
    });
    call.on('error', fail);
    call.end(body);
  });
}

function timeoutError(timeoutMs: number): Error {
  return Object.assign(new Error(`timed out after ${timeoutMs / 1_000} s`), { code: 'ETIMEDOUT' });
}
