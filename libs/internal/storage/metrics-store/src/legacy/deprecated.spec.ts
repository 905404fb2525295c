import { Redis } from 'ioredis';
import { expect, test } from 'vitest';
import { REDIS_OPTIONS } from '../index.ts';

test('a client with REDIS_OPTIONS connects on request and queues no command', () => {
  const redis = new Redis('redis://127.0.0.1:1', REDIS_OPTIONS);
  expect(redis.status).toBe('wait');
  expect(redis.options).toMatchObject({ enableOfflineQueue: false, commandTimeout: 1_500 });
  redis.disconnect();
});
