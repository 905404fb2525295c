/** Frees a Consul for a restored server, whose brokers do not register while it names the former cluster. */
import { sendRequest } from '@ringwatch/kernel/system';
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
  const options = { ...readRequestOptions(url, secrets), method: 'DELETE', agent: false };
  const { status } = await sendRequest(key, { ...options, timeoutMs: ATTEMPT_MS });
  return status === 200;
}
