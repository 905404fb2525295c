import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { fakeRedis } from '../testdata/fake-redis.ts';
import { RedisCheck } from './index.ts';

/** A check of a server that says `state.info`, and how often it was asked. */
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

test('one that passed counts for 5 s, or until it is forgotten', async () => {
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

test('one that failed is made again for who waits, and after 5 s for who does not', async () => {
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

test('one whose connection is cut is made again, once', async () => {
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

test('a server that is not there is named in the words of the system', async () => {
  const check = new RedisCheck({ url: 'redis://127.0.0.1:1', commands: [] });
  await expect(check.pass()).rejects.toThrow('ECONNREFUSED');
  expect(check.refusal).toContain('ECONNREFUSED');
});
