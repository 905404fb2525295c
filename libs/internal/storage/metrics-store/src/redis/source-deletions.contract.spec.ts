/** Moves a host to a Redis that has a replica. */
// @module-tag redis
import { setTimeout as delay } from 'node:timers/promises';
import { reportOf } from '@ringwatch/metrics/fake';
import { expect, onTestFinished, test } from 'vitest';
import { askRedis, startRedis, type Server } from '../../../../../../tools/services/index.mjs';
import { moveHost, RedisStore } from '../index.ts';
import { SourceDeletions } from './source-deletions.ts';

const RETENTION_MS = 900_000;
/** Longer than a flush with a replica that is up to date. */
const STALL_MS = 2_500;
const SOON = { timeout: 30_000 };

async function start(...args: string[]): Promise<Server> {
  const server = await startRedis({ args: ['--repl-diskless-sync-delay', '0', ...args] });
  if (server.reason !== undefined) throw new Error(server.reason);
  onTestFinished(() => server.stop());
  return server;
}

/** Copies a host from database 1 to database 0. */
async function copyHost({ url }: Server) {
  const from = new RedisStore({ url: `${url}/1` });
  const to = new RedisStore({ url });
  onTestFinished(async () => {
    await Promise.all([from.close(), to.close()]);
  });
  await Promise.all([from.ready(), to.ready()]);
  const report = reportOf('web-1', Math.floor(Date.now() / 1_000), { load1: 1 });
  await from.write([report], { retentionMs: RETENTION_MS, logged: { log: 'moved', index: 7 } });
  const deletions = new SourceDeletions(to, await to.identity(true));
  const moved = await moveHost('web-1', {
    stores: [{ from, to, retentionMs: RETENTION_MS }],
    settled: { log: 'moved', index: 20, appliedIndex: 20 },
    nowMs: Date.now,
    pace: async () => undefined,
    deferDeletion: deletions.defer,
  });
  expect(moved).toEqual({ copied: 1, staying: 0 });
  const readSource = async () => (await from.range('web-1', 0, Infinity, 10)).reports;
  return { deletions, readSource };
}

test('the source keeps a host until the replica of the destination has it', SOON, async () => {
  const primary = await start();
  const replica = await start('--replicaof', '127.0.0.1', String(primary.port));
  await expect.poll(() => askRedis(primary.port, 'info', 'replication'), SOON).toContain('state=online');
  replica.pause();
  const { deletions, readSource } = await copyHost(primary);
  const flushed = deletions.flush();
  await delay(STALL_MS);
  const duringStall = await readSource().finally(() => replica.resume());
  await flushed;
  expect(duringStall).toHaveLength(1);
  expect(await readSource()).toEqual([]);
});

test('the source keeps a host whose copy the destination has lost', SOON, async () => {
  const primary = await start();
  const { deletions, readSource } = await copyHost(primary);
  await askRedis(primary.port, 'flushdb');
  await expect(deletions.flush()).rejects.toThrow('repeat the command');
  expect(await readSource()).toHaveLength(1);
});
