// @module-tag redis
import { MemoryLogger } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { startRedis } from '../../../../../tools/services/index.mjs';
import { COMMAND_OPTIONS, openRedis } from './index.ts';

const SOON = { timeout: 20_000 };

test('a frozen server causes one warning, and one line when it responds again', async () => {
  const server = await startRedis();
  if (server.reason !== undefined) throw new Error(server.reason);
  onTestFinished(() => server.stop());
  const logger = new MemoryLogger();
  const options = { ...COMMAND_OPTIONS, commandTimeout: 600, socketTimeout: 800 };
  const { redis } = openRedis(server.url, options, logger);
  onTestFinished(() => redis.disconnect());
  await expect.poll(() => redis.status, SOON).toBe('ready');
  logger.lines.length = 0;
  let errors = 0;
  redis.on('error', () => errors++);
  server.pause();
  await expect(redis.ping()).rejects.toThrow('timed out');
  await expect.poll(() => errors, SOON).toBeGreaterThan(4);
  server.resume();
  await expect.poll(() => redis.status, SOON).toBe('ready');
  expect(logger.lines.map(({ message }) => message)).toEqual([
    'no connection to redis',
    'connected to redis',
  ]);
}, 60_000);
