import { HostScope } from '@ringwatch/access';
import {
  HostStatus,
  type GetHostRequest,
  type GetLatestRequest,
  type Host,
  type ListHostsRequest,
} from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { LatestTable } from '@ringwatch/live';
import { DEFAULT_LIMITS, toWire } from '@ringwatch/metrics';
import { describe, expect, test } from 'vitest';
import { report } from '../fake.ts';
import { Queries, type QueryBrokers } from './queries.ts';

function queriesOf(brokers: QueryBrokers, latest = new LatestTable(), scope = HostScope.ALL): Queries {
  const view = { latest, feed: { ageMs: 0, primed: true }, isCurrent: true, wake: () => undefined };
  return new Queries({ brokers, view, scope });
}

/** Brokers that list `ids` in UTF-16 code unit order, as real brokers do. */
function brokersWith(ids: readonly string[]) {
  const sorted = ids.toSorted();
  const asked: ListHostsRequest[] = [];
  const listHosts = async (request: ListHostsRequest) => {
    asked.push(request);
    const rest = sorted.filter((id) => id > request.after);
    const hosts = rest.slice(0, request.limit).map(hostOf);
    const nextAfter = rest.length > hosts.length ? (hosts.at(-1)?.hostId ?? '') : '';
    return { hosts, nextAfter, total: sorted.length, completeness: undefined };
  };
  const getHost = async ({ hostId }: GetHostRequest) => hostOf(hostId);
  const brokers = { listHosts, getHost } as unknown as QueryBrokers;
  const latest = new LatestTable();
  return { asked, latest, queries: queriesOf(brokers, latest) };
}

function hostOf(hostId: string): Host {
  const times = { firstSeenMs: 1_000, lastSeenMs: 2_500, latestTimestamp: 2 };
  return { hostId, status: HostStatus.ONLINE, intervalMs: 1_000, labels: {}, ...times };
}

test("a host's clock regression is reported", async () => {
  const { queries, latest } = brokersWith(['a', 'b']);
  const schema = { hash: 'h', keys: [] };
  for (const [timestamp, now] of [
    [1_240, 1_000],
    [1_001, 1_001],
  ] as const) {
    latest.offer({ hostId: 'a', timestamp, intervalMs: 0, labels: {}, schema, values: [] }, now);
  }
  const { hosts } = await queries.hosts({ after: '', limit: 10, label: [] });
  expect(hosts).toMatchObject([{ hostId: 'a', clockWentBackFrom: 1_240 }, { hostId: 'b' }]);
  expect(hosts[1]).not.toHaveProperty('clockWentBackFrom');
  expect(await queries.host('a')).toMatchObject({ clockWentBackFrom: 1_240 });
});

test('a clock regression that only the broker has seen is passed on', async () => {
  const getHost = async () => ({ ...hostOf('a'), clockWentBackFrom: 1_240 });
  const brokers = { getHost } as unknown as QueryBrokers;
  const queries = queriesOf(brokers);
  expect(await queries.host('a')).toMatchObject({ clockWentBackFrom: 1_240 });
});

test('reports that are valid only under raised limits are returned', async () => {
  const key = `${'k'.repeat(DEFAULT_LIMITS.seriesKeyBytesMax)}_total`;
  const reports = [report('a', 10, { [key]: -0 })];
  const getMetrics = async () => ({ ...toWire(reports), nextStart: undefined, completeness: undefined });
  const brokers = { getMetrics } as unknown as QueryBrokers;
  const queries = queriesOf(brokers);
  const answer = await queries.metrics({ host: 'a', at: 10, metrics: [], aggregate: [], limit: 1 });
  expect(answer.reports).toEqual([{ timestamp: 10, metrics: { [key]: -0 } }]);
});

test('a label filter is split at its first equals sign', async () => {
  const { queries, asked } = brokersWith([]);
  await queries.hosts({ after: '', limit: 10, label: ['rack=r7', 'url=http://a:1?b=c'] });
  expect(asked[0]?.labels).toEqual({ rack: 'r7', url: 'http://a:1?b=c' });
});

test("a broker's warnings are passed on, and are absent if there are none", async () => {
  const reply = { ...toWire([]), chunks: [], steps: [], nextAfter: '' };
  const query = { metric: 'a', metrics: ['a'], start: 1, end: 2, step: 600, limit: 1, after: '', label: [] };
  for (const messages of [['no series matches a'], undefined]) {
    const respond = async () => ({ ...reply, warnings: messages && { messages } });
    const brokers = { getMetrics: respond, getLatest: respond, aggregateHosts: respond };
    const queries = queriesOf(brokers as unknown as QueryBrokers);
    const responses = [
      await queries.metrics({ ...query, host: 'a', aggregate: [] }),
      await queries.latest({ ...query, host: [], count: 1 }),
      await queries.aggregate({ ...query, together: 'avg' }),
    ];
    expect(responses.map(({ warnings }) => warnings)).toEqual([messages, messages, messages]);
  }
});

describe('the latest reports at a past time', () => {
  const query = { host: [], metrics: ['load1'], after: '', limit: 10, at: 10.5, count: 2 };

  test('come from the brokers, with two reports per host if requested', async () => {
    const asked: GetLatestRequest[] = [];
    const getLatest = async (request: GetLatestRequest) => {
      asked.push(request);
      const reports = [report('a', 10, { load1: 2 }), report('a', 9, { load1: 1 })];
      const missing = [{ what: 'history', to: 5, why: 'reports are kept for 1 day', cause: 'expired' }];
      const completeness = { partial: true, missing, stalenessMs: 0 };
      return { ...toWire(reports), nextAfter: '', completeness };
    };
    const brokers = { getLatest } as unknown as QueryBrokers;
    const queries = queriesOf(brokers);
    const answer = await queries.latest(query);
    expect(asked).toMatchObject([{ at: 10.5, count: 2, metrics: ['load1'] }]);
    expect(answer.reports.map(({ timestamp }) => timestamp)).toEqual([10, 9]);
    expect(answer.gaps).toEqual([{ cause: 'expired', to: 5 }]);
    expect(answer.missing).toEqual(['history to 1970-01-01T00:00:05.000Z: reports are kept for 1 day']);
  });

  test("are never served from the gateway's memory", async () => {
    const getLatest = () => Promise.reject(new Fault('unavailable', 'no broker answers'));
    const brokers = { getLatest } as unknown as QueryBrokers;
    const queries = queriesOf(brokers);
    await expect(queries.latest(query)).rejects.toMatchObject({ code: 'unavailable' });
    expect(await queries.latest({ ...query, at: undefined, count: 1 })).toMatchObject({ partial: true });
  });
});

test('a scoped client gets only its hosts, or an error', async () => {
  const asked: ListHostsRequest[] = [];
  const listHosts = async (request: ListHostsRequest) => {
    asked.push(request);
    return { hosts: [hostOf('web-1')], nextAfter: '', total: 1, completeness: undefined };
  };
  const getHost = async ({ hostId }: GetHostRequest) => hostOf(hostId);
  const brokers = { listHosts, getHost } as unknown as QueryBrokers;
  const queries = queriesOf(brokers, new LatestTable(), new HostScope(['web-*']));
  const query = { after: '', limit: 10, label: [] };
  expect(await queries.hosts(query)).toMatchObject({ total: 1 });
  expect(asked[0]?.onlyHosts).toEqual({ patterns: ['web-*'] });
  expect(await queries.host('web-1')).toMatchObject({ hostId: 'web-1' });
  await expect(queries.host('db-1')).rejects.toMatchObject({ reason: 'host_not_permitted' });
  const range = { host: 'db-1', at: 10, metrics: [], aggregate: [] };
  await expect(queries.metrics(range)).rejects.toMatchObject({ reason: 'host_not_permitted' });
});

test('an aggregate with by has labelled groups', async () => {
  const steps = [{ timestamp: 0, value: 1, series: 1 }];
  const query = { metric: 'a', start: 0, end: 1, step: 0, together: 'avg', label: [], by: 'rack' };
  const responseTo = (reply: object) =>
    queriesOf({ aggregateHosts: async () => reply } as unknown as QueryBrokers).aggregate(query);
  const groups = ['', 'r1'].map((labelValue) => ({ labelValue, steps }));
  expect((await responseTo({ steps, groups: { groups } })).groups).toEqual([
    { labels: {}, steps },
    { labels: { rack: 'r1' }, steps },
  ]);
});

test('a Top-K query covers five minutes by default', async () => {
  const query = { metric: 'a', k: 1, order: 'top' as const, label: [], end: 1_000 };
  const responseTo = (topHosts: () => Promise<object>) =>
    queriesOf({ topHosts } as unknown as QueryBrokers).top(query);
  expect(await responseTo(async () => ({ hosts: [] }))).toMatchObject({ start: 700, end: 1_000 });
});

describe('a ranking of changes', () => {
  const query = { host: 'web', match: [], k: 5, end: 10_000 };
  const ranked = { series: [{ kind: 'missing' }], total: 1, compared: 1 };

  test('compares 15 minutes with the hour before them, within the scope of the caller', async () => {
    const requests: object[] = [];
    const record = async (request: object) => {
      requests.push(request);
      return { json: () => ranked };
    };
    const queries = queriesOf(
      { query: record } as unknown as QueryBrokers,
      undefined,
      new HostScope(['web']),
    );
    expect(await queries.changes(query)).toMatchObject({ start: 9_100, end: 10_000, baseline: 3_600 });
    await expect(queries.changes({ ...query, host: 'db' })).rejects.toMatchObject({
      reason: 'host_not_permitted',
    });
    expect(requests).toMatchObject([{ lookbackMs: 3_600_000, onlyHosts: { patterns: ['web'] } }]);
  });

  test('reports gaps, and warns that they may explain a missing series', async () => {
    const completeness = { partial: true, missing: [{ what: 'samples', why: 'down', cause: 'unreachable' }] };
    const brokers = { query: async () => ({ json: () => ranked, completeness }) };
    expect(await queriesOf(brokers as unknown as QueryBrokers).changes(query)).toMatchObject({
      partial: true,
      gaps: [{ cause: 'unreachable' }],
      warnings: [expect.stringContaining('the response is partial')],
    });
  });
});
