/** Runs the stores as the user that docs/operations/redis.md creates, with its lines as printed. */
import { readFileSync } from 'node:fs';
import { reportOf } from '@ringwatch/metrics/fake';
import { RedisCheck } from '@ringwatch/redis-client';
import { Keyspace } from '@ringwatch/redis-keyspace';
import { describe, expect, onTestFinished, test } from 'vitest';
import {
  askRedis,
  startRedis,
  startRedisCluster,
  startRedisSentinel,
  testServer,
} from '../../../../../../tools/services/index.mjs';
import { RedisHistory, RedisStore } from '../index.ts';
import { FOR_A_MINUTE } from '../metrics-store.suite.ts';
import { commandsOf } from './redis-commands.ts';

const SOON = { timeout: 30_000 };
const docs = readFileSync(new URL('../../../../../../docs/operations/redis.md', import.meta.url), 'utf8');
/** The second line is for Redis Cluster. */
const LINES = docs.match(/^ACL SETUSER ringwatch-broker .*/gm) ?? [];
/** Without a delay, a new replica receives its first copy at once. */
const args = ['--repl-diskless-sync-delay', '0'];

const SETUPS = [
  { name: 'behind Sentinels', start: () => startRedisSentinel({ sentinels: 1, args }), hasReplicas: true },
  { name: 'as a cluster', start: () => startRedisCluster({ args }), hasReplicas: true },
  { name: 'with INFO renamed', start: () => startRedis({ args: ['--rename-command', 'INFO', 'OTHER'] }) },
];

describe.skipIf(!testServer('redis').available)('the documented broker user', () => {
  test.each(SETUPS)('stores and reads reports on Redis $name', async ({ start, hasReplicas = false }) => {
    const group = await start();
    if (group.reason !== undefined) throw new Error(group.reason);
    onTestFinished(() => group.stop());
    const ports = ('servers' in group ? group.servers : [group]).map(({ port }) => port);
    const isCluster = group.url.startsWith('redis-cluster');
    for (const port of ports)
      for (const line of isCluster ? LINES : LINES.slice(0, 1))
        expect(await askRedis(port, ...line.split(' '))).toBe('OK\n');
    const url = group.url.replace('//', '//ringwatch-broker:PASSWORD@');
    const keyspace = new Keyspace({ profile: isCluster ? 'tagged' : 'bare' });
    await new RedisCheck({ url, commands: commandsOf(keyspace) }).pass();

    const options = { url, keyspace, reads: 'replica' } as const;
    for (const [host, store] of Object.entries({
      raw: new RedisStore(options),
      packed: RedisHistory.open(options),
    })) {
      onTestFinished(() => store.close());
      await expect.poll(() => store.identity().catch(() => undefined), SOON).toBeDefined();
      expect(await store.write([reportOf(host, 1, { x: 1 })], FOR_A_MINUTE)).toEqual(['written']);
      const read = async (): Promise<unknown> => {
        const { reports, stalenessMs = 0 } = await store.range(host, 0, 100, 10);
        return { reports: reports.length, isFromReplica: stalenessMs > 0 };
      };
      await expect.poll(read, SOON).toEqual({ reports: 1, isFromReplica: hasReplicas });
    }
    for (const port of ports) expect((await askRedis(port, 'acl', 'log')).trim()).toBe('');
  });
});
