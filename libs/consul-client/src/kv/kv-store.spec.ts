import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ConsulKv, EmbeddedConsul, serveConsul } from '../index.ts';
import { kvStoreContract } from './kv-store.suite.ts';

async function openEmbedded(): Promise<{ readonly kv: EmbeddedConsul; close(): Promise<void> }> {
  const folder = await mkdtemp(join(tmpdir(), 'ringwatch-kv-'));
  const kv = await EmbeddedConsul.open({ path: join(folder, 'kv') });
  return {
    kv,
    close: async () => {
      await kv.close();
      await rm(folder, { recursive: true });
    },
  };
}

kvStoreContract('the embedded store', async () => ({ ...(await openEmbedded()), prefix: '' }));

kvStoreContract('the embedded store over HTTP, through the Consul client', async () => {
  const embedded = await openEmbedded();
  const server = await serveConsul(embedded.kv);
  const kv = new ConsulKv({ url: server.url });
  return {
    kv,
    prefix: 'spec/',
    close: async () => {
      kv.close();
      await server.close();
      await embedded.close();
    },
  };
});
