import { HostScope } from '@ringwatch/access';
import { HA_PAIRS_MAX } from '@ringwatch/cluster';
import { expect, test } from 'vitest';
import { histogramOf, requestOf } from '../histogram-bench.suite.ts';
import { unrestrictedReporter } from '../reporter-limits.ts';
import { createCluster, type Sample } from './ha-cluster.suite.ts';

function createFilter() {
  const cluster = createCluster();
  const { write, catchUp } = cluster.addBroker();
  const send = async (given: readonly (string | Sample)[], scope = HostScope.ALL, client?: string) => {
    const samples = given.map((one): Sample =>
      typeof one === 'string' ? [one, cluster.clock.nowMs(), 1] : one,
    );
    const { request, dropped } = await write(samples, client, scope);
    catchUp();
    return {
      keys: request.batch.hosts.flatMap((host) => host.keys),
      dropped,
      reason: request.invalid?.first.reason,
    };
  };
  return { ...cluster, send };
}

test('a request may mix pairs, replicas and other series', async () => {
  const { send } = createFilter();
  const unpaired = ['m', 'm{__r__="b"}', 'm{c="1"}'];
  const paired = [
    'm{__r__="a",c="1"}',
    'm{__r__="b",c="1"}',
    'm{A="x",__r__="b",c="2"}',
    'm{A=",__r__=",__r__="a",c="1"}',
  ];
  expect(await send([...paired, ...unpaired])).toEqual({
    keys: ['m{c="1"}', 'm{A="x",c="2"}', 'm{A=",__r__=",c="1"}', ...unpaired],
    dropped: 1,
  });
});

test('histograms alone elect a replica, and are kept or dropped whole', async () => {
  const { addBroker, clock } = createCluster();
  const keys = ['m{__r__="a",c="1"}', 'm{__r__="b",c="1"}', 'm'];
  const sent = requestOf(
    keys.map((key) => ['h', key, histogramOf(1)]),
    clock.nowMs(),
  );
  const { request, dropped, droppedHistograms } = await addBroker().filter.filter(
    sent,
    unrestrictedReporter('a'),
  );
  expect({ dropped, droppedHistograms }).toEqual({ dropped: 0, droppedHistograms: 1 });
  const kept = requestOf(
    ['m{c="1"}', 'm'].map((key) => ['h', key, histogramOf(1)]),
    clock.nowMs(),
  );
  expect(request.histograms?.count).toBe(2);
  expect(request.histograms?.batch.hosts).toEqual(kept.histograms?.batch.hosts);
});

test('a client with a host scope does not displace the replica of another client', async () => {
  const { send } = createFilter();
  await send(['m{__r__="x",c="1"}'], new HostScope(['h']));
  expect(await send(['m{__r__="a",c="1"}'])).toEqual({ keys: ['m{c="1"}'], dropped: 0 });
});

test('without the control group, the elected replica writes and the other must retry', async () => {
  const { send, control, clock } = createFilter();
  await send(['m{__r__="a",c="1"}']);
  control.downUntilMs = Infinity;
  await clock.advance(30_000);
  expect(await send(['m{__r__="a",c="1"}'])).toMatchObject({ keys: ['m{c="1"}'] });
  await expect(send(['m{__r__="b",c="1"}'])).rejects.toMatchObject({ code: 'unavailable' });
});

test('a pair over the limit costs only itself, until another is silent', async () => {
  const { send, clock } = createFilter();
  await send(Array.from({ length: HA_PAIRS_MAX }, (_, i) => `m{__r__="a",c="${i}"}`));
  const keys = ['m{__r__="a",c="new"}', 'm{__r__="a",c="5"}'];
  expect(await send(keys)).toMatchObject({ keys: ['m{c="5"}'], reason: 'too_many_ha_pairs' });
  await clock.advance(30_000);
  expect((await send(keys)).keys).toHaveLength(2);
});

test('a client cannot take the reserve, through several brokers or with returning pairs', async () => {
  const { send, clock, addBroker } = createFilter();
  const flood = (prefix: string) =>
    addBroker().write(
      Array.from({ length: HA_PAIRS_MAX }, (_, i) => [`m{__r__="a",c="${prefix}${i}"}`, clock.nowMs(), 1]),
    );
  await flood('x');
  await clock.advance(31_000);
  await send([]);
  await clock.advance(31_000);
  const results = await Promise.all([
    send(Array.from({ length: HA_PAIRS_MAX }, (_, i) => `m{__r__="a",c="y${i}"}`)),
    flood('x'),
  ]);
  expect(results[0].keys.length + results[1].request.batch.size).toBe(HA_PAIRS_MAX);
  expect(await send(['m{__r__="a",c="own"}'], HostScope.ALL, 'other')).toMatchObject({
    keys: ['m{c="own"}'],
  });
});

test('a refused timestamp in the future does not delay a takeover', async () => {
  const { send, clock } = createFilter();
  await send(['m{__r__="a",c="1"}', ['up{__r__="a",c="1"}', clock.nowMs() + 3_600_000, 1]]);
  await clock.advance(30_000);
  expect(await send(['m{__r__="b",c="1"}'])).toMatchObject({ dropped: 0 });
});

test.each([
  [undefined, {}],
  [undefined, { firstSeries: 20, lateMs: 30_000 }],
  ['late', { lateMs: 600_000 }],
  ['targets_down', { up: 0 }],
  ['series_missing', { firstSeries: 200 }],
])('the problem is %s for an elected replica with %o, and a failover sticks', async (problem, fault) => {
  const { send, clock, pairs } = createFilter();
  const scrape = (replica: string, { lateMs = 0, up = 1, firstSeries = 0 }) =>
    send(
      Array.from({ length: 200 }, (_, i): Sample => [
        `up{__r__="${replica}",c="eu",i="${firstSeries + i}"}`,
        clock.nowMs() - lateMs,
        up,
      ]),
    );
  const run = async (): Promise<void> => {
    for (let i = 0; i < 8; i++) {
      await scrape('a', fault);
      await scrape('b', {});
      await clock.advance(15_000);
    }
  };
  await run();
  const replicas = [{ name: 'a' }, { name: 'b', newestMs: clock.nowMs() - 15_000 }];
  expect(pairs.list()).toMatchObject([{ name: 'eu', elected: 'a', problem, replicas }]);
  await expect(pairs.failOver('eu', 'typo', undefined)).rejects.toThrow('the replica is unknown');
  await pairs.failOver('eu', 'b', undefined);
  await run();
  expect(await scrape('a', fault)).toMatchObject({ dropped: 200 });
  expect(await scrape('b', {})).toMatchObject({ dropped: 0 });
});

test.for([
  { replica: 'a', dropped: 0 },
  { replica: 'b', dropped: 0 },
])('after a failover in the future, $dropped samples of $replica are dropped', async (row) => {
  const { clock, send } = createFilter();
  const countDropped = async (replica: string) => (await send([`m{__r__="${replica}",c="1"}`])).dropped;
  await countDropped('a');
  await clock.advance(60_000);
  expect(await countDropped('b')).toBe(0);
  clock.jumpWall(-365 * 86_400_000);
  expect(await countDropped(row.replica)).toBe(row.dropped);
  expect(await countDropped(row.replica === 'a' ? 'b' : 'a')).toBe(1);
});

test('a broker whose clock is behind discards no lease', async () => {
  const { clock, send, pairs } = createFilter();
  const nowMs = clock.nowMs();
  await send(['m{__r__="a",c="1"}']);
  clock.jumpWall(-365 * 86_400_000);
  await send([['m{__r__="b",c="1"}', nowMs, 1]]);
  expect(pairs.list()).toMatchObject([{ elected: 'a' }]);
});
