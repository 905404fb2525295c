import type { HostLoad, QueryLoad, SenderLoad } from '@ringwatch/contracts/internal/load';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { CANDIDATES_MAX, LoadCounter, type LoadCounterOptions } from './load-counter.ts';
import { LoadRanker, RANKED_MAX, type RankedMember } from './load-ranker.ts';

const OPERATOR = { hosts: ['*'], showsClients: true };

interface TestBroker {
  /** The samples per second of each host. Each host has a sender of its own. */
  readonly writes?: Readonly<Record<string, number>>;
  /** The series of each host of partition 0. */
  readonly series?: Readonly<Record<string, number>>;
  readonly silentMs?: number;
  readonly queryMs?: number;
  readonly member?: Partial<RankedMember>;
  readonly isStalled?: boolean;
}

function openCounter(self: string, clock: FakeClock, broker: TestBroker): LoadCounter {
  const { writes = {}, series = {}, silentMs = 0, queryMs = 0 } = broker;
  const hosts = Object.entries(writes).map(([hostId, samplesPerSecond]): HostLoad => {
    return { hostId, series: 0, samplesPerSecond, sender: `token of ${hostId}`, protocol: 'json' };
  });
  const senders = hosts.map(({ hostId, samplesPerSecond, sender, protocol }): SenderLoad => {
    const heaviest = { heaviestHost: hostId, heaviestHostSamplesPerSecond: samplesPerSecond };
    return { name: sender, protocol, samplesPerSecond, requestsPerSecond: 1, ...heaviest };
  });
  const totals = { runs: 1, failures: 0, durationMs: queryMs, samples: 5 };
  const queries: QueryLoad[] = [{ client: 'grafana', kind: 'query', text: 'up', ...totals }];
  // Each host has one imported series, and the others in its report.
  const records = Object.entries(series).map(([hostId, count]) => {
    return { hostId, intervalMs: 1_000, lastSeenMs: 0, latestSchema: { keys: { length: count - 1 } } };
  });
  const state = { timeMs: silentMs, hosts: records, series: { tableOf: () => ({ size: 1 }) } };
  return new LoadCounter({
    self,
    clock,
    writes: { read: () => ({ windowMs: 60_000, hasEvicted: false, senders, hosts }) },
    queries: { read: () => ({ hasEvicted: false, queries }) },
    replicas: (() => [[0, state]]) as unknown as LoadCounterOptions['replicas'],
    scopeOf: (ids) => ({ isAll: ids.includes('*'), has: (hostId) => ids.includes(hostId) }),
  });
}

function openCluster(...brokers: readonly TestBroker[]) {
  const clock = new FakeClock();
  const counters = brokers.map((broker, at) => openCounter(String(at), clock, broker));
  const members = brokers.map(({ member }, at): RankedMember => {
    return {
      id: String(at),
      name: `b${at}`,
      state: 'active',
      version: 10,
      addresses: { http: `h${at}` },
      ...member,
    };
  });
  const calls: string[] = [];
  const ranker = new LoadRanker({
    self: '0',
    clock,
    members: () => members,
    countOwn: (request) => counters[0]!.count(request),
    countPeer: async ({ id }, request) => {
      calls.push(id);
      if (brokers[Number(id)]?.isStalled) throw new Error('timed out');
      return counters[Number(id)]!.count(request);
    },
  });
  return { clock, ranker, calls };
}

function fleet(prefix: string, amount: number): Record<string, number> {
  return Object.fromEntries(Array.from({ length: 3 * CANDIDATES_MAX }, (_, i) => [`${prefix}-${i}`, amount]));
}

test('writes and queries add up over the brokers, and the series of replicas count once', async () => {
  const series = { spread: 10, local: 10 };
  const { ranker } = openCluster(
    { writes: { spread: 30, local: 50 }, series, queryMs: 100 },
    { writes: { spread: 30 }, series, queryMs: 200 },
  );
  expect(await ranker.rank(OPERATOR)).toMatchObject({
    samplesPerSecond: 110,
    series: 20,
    senders: [
      { name: 'token of spread', samplesPerSecond: 60, requestsPerSecond: 2 },
      { samplesPerSecond: 50 },
    ],
    hosts: [{ hostId: 'spread', series: 10, samplesPerSecond: 60 }, { hostId: 'local' }],
    queries: [{ text: 'up', runs: 2, durationMs: 300, samples: 10 }],
    warnings: [],
  });
});

test('a ranked row includes the brokers on which it is light', async () => {
  const { ranker } = openCluster(
    { writes: { ...fleet('a', 20), fast: 500, wide: 2 } },
    { writes: { ...fleet('b', 20), fast: 1 }, series: { ...fleet('b', 200), wide: 1_900, fast: 5 } },
  );
  const { senders, hosts } = await ranker.rank(OPERATOR);
  expect(senders).toHaveLength(RANKED_MAX);
  expect(senders[0]).toMatchObject({ name: 'token of fast', samplesPerSecond: 501 });
  expect(hosts.slice(0, 2)).toMatchObject([
    { hostId: 'fast', series: 5, samplesPerSecond: 501 },
    { hostId: 'wide', series: 1_900, samplesPerSecond: 2, sender: 'token of wide' },
  ]);
});

test('the series of a host that has gone offline are no load', async () => {
  const { ranker } = openCluster({ series: { gone: 1_900 }, silentMs: 301_000 });
  expect(await ranker.rank(OPERATOR)).toMatchObject({ series: 0, hosts: [] });
});

test('the ranking names each missing broker, except one that was replaced', async () => {
  const { ranker, calls } = openCluster(
    {},
    { member: { state: 'down', addresses: { http: 'h4' } } },
    { member: { state: 'down' } },
    {},
    { isStalled: true },
  );
  const { warnings } = await ranker.rank(OPERATOR);
  expect(warnings.map((warning) => warning.split(',')[0])).toEqual([
    'broker b2 (h2) is down',
    'broker b4 (h4) did not respond',
  ]);
  expect(calls).toEqual(['3', '4']);
});

test('a scope shows its light hosts and their totals, and no client or broker', async () => {
  const { ranker } = openCluster(
    { writes: { ...fleet('other', 20), own: 1 }, series: { ...fleet('other', 200), own: 3 }, queryMs: 9 },
    { isStalled: true },
  );
  await ranker.rank(OPERATOR);
  expect(await ranker.rank({ hosts: ['own'], showsClients: true })).toEqual({
    windowMs: 60_000,
    samplesPerSecond: 1,
    series: 3,
    senders: [],
    hosts: [{ hostId: 'own', series: 3, samplesPerSecond: 1, sender: '', protocol: '' }],
    queries: [],
    showsClients: false,
    warnings: [expect.stringMatching(/^a broker did not respond/)],
  });
});

test('equal views share a ranking for two seconds', async () => {
  const { clock, ranker, calls } = openCluster({}, {});
  await Promise.all([ranker.rank(OPERATOR), ranker.rank(OPERATOR)]);
  await clock.advance(1_999);
  await ranker.rank(OPERATOR);
  expect(calls).toHaveLength(1);
  await clock.advance(1);
  await ranker.rank(OPERATOR);
  expect(calls).toHaveLength(2);
});
