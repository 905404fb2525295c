import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EmbeddedConsul, serveConsul } from '@ringwatch/consul-client';
import { silentLogger } from '@ringwatch/kernel';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import {
  ConfigReader,
  ConfigStore,
  defineNamespace,
  openConfigReader,
  openConfigStore,
  type OpenConfigStoreOptions,
} from './index.ts';

async function freshFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'ringwatch-open-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  return folder;
}

test('without sources it starts immediately and has no documents', async () => {
  const reader = await openConfigReader({ folder: await freshFolder(), logger: silentLogger });
  expect(reader.get('brokers', 'settings')).toMatchObject({ value: undefined, source: 'none' });
  await reader.close();
});

test('with its sources unreachable it starts from the snapshot in its folder, and ends', async () => {
  const folder = await freshFolder();
  const kv = await EmbeddedConsul.open();
  const store = new ConfigStore({ kv });
  await store.start();
  await store.put('brokers', 'settings', { intervalMs: 500 });
  const before = new ConfigReader({ kv, snapshotPath: join(folder, 'config.json') });
  await before.start();
  await vi.waitFor(() => expect(before.get('brokers', 'settings').value).toBeDefined());
  await Promise.all([before.close(), store.close()]);

  const unreachable = { consul: { url: 'http://127.0.0.1:1' }, redisUrl: 'redis://127.0.0.1:1' };
  const reader = await openConfigReader({ ...unreachable, folder, logger: silentLogger });
  expect(reader.get('brokers', 'settings')).toMatchObject({ value: { intervalMs: 500 }, source: 'snapshot' });
  await reader.close();
});

test('namespaces that share a folder keep their own snapshots', async () => {
  const folder = await freshFolder();
  const kv = await EmbeddedConsul.open();
  const server = await serveConsul(kv);
  const consul = { url: server.url };
  const namespaces = ['shop', 'billing'].map((prefix) =>
    defineNamespace({ prefix, families: { names: z.string() } }),
  );
  for (const namespace of namespaces) {
    const store = await openConfigStore({ namespace, consul, folder });
    await store.put('names', 'own', namespace.prefix);
    await expect.poll(() => store.reader.get('names', 'own').value, { timeout: 15_000 }).toBeDefined();
    await store.close();
  }
  await server.close();
  await kv.close();

  for (const namespace of namespaces) {
    const reader = await openConfigReader({ namespace, consul, folder });
    onTestFinished(() => reader.close());
    expect(reader.get('names', 'own')).toMatchObject({ value: namespace.prefix, source: 'snapshot' });
  }
});

test("a store without a namespace is refused, because it would open ringwatch's configuration", async () => {
  const options = { consul: { url: 'http://127.0.0.1:1' }, folder: await freshFolder() };
  await expect(openConfigStore(options as OpenConfigStoreOptions)).rejects.toThrow(
    'without the option namespace',
  );
});
