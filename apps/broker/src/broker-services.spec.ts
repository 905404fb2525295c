import { HostStatus, type GetMetricsRequest } from '@ringwatch/contracts';
import type { FakeClock } from '@ringwatch/kernel/fake';
import { Block, DEFAULT_LIMITS, encodeBlock, packValues, schemaOf } from '@ringwatch/metrics';
import type { Monitor } from '@ringwatch/query';
import type { PartitionReplica } from '@ringwatch/replica';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { batchOf, FakeServices, schema } from './fake-services.ts';

let clock: FakeClock;
let replica: PartitionReplica;
let ingest: FakeServices['ingest'];
let monitor: Monitor;
let services: FakeServices;

beforeEach(() => {
  services = new FakeServices();
  ({ clock, replica, ingest, monitor } = services);
});

afterEach(() => services.stop());

const now = (): number => services.now;
const done = <T>(promise: Promise<T>): Promise<T> => services.done(promise);

const DAY_MS = 86_400_000;

test.each([DAY_MS / 24, -DAY_MS / 24, 2 * DAY_MS])(
  'after a clock jump of %d ms, reports are accepted and hosts stay online',
  async (jumpMs) => {
    await done(ingest.storeBatch(batchOf(1, { hostId: 'a', timestamp: now() })));
    clock.jumpWall(jumpMs);
    const batch = batchOf(2, { hostId: 'a', timestamp: now() - jumpMs / 1_000 });
    expect(await done(ingest.storeBatch(batch))).toMatchObject({ accepted: 1, faults: [] });
    expect(await monitor.getHost({ hostId: 'a' })).toMatchObject({ status: HostStatus.ONLINE });
  },
);

describe('monitor', () => {
  const range = (hostId: string, start: number, end: number, limit = 0): GetMetricsRequest => ({
    hostId,
    when: { $case: 'range', value: { start, end } },
    metrics: [],
    limit,
  });

  test('pages through a range without gaps or duplicates', async () => {
    const reports = Array.from({ length: 25 }, (_, i) => ({ hostId: 'a', timestamp: now() - i }));
    await done(ingest.storeBatch(batchOf(1, ...reports)));
    const seen: number[] = [];
    let start: number | undefined = now() - 100;
    while (start !== undefined) {
      const reply = await monitor.getMetrics(range('a', start, now() + 1, 10));
      seen.push(...reply.reports.map(({ timestamp }) => timestamp));
      start = reply.nextStart;
    }
    expect(seen).toEqual(reports.map(({ timestamp }) => timestamp).toReversed());
  });

  test.each([
    ['a missing time and range', { hostId: 'a', when: undefined, metrics: [], limit: 0 }, 'time_missing'],
    ['an empty range', range('a', 5, 5), 'range_empty'],
    ['a NaN time', range('a', Number.NaN, 5), 'time_invalid'],
    ['an empty host id', range('', 1, 5), 'host_id_invalid'],
    ['a host that never reported', range('unknown', 1, 5), 'host_not_found'],
  ])('refuses %s', async (_title, request, reason) => {
    await expect(monitor.getMetrics(request)).rejects.toMatchObject({ reason });
  });

  test('lists hosts by status and labels, in pages', async () => {
    const hosts = ['a', 'b', 'c'].map((hostId) => ({ hostId, timestamp: now() }));
    await done(ingest.storeBatch(batchOf(1, ...hosts)));
    const all = { after: '', limit: 2, labels: {}, status: HostStatus.UNSPECIFIED };
    const first = await monitor.listHosts(all);
    expect([first.hosts.map(({ hostId }) => hostId), first.nextAfter, first.total]).toEqual([
      ['a', 'b'],
      'b',
      3,
    ]);
    expect(await monitor.listHosts({ ...all, after: 'b' })).toMatchObject({
      hosts: [{ hostId: 'c' }],
      nextAfter: '',
    });
    await clock.advance(10_000);
    expect((await monitor.listHosts({ ...all, status: HostStatus.ONLINE })).hosts).toEqual([]);
    expect((await monitor.listHosts({ ...all, status: HostStatus.OFFLINE, limit: 0 })).hosts).toHaveLength(3);
    expect((await monitor.listHosts({ ...all, labels: { rack: 'r1' } })).hosts).toEqual([]);
  });

  test('list responses report the gaps of partitions', async () => {
    const list = { after: '', limit: 0, labels: {}, status: HostStatus.UNSPECIFIED };
    expect((await monitor.listHosts(list)).completeness).toMatchObject({ partial: false, missing: [] });
    services.behind = [{ what: 'recent', why: 'partition 3 has stopped: its log is corrupt' }];
    const partial = { partial: true, missing: services.behind };
    expect((await monitor.listHosts(list)).completeness).toMatchObject(partial);
    const latest = await monitor.getLatest({ hostIds: [], metrics: [], after: '', limit: 0 });
    expect(latest.completeness).toMatchObject(partial);
  });

  test('returns the latest report of each requested host once, with the requested metrics', async () => {
    const hosts = ['a', 'b'].map((hostId) => ({ hostId, timestamp: now() }));
    await done(ingest.storeBatch(batchOf(1, ...hosts)));
    const reply = await monitor.getLatest({
      hostIds: ['b', 'b', 'gone'],
      metrics: ['mem'],
      after: '',
      limit: 0,
    });
    expect(reply.reports.map(({ hostId }) => hostId)).toEqual(['b']);
    expect(reply.schemas).toMatchObject([{ keys: ['mem'] }]);
  });

  test('paginates the latest reports of the requested hosts', async () => {
    const hosts = ['a', 'b', 'c'].map((hostId) => ({ hostId, timestamp: now() }));
    await done(ingest.storeBatch(batchOf(1, ...hosts)));
    const seen: string[] = [];
    let after = '';
    for (let page = 0; page < 2; page++) {
      const reply = await monitor.getLatest({ hostIds: ['c', 'a', 'b'], metrics: [], after, limit: 2 });
      seen.push(...reply.reports.map(({ hostId }) => hostId));
      after = reply.nextAfter;
    }
    expect([seen, after]).toEqual([['a', 'b', 'c'], '']);
  });
});

test('a host is found by its id', async () => {
  await done(ingest.storeBatch(batchOf(1, { hostId: 'a', timestamp: now() })));
  expect(await monitor.getHost({ hostId: 'a' })).toMatchObject({ hostId: 'a', status: HostStatus.ONLINE });
  await expect(monitor.getHost({ hostId: 'b' })).rejects.toMatchObject({ reason: 'host_not_found' });
  await expect(monitor.getHost({ hostId: '' })).rejects.toMatchObject({ code: 'invalid_argument' });
});

test('a broker that may be lagging does not return host_not_found', async () => {
  services.behind = [
    { what: 'recent', why: 'this broker may be behind in partition 0: the group has no leader' },
  ];
  await expect(monitor.getHost({ hostId: 'b' })).rejects.toMatchObject({
    code: 'unavailable',
    reason: 'behind',
  });
});

test('a response ends at the message size limit, and has a cursor for the next page', async () => {
  const wide = schemaOf(Array.from({ length: 2_000 }, (_, i) => `metric_${i}`));
  const values = Buffer.alloc(wide.keys.length * 8);
  const start = now() - 250;
  for (let i = 0; i < 250; i += 50) {
    const reports = Array.from({ length: 50 }, (_, n) => {
      const timestamp = start + i + n;
      return {
        hostId: 'a',
        timestamp,
        intervalMs: 1_000,
        labels: undefined,
        schema: wide,
        values,
        late: false,
      };
    });
    await done(ingest.storeBatch({ sequence: i, schemas: [], reports: [], block: encodeBlock(reports) }));
  }
  const ask = (from: number) => {
    const when = { $case: 'range', value: { start: from, end: now() } } as const;
    return done(monitor.getMetrics({ hostId: 'a', when, metrics: [], limit: 0 }));
  };
  const first = await ask(start);
  expect(first.nextStart).toBe(start + first.reports.length);
  const second = await ask(first.nextStart as number);
  expect([first.reports.length + second.reports.length, second.nextStart]).toEqual([250, undefined]);
});

test('a deleted host is not listed, not found, and not deleted twice', async () => {
  await done(
    ingest.storeBatch(batchOf(1, { hostId: 'a', timestamp: now() }, { hostId: 'b', timestamp: now() })),
  );
  expect(await done(services.hosts.deleteHost({ hostId: 'a' }))).toMatchObject({ partition: 0 });
  const { hosts } = await monitor.listHosts({
    after: '',
    limit: 0,
    labels: {},
    status: HostStatus.UNSPECIFIED,
  });
  expect(hosts.map(({ hostId }) => hostId)).toEqual(['b']);
  await expect(services.hosts.deleteHost({ hostId: 'a' })).rejects.toMatchObject({
    reason: 'host_not_found',
  });
  await expect(services.hosts.deleteHost({ hostId: '' })).rejects.toMatchObject({ code: 'invalid_argument' });
});

test.each([1e3, 1e6, 1e9])(
  'a timestamp scaled by %d is rejected with an error that names its unit',
  async (factor) => {
    const range = { start: now() * factor, end: now() * factor + 1 };
    for (const when of [
      { $case: 'range', value: range } as const,
      { $case: 'at', value: range.start } as const,
    ]) {
      const asked = monitor.getMetrics({ hostId: 'a', when, metrics: [], limit: 0 });
      await expect(asked).rejects.toMatchObject({
        code: 'invalid_argument',
        message: expect.stringMatching(/(milli|micro|nano)seconds/),
      });
    }
  },
);

test('an existing host can be read and deleted after the host id length limit is lowered', async () => {
  const hostId = 'a'.repeat(DEFAULT_LIMITS.hostIdBytesMax + 1);
  const values = packValues([1, 2]);
  const report = { hostId, timestamp: now(), intervalMs: 0, labels: undefined, schema, values, late: false };
  const block = new Block(encodeBlock([report]));
  await done(replica.writer.submit({ block, schemas: [schema], records: [block.start] }));
  expect(await monitor.getHost({ hostId })).toMatchObject({ hostId });
  expect(await done(services.hosts.deleteHost({ hostId }))).toMatchObject({ partition: 0 });
});
