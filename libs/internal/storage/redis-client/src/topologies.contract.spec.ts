import { describe, expect, onTestFinished, test } from 'vitest';
import {
  askRedis,
  startRedis,
  startSentinel,
  testServer,
  type Missing,
} from '../../../../../tools/services/index.mjs';
import { RedisCheck, RedisClient } from './index.ts';

const SOON = { timeout: 20_000 };

function started<T extends { readonly reason?: undefined; stop(): Promise<void> }>(server: T | Missing): T {
  if (server.reason !== undefined) throw new Error(server.reason);
  onTestFinished(() => server.stop());
  return server;
}

/** Returns a function that writes a key through one client, and yields `OK` or the error. */
function writerOf(url: string): () => Promise<unknown> {
  const client = new RedisClient({ url });
  onTestFinished(() => client.close());
  return () => client.call({ key: 'k', name: 'set', args: ['k', 'v'] }).catch(String);
}

/** Starts a Redis and a Sentinel, applies the ACL rules to the Sentinel, and returns its `host:port`. */
async function sentinelWith(...rules: readonly string[]): Promise<string> {
  const { port } = started(await startRedis());
  await askRedis(port, 'acl', 'setuser', 'broker', 'on', '>secret', '~*', '+@all');
  await askRedis(port, 'config', 'set', 'requirepass', 'secret');
  const lines = [`sentinel monitor main 127.0.0.1 ${port} 1`, 'sentinel auth-pass main secret'];
  const sentinel = started(await startSentinel(lines));
  for (const rule of rules)
    expect(await askRedis(sentinel.port, 'acl', 'setuser', ...rule.split(' '))).toBe('OK\n');
  return `127.0.0.1:${sentinel.port}`;
}

describe.skipIf(!testServer('redis').available)('Redis topologies', () => {
  test.each([
    { has: 'the same password', login: ':secret', rules: ['default >secret'] },
    { has: 'the same password but no such user', login: 'broker:secret', rules: ['default >secret'] },
    { has: 'the same user', login: 'broker:secret', rules: ['broker on >secret &* +@all', 'default >other'] },
    { has: 'no password', login: 'broker:secret', rules: [] },
  ])('a Sentinel that has $has needs no login of its own in the URL', async ({ login, rules }) => {
    const url = `redis-sentinel://${login}@${await sentinelWith(...rules)}#main`;
    await expect.poll(writerOf(url), SOON).toBe('OK');
    await new RedisCheck({ url, commands: [] }).pass();
  });

  test('a Sentinel with another password reports WRONGPASS until the URL has that password', async () => {
    const base = `redis-sentinel://:secret@${await sentinelWith('default >other')}`;
    await expect.poll(writerOf(`${base}#main`), SOON).toContain('WRONGPASS');
    await expect.poll(writerOf(`${base}?sentinel-password=other#main`), SOON).toBe('OK');
  });

  test('a Redis Cluster of one node, which does not know its own address, stores keys', async () => {
    const { port } = started(await startRedis({ args: ['--cluster-enabled', 'yes'] }));
    await askRedis(port, 'cluster', 'addslots', ...Array.from({ length: 16_384 }, (_, slot) => String(slot)));
    await expect.poll(writerOf(`redis-cluster://127.0.0.1:${port}`), SOON).toBe('OK');
    expect(await askRedis(port, 'get', 'k')).toBe('v\n');
  });
});
