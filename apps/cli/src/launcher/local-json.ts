import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';

const TIMEOUT_MS = 3_000;

/** Reads a JSON route of an app. Avoids `fetch`, whose implementation would stay in the launcher's memory. */
export async function getJson(url: string): Promise<unknown> {
  const request = get(url, { agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  request.on('error', () => undefined);
  return json(response);
}
