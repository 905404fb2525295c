import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { silentLogger } from '@ringwatch/kernel';
import { expect, test, vi } from 'vitest';
import { RedisStore } from '../index.ts';
import { ConfiguredStore, redisUrlOf } from './configured-store.ts';
import type { StorageCluster } from './ports.ts';

const URL = 'redis://app:p%40ss@first:6379/2?password-file=/run/redis';

test.each([
  [undefined, URL],
  [
    { mode: 'standalone', addresses: ['[::1]:7000'] },
    'redis://app:p%40ss@[::1]:7000/2?password-file=%2Frun%2Fredis',
  ],
  [
    { mode: 'sentinel', addresses: ['a:1', 'b:2'], masterName: 'main', tls: true },
    'rediss-sentinel://app:p%40ss@a:1,b:2/2?password-file=%2Frun%2Fredis#main',
  ],
  [
    {
      mode: 'standalone',
      addresses: ['a:1'],
      standby: { mode: 'cluster', addresses: ['c:3', 'd:4'] },
      usesStandby: true,
    },
    'redis-cluster://app:p%40ss@c:3,d:4?password-file=%2Frun%2Fredis',
  ],
] as const)('%j', (storage, url) => {
  expect(redisUrlOf(URL, storage)).toBe(url);
});

test('a configuration document cannot turn TLS off', () => {
  const storage = { mode: 'standalone', addresses: ['other:1'], tls: false };
  expect(redisUrlOf('rediss://app:secret@first:6379', storage as never)).toMatch(/^rediss:.*@other:1/);
});

test.each([
  ['storage_cluster_unknown', undefined],
  ['storage_cluster_invalid', { mode: 'standalone', addresses: ['127.0.0.1:70000'] }],
])('the store opens despite %s, and rejects each call with that reason', async (reason, document) => {
  const store = new ConfiguredStore({
    isPacked: false,
    windowSeconds: 600,
    cluster: 'second',
    url: 'redis://127.0.0.1:1',
    codec: 'json',
    logger: silentLogger,
    settings: {
      storageCluster: () => document as never,
      codecOf: () => undefined,
      onChange: () => undefined,
    },
  });
  await expect(async () => store.identity()).rejects.toMatchObject({ code: 'unavailable', reason });
  await store.close();
});

test('TLS files that are missing at first are loaded once they exist', async () => {
  const file = join(mkdtempSync(join(tmpdir(), 'ringwatch-tls-')), 'ca.pem');
  const store = new ConfiguredStore({
    isPacked: false,
    windowSeconds: 600,
    cluster: 'main',
    url: `rediss://127.0.0.1:1?ca-file=${file}`,
    codec: 'json',
    logger: silentLogger,
    settings: { storageCluster: () => undefined, codecOf: () => undefined, onChange: () => undefined },
  });
  await expect(async () => store.identity()).rejects.toMatchObject({ reason: 'redis_tls_files' });
  writeFileSync(file, rootCertificates[0] as string);
  await expect(async () => store.identity()).rejects.toThrow('Redis is unavailable');
  await store.close();
});

test('the store is replaced when its own document changes, and not on other changes', async () => {
  const close = vi.spyOn(RedisStore.prototype, 'close');
  let document: StorageCluster | undefined = { mode: 'standalone', addresses: ['127.0.0.1:1'] };
  let notify = (): void => undefined;
  const store = new ConfiguredStore({
    isPacked: false,
    windowSeconds: 600,
    cluster: 'second',
    url: 'redis://127.0.0.1:1',
    codec: 'json',
    logger: silentLogger,
    settings: {
      storageCluster: () => document,
      codecOf: () => undefined,
      onChange: (listener) => void (notify = listener),
    },
  });
  notify();
  expect(close).not.toHaveBeenCalled();
  document = undefined;
  notify();
  expect(close).toHaveBeenCalledOnce();
  await expect(async () => store.identity()).rejects.toMatchObject({ reason: 'storage_cluster_unknown' });
  await store.close();
  close.mockRestore();
});
