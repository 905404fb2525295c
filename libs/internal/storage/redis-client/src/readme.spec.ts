import { expect, test } from 'vitest';
import { runReadmeExamples } from '../../../../../tools/services/index.mjs';
import { fakeRedis } from '../testdata/fake-redis.ts';

test('the examples in the README run and return the values that they claim', async () => {
  const info = 'redis_version:7.2.4';
  const url = await fakeRedis((name) => {
    if (name === 'info') return `$${info.length}\r\n${info}`;
    return name === 'hgetall' ? '-WRONGTYPE Operation against a key' : '+OK';
  });
  const replace = { 'redis://127.0.0.1:6379': url, 'redis-cluster://10.0.0.1:7000,10.0.0.2:7000': url };
  expect(await runReadmeExamples(new URL('../README.md', import.meta.url), { replace })).toBe(3);
});
