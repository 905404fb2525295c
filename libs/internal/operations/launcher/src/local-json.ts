import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';

const TIMEOUT_MS = 3_000;

/** The CA and the operator's token of `--listen`. */
export interface LocalCredentials {
  readonly ca: string;
  readonly token: string;
}

export type GetJson = (url: string) => Promise<unknown>;

/** Reads a JSON route of an app. Avoids `fetch`, whose implementation would stay in the launcher's memory. */
export async function getJson(url: string, credentials?: LocalCredentials): Promise<unknown> {
  const options = { agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) };
  const request =
    credentials === undefined
      ? get(url, options)
      : (await import('node:https')).get(url, {
          ...options,
          ca: credentials.ca,
          headers: { authorization: `Bearer ${credentials.token}` },
        });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  request.on('error', () => undefined);
  return json(response);
}
