import {
  FENCE_CONFIG,
  fenceConfigCall,
  DELETE_HOST,
  deleteHostCall,
  Keyspace,
  readFenceConfig,
  readWriteReports,
  WRITE_REPORTS,
  writeReportsCall,
  type ConfigChange,
  type FenceOutcome,
  type HostReports,
  type LogPosition,
  type Script,
  type ScriptCall,
  type WriteReportOutcome,
} from './index.ts';
import { Redis } from 'ioredis';
import { afterAll, beforeEach, describe, expect, test } from 'vitest';
import { testServer } from '../../../tools/services/index.mjs';

const server = testServer('redis');
const prefix = `spec-${process.pid}-scripts`;
const keys = new Keyspace({ prefix });
const retention = { rawMs: 60_000, historyMs: 600_000 };

describe.skipIf(!server.available)(`scripts on Redis ${server.available ? '' : server.reason}`, () => {
  const redis = new Redis(server.available ? server.url : '', { lazyConnect: true });
  afterAll(() => redis.disconnect());
  beforeEach(async () => {
    await redis.del(prefix, ...(await redis.keys(`${prefix}:*`)));
  });

  const call = (script: Script, { keys: names, args }: ScriptCall): Promise<unknown> =>
    redis.eval(script.lua, names.length, ...names, ...args);
  const write = async (host: Partial<HostReports>): Promise<readonly WriteReportOutcome[]> =>
    readWriteReports(
      await call(
        WRITE_REPORTS,
        writeReportsCall(keys, retention, { hostId: 'a', reports: [], nowMs: 100_000, ...host }),
      ),
    );
  const report = (timestamp: number, data = `{"at":${timestamp}}`) => ({ timestamp, data, codec: 'json' });

  test('write-reports stores data with a lifetime, index and metadata in one call', async () => {
    const outcomes = await write({
      reports: [report(100), report(101.5)],
      labels: '{"dc":"x"}',
      schema: 'ff',
    });
    expect(outcomes).toEqual(['written', 'written']);
    expect(await redis.hgetall(keys.report('a', 101.5))).toEqual({ data: '{"at":101.5}', codec: 'json' });
    expect(await redis.pttl(keys.report('a', 100))).toBeGreaterThan(0);
    expect(await redis.pttl(keys.reportIndex('a'))).toBeGreaterThan(0);
    expect(await redis.zrange(keys.reportIndex('a'), '0', '-1', 'WITHSCORES')).toEqual([
      keys.report('a', 100),
      '100',
      keys.report('a', 101.5),
      '101.5',
    ]);
    expect(await redis.hgetall(keys.host('a'))).toEqual({
      first_seen: '100',
      last_seen: '101.5',
      labels: '{"dc":"x"}',
      schema: 'ff',
      latest: '{"at":101.5}',
      latest_codec: 'json',
      retention_ms: '60000',
      retention_until: '221500',
    });
  });

  test('write-reports keeps the first write and distinguishes duplicates from conflicts', async () => {
    await write({ reports: [report(100)] });
    expect(await write({ reports: [report(100), report(100, 'other')] })).toEqual(['duplicate', 'conflict']);
    expect(await redis.hget(keys.report('a', 100), 'data')).toBe('{"at":100}');
  });

  test('a conflict changes no metadata', async () => {
    await write({ reports: [report(100)], labels: 'old' });
    const before = await redis.hgetall(keys.host('a'));
    await write({ reports: [report(100, 'other')], labels: 'new' });
    expect(await redis.hgetall(keys.host('a'))).toEqual(before);
  });

  test('a late report moves first_seen back and leaves last_seen, latest, labels and schema', async () => {
    await write({ reports: [report(100)], labels: 'new', schema: 'new' });
    await write({ reports: [report(60)], labels: 'old', schema: 'old' });
    expect(await redis.hgetall(keys.host('a'))).toMatchObject({
      first_seen: '60',
      last_seen: '100',
      labels: 'new',
      schema: 'new',
      latest: '{"at":100}',
    });
  });

  test('a report expires at its timestamp plus the retention, regardless of the write time', async () => {
    expect(await write({ reports: [report(100), report(50), report(40), report(39)] })).toEqual([
      'written',
      'written',
      'expired',
      'expired',
    ]);
    expect(await redis.pttl(keys.report('a', 100))).toBeGreaterThan(50_000);
    expect(await redis.pttl(keys.report('a', 50))).toBeLessThanOrEqual(10_000);
    expect(await redis.exists(keys.report('a', 40))).toBe(0);
    expect(await redis.pttl(keys.reportIndex('a'))).toBeGreaterThan(50_000);
    expect(await write({ reports: [report(30)], hostId: 'b' })).toEqual(['expired']);
    expect(await redis.exists(keys.reportIndex('b'), keys.host('b'))).toBe(0);
  });

  test('the index drops expired reports and keeps late ones', async () => {
    await write({ reports: [report(100), report(101), report(50)] });
    await write({ reports: [report(112)], nowMs: 111_000 });
    expect(await redis.zrange(keys.reportIndex('a'), '0', '-1')).toEqual(
      [100, 101, 112].map((at) => keys.report('a', at)),
    );
  });

  test('a shorter lifetime of new reports does not shorten that of the index', async () => {
    await write({ reports: [report(100)] });
    const short = writeReportsCall(
      keys,
      { ...retention, rawMs: 1_000 },
      { hostId: 'a', reports: [report(101)], nowMs: 101_000 },
    );
    await call(WRITE_REPORTS, short);
    expect(await redis.pttl(keys.reportIndex('a'))).toBeGreaterThan(50_000);
  });

  const at = (index: number, log = 'c') => ({ log, index });
  /** Makes one deletion call for the given reports, or for the first reports in the index. */
  const deleteHost = async (
    deleted: LogPosition | undefined,
    reports?: readonly string[],
  ): Promise<unknown> => {
    const named = reports ?? (await redis.zrange(keys.reportIndex('a'), '0', '1'));
    return call(DELETE_HOST, deleteHostCall(keys, retention, 'a', named, deleted));
  };

  test('a host is deleted in batches, and writes logged before the deletion are rejected', async () => {
    await write({ reports: [report(98), report(99), report(100)], logged: at(5) });
    expect(await deleteHost(at(6))).toBe(1);
    // A delayed write from before the deletion.
    expect(await write({ reports: [report(97)], logged: at(5) })).toEqual(['expired']);
    expect(await deleteHost(at(6))).toBe(0);
    expect(await write({ reports: [report(97)], logged: at(5) })).toEqual(['expired']);
    expect(await redis.exists(...[98, 99, 100].map((time) => keys.report('a', time)))).toBe(0);
    expect(await redis.hgetall(keys.host('a'))).toEqual({ log: 'c', deleted: '6' });
    expect(await redis.exists(keys.reportIndex('a'))).toBe(0);
  });

  test.each([
    ['later in the log', at(7), -1],
    ['by the log after it lost its tail', at(1, 'c+1'), -1],
    ['by a writer without a log', undefined, 0],
  ])('data written %s survives a repeated deletion', async (_, logged, reply) => {
    await write({ reports: [report(99)], logged: at(5) });
    const old = [keys.report('a', 99)];
    expect(await deleteHost(at(6))).toBe(0);
    const reports = [report(99, 'new'), report(100)];
    expect(await write({ reports, logged })).toEqual(['written', 'written']);
    const before = await redis.hgetall(keys.host('a'));
    expect(await deleteHost(at(6), old)).toBe(reply);
    expect(await deleteHost(at(4), old)).toBe(-1);
    expect(await redis.hget(keys.report('a', 99), 'data')).toBe('new');
    expect(await redis.hgetall(keys.host('a'))).toEqual(before);
    expect(before['last_seen']).toBe('100');
  });

  test('a delayed deletion does not remove newer data', async () => {
    await write({ reports: [report(99)], logged: at(9) });
    expect(await deleteHost(at(6))).toBe(-1);
    expect(await redis.exists(keys.report('a', 99))).toBe(1);
  });

  test('a server that rejects writes returns its error and changes nothing', async ({ skip }) => {
    const isRedis6 = (await redis.info('server')).includes('redis_version:6.');
    skip(isRedis6, 'Redis 6 does not apply min-replicas-to-write to scripts');
    await write({ reports: [report(98)] });
    const stored = await redis.zrange(keys.reportIndex('a'), '0', '1');
    // Other specs share the server, so the setting lasts for one transaction.
    await redis.multi({ pipeline: false });
    await redis.config('SET', 'min-replicas-to-write', '1');
    await call(
      WRITE_REPORTS,
      writeReportsCall(keys, retention, { hostId: 'a', reports: [report(99)], nowMs: 100_000 }),
    );
    await deleteHost(at(9), stored);
    await redis.config('SET', 'min-replicas-to-write', '0');
    const errors = (await redis.exec())?.map(([error]) => error?.message);
    const refused = expect.stringContaining('NOREPLICAS');
    expect(errors).toEqual([undefined, refused, refused, undefined]);
    expect(await redis.exists(keys.report('a', 98))).toBe(1);
  });

  test('a late report does not shorten the retention of the index', async () => {
    const long = { ...retention, rawMs: 3_600_000 };
    const [first, late] = [3_600, 100].map((time) => ({
      hostId: 'a',
      reports: [report(time)],
      nowMs: 3_600_000,
    }));
    for (const each of [first!, late!]) await call(WRITE_REPORTS, writeReportsCall(keys, long, each));
    await write({ reports: [report(5_000)], nowMs: 5_000_000 });
    expect(await redis.zrange(keys.reportIndex('a'), '0', '-1')).toEqual(
      [3_600, 5_000].map((time) => keys.report('a', time)),
    );
  });

  test('deleting a host without a log leaves no keys', async () => {
    await write({ reports: [report(99)] });
    expect(await deleteHost(undefined)).toBe(0);
    expect(await redis.keys(`${prefix}:*`)).toEqual([]);
  });

  test('a report in another codec is distinguished from a conflict', async () => {
    await write({ reports: [report(100)] });
    const columns = { timestamp: 100, data: 'x', codec: 'columns' };
    expect(await write({ reports: [columns] })).toEqual(['other-codec']);
  });

  const otherKinds: Record<string, (key: string) => Promise<unknown>> = {
    string: (key) => redis.set(key, 'x'),
    list: (key) => redis.rpush(key, 'x'),
    set: (key) => redis.sadd(key, 'x'),
    hash: (key) => redis.hset(key, 'x', 'y'),
    'sorted set': (key) => redis.zadd(key, 1, 'x'),
    stream: (key) => redis.xadd(key, '*', 'x', 'y'),
  };
  describe.each(Object.keys(otherKinds))('a foreign %s', (kind) => {
    const put = otherKinds[kind] as (key: string) => Promise<unknown>;

    test.skipIf(kind === 'hash')('under a report key rejects only that report', async () => {
      await put(keys.report('a', 100));
      expect(await write({ reports: [report(100), report(101)] })).toEqual(['refused', 'written']);
      expect(await redis.zrange(keys.reportIndex('a'), '0', '-1')).toEqual([keys.report('a', 101)]);
      expect(await redis.hget(keys.host('a'), 'first_seen')).toBe('101');
    });

    test.skipIf(kind === 'hash')('under the metadata key prevents only the metadata update', async () => {
      await put(keys.host('a'));
      expect(await write({ reports: [report(100)] })).toEqual(['written']);
      expect(await redis.zcard(keys.reportIndex('a'))).toBe(1);
    });

    test.skipIf(kind === 'sorted set')(
      'under the index key rejects all reports of the host and writes nothing',
      async () => {
        await put(keys.reportIndex('a'));
        expect(await write({ reports: [report(100), report(101)] })).toEqual(['refused', 'refused']);
        expect(await redis.exists(keys.report('a', 100), keys.host('a'))).toBe(0);
      },
    );
  });

  test.each(['abc', '', 'nan', 'inf', '-inf', '1e400', '0x10', ' ', '1797607402000'])(
    'a last_seen of %j is treated as missing',
    async (text) => {
      await redis.hset(keys.host('a'), 'last_seen', text, 'first_seen', text);
      expect(await write({ reports: [report(100)] })).toEqual(['written']);
      expect(await redis.hmget(keys.host('a'), 'last_seen', 'first_seen')).toEqual([
        '100',
        text === '0x10' ? text : '100',
      ]);
    },
  );

  test('a duplicate restores an index that was lost', async () => {
    await write({ reports: [report(100)] });
    await redis.del(keys.reportIndex('a'));
    await write({ reports: [report(100)] });
    expect(await redis.zcard(keys.reportIndex('a'))).toBe(1);
  });

  const change = { family: 'f', key: 'k', hash: 'h', value: '1', version: { epoch: 1, index: 10 }, atMs: 7 };
  const fence = async (next: Partial<ConfigChange>): Promise<FenceOutcome> =>
    readFenceConfig(await call(FENCE_CONFIG, fenceConfigCall(keys, { ...change, ...next })));

  test.each([
    { title: 'an older index', version: { epoch: 1, index: 9 }, outcome: 'stale' },
    { title: 'an older epoch with a greater index', version: { epoch: 0, index: 99 }, outcome: 'stale' },
    { title: 'the same version', version: { epoch: 1, index: 10 }, outcome: 'same' },
    { title: 'a newer index', version: { epoch: 1, index: 11 }, outcome: 'applied' },
    { title: 'a newer epoch with a smaller index', version: { epoch: 2, index: 1 }, outcome: 'applied' },
  ])('fence-config answers $outcome to $title', async ({ version, outcome }) => {
    await fence({});
    expect(await fence({ version })).toBe(outcome);
  });

  test('a tombstone keeps an older write from reviving the document', async () => {
    await fence({});
    await fence({ value: undefined, version: { epoch: 1, index: 12 } });
    expect(await fence({ version: { epoch: 1, index: 11 } })).toBe('stale');
    expect(await redis.hexists(keys.config('f'), 'k')).toBe(0);
    expect(await redis.hget(keys.configTombstones('f'), 'k')).toBe('7');
  });

  test('a copy that was changed by hand is repaired by the same version', async () => {
    await fence({});
    await redis.hset(keys.config('f'), 'k', 'tampered');
    expect(await fence({})).toBe('applied');
    expect(await redis.hget(keys.config('f'), 'k')).toBe('1');
  });

  // Invalid versions, as manual edits might produce. The script must apply the same rule as TypeScript.
  const garbled = [
    '|-|abc|1|1-|-1-5|1--5|1-2-3|01-2|1-02| 1-2|1-2 |1.5-2|1e3-1|0x10-1|NaN-1|inf-1|1-inf|1-2\n|1-2\u0000',
    '1000000001-1|1-1000000000000000|9007199254740991-5|9007199254740993-1|99999999999999999999-1',
  ].flatMap((texts) => texts.split('|'));
  test.each(garbled)('the version %j in the copy is overwritten', async (text) => {
    await fence({});
    await redis.hset(keys.configVersions('f'), 'k', text);
    expect(await fence({})).toBe('applied');
    expect(await redis.hget(keys.configVersions('f'), 'k')).toBe('1-10');
    expect(await fence({})).toBe('same');
  });

  test.each([
    { of: 'values', key: keys.config('f') },
    { of: 'versions', key: keys.configVersions('f') },
    { of: 'tombstones', key: keys.configTombstones('f') },
  ])('a wrong type under the $of key fails the call, and nothing is written', async ({ key }) => {
    await fence({});
    const names = [keys.config('f'), keys.configVersions('f'), keys.configTombstones('f')];
    await redis.set(key, 'x');
    const dump = () => Promise.all(names.map((name) => redis.dump(name)));
    const before = await dump();
    await expect(fence({ version: { epoch: 1, index: 11 }, value: '2' })).rejects.toThrow('WRONGTYPE');
    await expect(fence({ version: { epoch: 1, index: 12 }, value: undefined })).rejects.toThrow('WRONGTYPE');
    expect(await dump()).toEqual(before);
  });

  test('a wrong type under the stream key does not block the change', async () => {
    await redis.set(keys.configStream('f'), 'x');
    expect(await fence({})).toBe('applied');
    expect(await redis.hget(keys.config('f'), 'k')).toBe('1');
  });

  test('a change is in the stream and on the channel exactly when it was applied', async () => {
    const subscriber = redis.duplicate();
    const messages: string[] = [];
    subscriber.on('message', (_, message) => messages.push(message));
    await subscriber.subscribe(keys.configChannel());
    await fence({});
    await fence({});
    await fence({ version: { epoch: 0, index: 1 } });
    await subscriber.ping();
    subscriber.disconnect();
    expect(messages.map((text) => JSON.parse(text))).toEqual([
      { family: 'f', key: 'k', version: { epoch: 1, index: 10 }, hash: 'h' },
    ]);
    expect(await redis.xlen(keys.configStream('f'))).toBe(1);
  });
});
