// @module-tag redis
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reportOf } from '@ringwatch/metrics/fake';
import { Redis } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import { freePort, startRedis } from '../../../../../../tools/services/index.mjs';
import { lasting } from '../metrics-store.suite.ts';
import { RedisStore } from './redis-store.ts';

const MANUAL = readFileSync(new URL('../../../../../../docs/operations/redis.md', import.meta.url), 'utf8');
const SAFE_LINE = /`(user default off [^`]+)`/.exec(MANUAL)?.[1];
const TIME = 1_700_000_000;

/** Returns what a server with this ACL line has after a restart. */
async function restartWith(line: string) {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-aof-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const port = await freePort();
  const url = `redis://own:secret@127.0.0.1:${port}`;
  const acl = join(folder, 'users.acl');
  writeFileSync(acl, `${line}\nuser own on >secret ~* &* +@all\n`);
  const start = async () => {
    const server = await startRedis({ port, folder, durable: true, args: ['--aclfile', acl] });
    if (server.reason !== undefined) throw new Error(server.reason);
    onTestFinished(() => server.stop());
    const store = new RedisStore({ url });
    await expect.poll(() => store.identity().catch(() => undefined)).toBeDefined();
    return { server, store };
  };
  const first = await start();
  await first.store.write([reportOf('web-1', TIME, { load1: 1 })], lasting(600_000, TIME));
  first.store.keepWatermark(1, 'log', 7);
  await expect.poll(() => first.store.readWatermark(1, 'log')).toBe(7);
  const { caveat } = first.store;
  await first.store.close();
  await first.server.stop();

  const { store } = await start();
  const client = new Redis(url);
  const hasReport = (await client.exists(`monitor:metrics:web-1:${TIME}`)) === 1;
  const hasWatermark = (await store.readWatermark(1, 'log')) === 7;
  await Promise.all([client.quit(), store.close()]);
  return { hasReport, hasWatermark, caveat };
}

test('a server that drops the writes of scripts drops the watermark too, after a warning', async () => {
  const { hasReport, hasWatermark, caveat = '' } = await restartWith('user default off');
  expect(hasWatermark).toBe(hasReport);
  expect(caveat.includes(String(SAFE_LINE))).toBe(!hasReport);
});

test("the manual's ACL line loses nothing", async () => {
  expect(await restartWith(String(SAFE_LINE))).toEqual({ hasReport: true, hasWatermark: true });
});
