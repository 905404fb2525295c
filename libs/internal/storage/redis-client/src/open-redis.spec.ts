import { describe, expect, test } from 'vitest';
import { COMMAND_OPTIONS, openRedis, SUBSCRIBER_OPTIONS } from './index.ts';

test('a failover announced during a reconnect does not end the client', async () => {
  // No Sentinel listens on this port.
  const { redis } = openRedis('redis-sentinel://127.0.0.1:1#main', COMMAND_OPTIONS);
  const { connector } = redis as unknown as { readonly connector: { disconnect(): void } };
  const ended = new Promise((resolve) => redis.once('end', resolve));
  await expect.poll(() => redis.status).toBe('connecting');
  connector.disconnect();
  await ended;
  await expect.poll(() => redis.status).toBe('connecting');
  redis.disconnect();
  await expect.poll(() => redis.status).toBe('end');
  await new Promise((resolve) => setTimeout(resolve, 200));
  expect(redis.status).toBe('end');
});

describe('a Redis outage is detected quickly, not after the 73 s of the ioredis defaults', () => {
  test('commands fail within 2 s and are neither queued nor sent twice', () => {
    expect(COMMAND_OPTIONS).toMatchObject({
      connectTimeout: 1_000,
      disconnectTimeout: 500,
      commandTimeout: 1_500,
      socketTimeout: 2_000,
      maxRetriesPerRequest: 1,
      enableOfflineQueue: false,
      enableAutoPipelining: false,
      autoResendUnfulfilledCommands: false,
      failoverDetector: true,
    });
  });

  test('the client reconnects at least twice a second, indefinitely', () => {
    for (const attempt of [1, 10, 10_000])
      expect(COMMAND_OPTIONS.retryStrategy(attempt)).toBeLessThanOrEqual(500);
  });

  test.each([
    'READONLY You can not write',
    'LOADING Redis is loading',
    'MASTERDOWN Link with MASTER',
    'ERR Error running script (call to f_1b2c): @user_script:4: @user_script: 4: -READONLY You can not write',
  ])('reconnects after %s and returns the error to the caller', (message) => {
    expect(COMMAND_OPTIONS.reconnectOnError(new Error(message))).toBe(1);
  });

  test('keeps the connection after other errors', () => {
    expect(COMMAND_OPTIONS.reconnectOnError(new Error('WRONGTYPE Operation'))).toBe(false);
  });

  test('an idle subscriber is not disconnected', () => {
    expect(SUBSCRIBER_OPTIONS.socketTimeout).toBeUndefined();
    expect(SUBSCRIBER_OPTIONS.autoResubscribe).toBe(true);
  });
});
