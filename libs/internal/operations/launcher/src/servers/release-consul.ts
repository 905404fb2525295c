/** Frees a Consul for a restored server, whose brokers do not register while it names the former cluster. */
import { once } from 'node:events';
import { request as requestHttp, type IncomingMessage } from 'node:http';
import { request as requestHttps } from 'node:https';
import { readRequestOptions, type ConsulSecrets } from './consul-probe.ts';
import { ATTEMPT_MS } from './probe-attempt.ts';

/**
 * Deletes the bootstrap key. A cluster that still runs writes it again, and a broker logs a key that remains.
 * @param urls separated by commas.
 */
export async function releaseConsul(urls: string, secrets: ConsulSecrets): Promise<void> {
  for (const url of urls.split(',')) {
    const isDeleted = await deleteKey(url.trim(), secrets).catch(() => false);
    if (isDeleted) return;
  }
}

async function deleteKey(address: string, secrets: ConsulSecrets): Promise<boolean> {
  const url = new URL(address);
  const key = new URL(`${url.pathname.replace(/\/+$/, '')}/v1/kv/ringwatch/founding`, url.origin);
  const send = key.protocol === 'https:' ? requestHttps : requestHttp;
  const signal = AbortSignal.timeout(ATTEMPT_MS);
  const request = send(key, { ...readRequestOptions(url, secrets), method: 'DELETE', agent: false, signal });
  request.on('error', () => undefined);
  request.end();
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  response.resume();
  return response.statusCode === 200;
}
