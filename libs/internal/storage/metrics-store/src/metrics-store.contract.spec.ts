import { readFileSync } from 'node:fs';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RedisHistory, RedisStore, type StoreIdentity } from './index.ts';
import { Keyspace } from '@ringwatch/redis-keyspace';
import { FakeClock } from '@ringwatch/kernel/fake';
import { Redis } from 'ioredis';
import { describe, expect, test } from 'vitest';
import { describeMetricsStore, FOR_A_MINUTE, lasting } from './metrics-store.suite.ts';
import { checkAgainstModel } from './metrics-store-model.suite.ts';
import { reportOf } from '@ringwatch/metrics/fake';
import { startRedis, testServer } from '../../../../../tools/services/index.mjs';
import { IS_FULL } from '../../../../../tools/services/seeds.mjs';

const redis = testServer('redis');
const prefix = `store-${process.pid}`;
const why = redis.available ? '' : ` (skipped: ${redis.reason})`;

const operations = readFileSync(new URL('../../../../../docs/operations/redis.md', import.meta.url), 'utf8');

describe.runIf(redis.available)(`redis${why}`, () => {
  const url = redis.available ? redis.url : '';
  const store = (codec: 'json' | 'columns', profile: 'bare' | 'tagged'): RedisStore =>
    new RedisStore({
      url,
      codec,
      keyspace: new Keyspace({ profile, prefix: `${prefix}-${codec}-${profile}` }),
    });

  describeMetricsStore('redis, json', async () => store('json', 'bare'));
  describeMetricsStore('redis, columns', async () => store('columns', 'bare'));
  // redis-modes.contract.spec.ts runs the contract with tagged keys on a real cluster.
  if (IS_FULL)
    describeMetricsStore('redis, json, keys tagged for a cluster', async () => store('json', 'tagged'));
  const history = (profile: 'bare' | 'tagged', clock?: FakeClock): RedisHistory => {
    const keyspace = new Keyspace({ profile, prefix: `${prefix}-packed-${profile}` });
    return RedisHistory.open({ url, keyspace, ...(clock && { clock }) });
  };
  describeMetricsStore('redis, packed', async () => history('bare'));
  if (IS_FULL)
    describeMetricsStore('redis, packed, keys tagged for a cluster', async () => history('tagged'));

  test('packed history matches the model while windows end, merge and expire', async () => {
    const clock = new FakeClock();
    const packed = history('bare', clock);
    await expect.poll(() => packed.identity().catch(() => undefined)).toBeDefined();
    const pass = async (ms: number): Promise<void> => clock.jumpWall(ms);
    const alike = checkAgainstModel(packed, 'timed', { nowMs: () => clock.nowMs(), pass });
    await expect(alike).resolves.toBeUndefined();
    await packed.close();
  }, 60_000);

  test('writes the keys that users read by hand', async () => {
    const client = new Redis(url);
    const writer = new RedisStore({ url });
    const host = `by-hand-${prefix}`;
    await expect.poll(() => writer.identity().catch(() => undefined)).toBeDefined();
    await writer.write([reportOf(host, 1_700_000_000, { load1: 0.5 })], lasting(60_000, 1_700_000_000));
    expect(await client.hgetall(`monitor:metrics:${host}:1700000000`)).toEqual({
      data: `{"hostId":"${host}","timestamp":1700000000,"intervalMs":1000,"metrics":{"load1":0.5}}`,
      codec: 'json',
    });
    expect(await client.zrangebyscore(`monitor:index:metrics:${host}`, '-inf', '+inf')).toEqual([
      `monitor:metrics:${host}:1700000000`,
    ]);
    expect(await client.zscore('monitor:hosts', host)).toBe('1700000000');
    expect(await client.pttl(`monitor:metrics:${host}:1700000000`)).toBeGreaterThan(50_000);
    await client.del(
      `monitor:metrics:${host}:1700000000`,
      `monitor:index:metrics:${host}`,
      `monitor:hosts:${host}`,
    );
    await client.zrem('monitor:hosts', host);
    await client.quit();
    await writer.close();
  });

  test('each codec reads the reports of the other, and detects duplicates', async () => {
    const keyspace = new Keyspace({ prefix: `${prefix}-mixed` });
    const json = new RedisStore({ url, codec: 'json', keyspace });
    const columns = new RedisStore({ url, codec: 'columns', keyspace });
    await expect
      .poll(() => Promise.all([json.identity(), columns.identity()]).catch(() => undefined))
      .toBeDefined();
    await json.write([reportOf('a', 1, { x: 1 })], FOR_A_MINUTE);
    await columns.write([reportOf('a', 2, { x: 2 })], FOR_A_MINUTE);
    const lacking = reportOf('b', 1, { x: 1, y: Number.NaN });
    expect(await json.write([lacking], FOR_A_MINUTE)).toEqual(['written']);
    expect(await columns.write([lacking], FOR_A_MINUTE)).toEqual(['duplicate']);
    for (const store of [json, columns]) {
      expect((await store.range('a', 0, 10, 10)).reports.map(({ timestamp }) => timestamp)).toEqual([1, 2]);
      await store.close();
    }
  });

  test('a key of the wrong type affects only that key', async () => {
    const keyspace = new Keyspace({ prefix: `${prefix}-type` });
    const writer = new RedisStore({ url, keyspace });
    const client = new Redis(url);
    await expect.poll(() => writer.identity().catch(() => undefined)).toBeDefined();
    await client.mset(keyspace.host('meta'), 'x', keyspace.reportIndex('bad'), 'x', keyspace.hosts(), 'x');
    const reports = ['good', 'meta', 'bad', 'fine'].map((host) => reportOf(host, 1_700_000_000, { x: 1 }));
    expect(await writer.write(reports, FOR_A_MINUTE)).toEqual(['written', 'written', 'refused', 'written']);
    expect((await writer.range('meta', 0, 2_000_000_000, 10)).reports).toHaveLength(1);
    await client.del(keyspace.report('good', 1_700_000_000));
    await client.set(keyspace.report('good', 1_700_000_000), 'x');
    await writer.write([reportOf('good', 1_700_000_001, { x: 1 })], FOR_A_MINUTE);
    expect((await writer.range('good', 0, 2_000_000_000, 10)).reports).toHaveLength(1);
    await writer.forget(['good', 'meta', 'bad']);
    expect(await client.exists(keyspace.host('meta'), keyspace.reportIndex('bad'))).toBe(0);
    await client.quit();
    await writer.close();
  });

  test('a canary of the wrong type does not block writes', async () => {
    const keyspace = new Keyspace({ prefix: `${prefix}-canary` });
    const client = new Redis(url);
    await client.rpush(keyspace.canary(), 'x');
    const clock = new FakeClock();
    const store = new RedisStore({ url, keyspace, clock });
    await expect.poll(() => store.identity().catch(() => undefined)).toBeDefined();
    const before = await store.identity();
    await client.del(keyspace.canary());
    expect(await store.identity()).toEqual(before);
    expect(await store.identity(true)).not.toEqual(before);
    await client.del(keyspace.canary());
    await clock.advance(1_001);
    expect(await store.identity()).not.toEqual(before);
    await client.quit();
    await store.close();
  });

  test('returns the watermark that was stored for each log', async () => {
    const keyspace = new Keyspace({ prefix: `${prefix}-watermark` });
    const client = new Redis(url);
    const store = new RedisStore({ url, keyspace });
    await expect.poll(() => store.identity().catch(() => undefined)).toBeDefined();
    store.keepWatermark(1, 'one', 7);
    store.keepWatermark(1, 'other', 3);
    const told = [
      store.readWatermark(1, 'one'),
      store.readWatermark(1, 'other'),
      store.readWatermark(2, 'one'),
    ];
    expect(await Promise.all(told)).toEqual([7, 3, 0]);
    await client.set(keyspace.watermark(2), 'x');
    expect(await store.readWatermark(2, 'one')).toBeUndefined();
    await client.del(keyspace.watermark(1), keyspace.watermark(2));
    await client.quit();
    await store.close();
  });

  test.each([
    { title: 'is no JSON', fields: { data: 'garbage' }, code: 'data_loss' },
    { title: 'is empty', fields: { data: '' }, code: 'data_loss' },
    { title: 'is other JSON', fields: { data: '{"x":1}' }, code: 'data_loss' },
    { title: 'is of a later codec', fields: { codec: 'later' }, code: 'unimplemented' },
    { title: 'is of the other codec', fields: { codec: 'columns' }, code: 'unimplemented' },
  ])('a report that $title is named by its key', async ({ fields, code }) => {
    const keyspace = new Keyspace({ prefix: `${prefix}-unreadable` });
    const client = new Redis(url);
    const store = new RedisStore({ url, keyspace });
    await expect.poll(() => store.identity().catch(() => undefined)).toBeDefined();
    await store.write([reportOf('a', 1, { x: 1 })], FOR_A_MINUTE);
    await client.hset(keyspace.report('a', 1), fields);
    const detail = expect.stringContaining(keyspace.report('a', 1)) as string;
    await expect(store.point('a', 1)).rejects.toMatchObject({ code, detail });
    await store.write([reportOf('a', 0.5, { x: 1 })], FOR_A_MINUTE);
    expect(await store.range('a', 0, 2, 2)).toMatchObject({ reports: [{}], unreadable: [detail] });
    await client.del(keyspace.report('a', 1));
    await client.quit();
    await store.close();
  });

  test.each([
    ['json', 'columns'],
    ['columns', 'json'],
  ] as const)(
    'a report stored as %s and rewritten as %s is a duplicate if equal, otherwise a conflict',
    async (before, after) => {
      const keyspace = new Keyspace({ prefix: `${prefix}-${before}-to-${after}` });
      const [first, second] = [before, after].map((codec) => new RedisStore({ url, codec, keyspace })) as [
        RedisStore,
        RedisStore,
      ];
      for (const each of [first, second])
        await expect.poll(() => each.identity().catch(() => undefined)).toBeDefined();
      const [same, other] = [1, 2].map((x) => reportOf('a', 1_700_000_000, { x }));
      await first.write([same!], FOR_A_MINUTE);
      expect(await second.write([same!, other!], FOR_A_MINUTE)).toEqual([
        'duplicate',
        { kept: expect.anything() },
      ]);
      await Promise.all([first.close(), second.close()]);
    },
  );

  test('an emptied database has a new identity and receives the schemas again', async () => {
    const keyspace = new Keyspace({ prefix: `${prefix}-emptied` });
    const clock = new FakeClock();
    const [writer, reader] = ['columns', 'columns'].map(
      () => new RedisStore({ url, codec: 'columns', keyspace, clock }),
    ) as [RedisStore, RedisStore];
    const client = new Redis(url);
    for (const each of [writer, reader])
      await expect.poll(() => each.identity().catch(() => undefined)).toBeDefined();
    const before = await writer.identity();
    await writer.write([reportOf('a', 1, { x: 1 })], FOR_A_MINUTE);
    await client.del(...(await client.keys(`${prefix}-emptied:*`)));
    await clock.advance(1_001);
    expect(await writer.identity()).not.toEqual(before);
    expect(await writer.write([reportOf('a', 1, { x: 1 })], FOR_A_MINUTE)).toEqual(['written']);
    expect((await reader.point('a', 1))?.schema.keys).toEqual(['x']);
    await client.quit();
    await Promise.all([writer.close(), reader.close()]);
  });

  test('an eviction policy produces a warning', async ({ onTestFinished }) => {
    const own = await startRedis();
    if (own.reason !== undefined) throw new Error(own.reason);
    onTestFinished(() => own.stop());
    const client = new Redis(own.url);
    const clock = new FakeClock();
    const store = new RedisStore({ url: own.url, clock });
    await expect.poll(() => store.identity().catch(() => undefined)).toBeDefined();
    expect(store.caveat).toBeUndefined();
    await client.config('SET', 'maxmemory-policy', 'allkeys-lru');
    await clock.advance(1_001);
    await store.identity();
    expect(store.caveat).toContain('allkeys-lru');
    await client.quit();
    await store.close();
  });

  test('a changed password or ACL produces a warning within 10 s, without a disconnect', async () => {
    const client = new Redis(url);
    const name = `${prefix}-changed`;
    await client.call('ACL', 'SETUSER', name, 'on', '>secret', '~*', '+@all');
    const at = Object.assign(new URL(url), { username: name, password: 'secret' });
    const store = new RedisStore({ url: at.href, keyspace: new Keyspace({ prefix: name }) });
    const caveat = async (): Promise<string | undefined> => {
      await store.identity().catch(() => undefined);
      return store.caveat;
    };
    const soon = { timeout: 10_000, interval: 100 };
    await expect.poll(() => store.identity().catch(() => undefined)).toBeDefined();
    await client.call('ACL', 'SETUSER', name, 'resetpass', '>other');
    await expect.poll(caveat, soon).toContain('WRONGPASS');
    await client.call('ACL', 'SETUSER', name, 'resetpass', '>secret', '-zrem', '-hdel');
    await expect.poll(caveat, soon).toBe('redis: the Redis user may not run: hdel, zrem');
    await client.call('ACL', 'SETUSER', name, '+@all');
    await expect.poll(caveat, soon).toBeUndefined();
    await store.close();
    await client.call('ACL', 'DELUSER', name);
    await client.quit();
  }, 60_000);

  test('a delayed deletion keeps a host that has reported again in the host index', async () => {
    const keyspace = new Keyspace({ prefix: `${prefix}-again` });
    const store = new RedisStore({ url, keyspace });
    await expect.poll(() => store.identity().catch(() => undefined)).toBeDefined();
    const write = (at: number, index: number): Promise<unknown> =>
      store.write([reportOf('a', at, { x: 1 })], { ...FOR_A_MINUTE, logged: { log: 'l', index } });
    await write(1, 1);
    await store.forget(['a'], { log: 'l', index: 2 });
    expect(await store.hostIds(0, 10)).toEqual([]);
    await write(2, 3);
    await store.forget(['a'], { log: 'l', index: 2 });
    expect(await store.hostIds(0, 10)).toEqual(['a']);
    await store.close();
  });

  test('nothing is written to a server whose identity has changed', async () => {
    const client = new Redis(url);
    const name = `${prefix}-to`;
    await client.call('ACL', 'SETUSER', name, 'on', '>secret', '~*', '+@all');
    const at = Object.assign(new URL(url), { username: name, password: 'secret' });
    const store = new RedisStore({ url: at.href, keyspace: new Keyspace({ prefix: name }) });
    await expect.poll(() => store.identity().catch(() => undefined)).toBeDefined();
    const write = (to: StoreIdentity): Promise<unknown> =>
      store.write([reportOf('a', 1, { x: 1 })], { ...FOR_A_MINUTE, to });
    const to = await store.identity();
    expect(await write(to)).toEqual(['written']);
    const refused = { code: 'unavailable' };
    await expect(write({ ...to, server: 'other' })).rejects.toMatchObject(refused);
    await expect(store.forget(['a'], { log: 'l', index: 1 }, { ...to, data: '' })).rejects.toMatchObject(
      refused,
    );
    await client.call('CLIENT', 'KILL', 'USER', name);
    await expect.poll(() => write(to).catch((error: unknown) => error)).toMatchObject(refused);
    const again = async (): Promise<unknown> => write(await store.identity());
    await expect.poll(() => again().catch(() => undefined)).toEqual(['duplicate']);
    await store.close();
    await client.call('ACL', 'DELUSER', name);
    await client.quit();
  });

  test('a changed password file applies to the next connection', async () => {
    const client = new Redis(url);
    const name = `${prefix}-file`;
    const file = join(await mkdtemp(join(tmpdir(), 'ringwatch-password-')), 'password');
    await writeFile(file, 'first\n');
    await client.call('ACL', 'SETUSER', name, 'on', '>first', '~*', '+@all');
    const { host } = new URL(url);
    const at = `redis://${name}@${host}?password-file=${file}`;
    const clock = new FakeClock();
    const store = new RedisStore({ url: at, keyspace: new Keyspace({ prefix: name }), clock });
    // The store probes a new connection in the background every 5 s.
    const caveatLater = async (): Promise<string | undefined> => {
      await clock.advance(5_000);
      await store.identity();
      return store.caveat;
    };
    await expect.poll(() => store.identity().catch(() => undefined)).toBeDefined();
    await client.call('ACL', 'SETUSER', name, 'resetpass', '>second');
    await expect.poll(caveatLater, { timeout: 5_000 }).toContain('WRONGPASS');
    await writeFile(file, 'second');
    await client.call('CLIENT', 'KILL', 'USER', name);
    const write = (): Promise<unknown> =>
      store.write([reportOf('a', 1, { x: 1 })], FOR_A_MINUTE).catch(() => undefined);
    await expect.poll(write, { timeout: 5_000 }).toBeDefined();
    await expect.poll(caveatLater, { timeout: 5_000 }).toBeUndefined();
    await store.close();
    await client.call('ACL', 'DELUSER', name);
    await client.quit();
  });

  test('the commands that redis.md lists suffice, with or without INFO', async () => {
    const client = new Redis(url);
    const [, list = ''] = /ACL SETUSER ringwatch-broker [^+]*(\+.*)/.exec(operations) ?? [];
    const allowed = list
      .trim()
      .split(/\s+/)
      .filter((command) => command !== '+info');
    expect(allowed.length).toBeGreaterThan(10);
    await client.call('ACL', 'SETUSER', prefix, 'on', '>secret', '~*', ...allowed);
    const at = Object.assign(new URL(url), { username: prefix, password: 'secret' });
    const keyspaceOf = (name: string): Keyspace => new Keyspace({ prefix: `${prefix}-acl-${name}` });
    const stores = [
      new RedisStore({ url: at.href, codec: 'json', keyspace: keyspaceOf('json') }),
      new RedisStore({ url: at.href, codec: 'columns', keyspace: keyspaceOf('columns') }),
      RedisHistory.open({ url: at.href, keyspace: keyspaceOf('packed') }),
    ];
    for (const store of stores) {
      await expect.poll(() => store.identity().catch(() => undefined)).toBeDefined();
      expect(await store.write([reportOf('a', 1, { x: 1 })], FOR_A_MINUTE)).toEqual(['written']);
      expect(await store.write([reportOf('a', 100, { x: 1 })], FOR_A_MINUTE)).toEqual(['written']);
      expect(await store.point('a', 100)).toBeDefined();
      expect((await store.range('a', 50, 200, 10)).reports).toHaveLength(1);
      expect([await store.hostIds(0, 10), (await store.host('a'))?.lastSeen]).toEqual([['a'], 100]);
      expect(await store.identity()).toEqual(await store.identity());
      store.keepWatermark(1, 'log', 7);
      await expect.poll(() => store.readWatermark(1, 'log')).toBe(7);
      await store.forget(['a'], { log: 'log', index: 1 });
      expect(await store.hostIds(0, 10)).toEqual([]);
      expect(store.caveat).toBeUndefined();
      await store.close();
    }
    await client.call('ACL', 'DELUSER', prefix);
    await client.quit();
  });
});

test('an unreachable Redis quickly yields a retryable fault', async () => {
  const store = new RedisStore({ url: 'redis://127.0.0.1:1' });
  await expect(store.write([reportOf('a', 1, { x: 1 })], FOR_A_MINUTE)).rejects.toMatchObject({
    code: 'unavailable',
  });
  await store.close();
});
