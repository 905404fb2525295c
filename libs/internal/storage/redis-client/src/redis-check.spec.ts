import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { fakeRedis } from '../testdata/fake-redis.ts';
import { RedisCheck } from './index.ts';

/** Creates a check against a fake server whose INFO is `state.info`, and counts the probes. */
async function checked(): Promise<{
  check: RedisCheck;
  clock: FakeClock;
  state: { info: string; asked: number };
}> {
  const state = { info: 'redis_version:7.2.4', asked: 0 };
  const url = await fakeRedis((name) => {
    if (name !== 'info') return '+OK';
    state.asked++;
    return `$${state.info.length}\r\n${state.info}`;
  });
  const clock = new FakeClock();
  return { check: new RedisCheck({ url, commands: [['get', 'k']], clock }), clock, state };
}

test('a passed check is cached for 5 s, or until forget()', async () => {
  const { check, clock, state } = await checked();
  await Promise.all([check.pass(), check.pass()]);
  await clock.advance(4_999);
  await check.pass();
  expect(state.asked).toBe(1);
  await clock.advance(1);
  await check.pass();
  expect(state.asked).toBe(2);
  check.forget();
  await check.pass();
  expect(state.asked).toBe(3);
});

test('a failed check is repeated immediately by pass(), and after 5 s by refresh()', async () => {
  const { check, clock, state } = await checked();
  state.info = 'redis_version:6.0.16';
  await expect(check.pass()).rejects.toMatchObject({ reason: 'redis_too_old' });
  expect(check.refusal).toContain('6.0.16');
  state.info = 'redis_version:7.2.4';
  check.refresh();
  expect(state.asked).toBe(1);
  await clock.advance(5_000);
  check.refresh();
  await expect.poll(() => check.refusal).toBeUndefined();
  state.info = 'redis_version:6.0.16';
  check.forget();
  await expect(check.pass()).rejects.toMatchObject({ reason: 'redis_too_old' });
  state.info = 'redis_version:7.2.4';
  await check.pass();
  expect(check.refusal).toBeUndefined();
});

test('a check is retried once if its connection drops', async () => {
  let cuts = 1;
  const url = await fakeRedis((name) => {
    if (name === 'info') return '+redis_version:7.2.4';
    return name === 'get' && cuts-- > 0 ? undefined : '+OK';
  });
  const check = new RedisCheck({ url, commands: [['get', 'k']] });
  await check.pass();
  expect(check.refusal).toBeUndefined();
  cuts = 2;
  check.forget();
  await expect(check.pass()).rejects.toThrow('closed');
});

test('an unreachable server is reported with the system error', async () => {
  const check = new RedisCheck({ url: 'redis://127.0.0.1:1', commands: [] });
  await expect(check.pass()).rejects.toThrow('ECONNREFUSED');
  expect(check.refusal).toContain('ECONNREFUSED');
});
