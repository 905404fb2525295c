/** Every kind of query gives the same results over reports, over imported samples and over both. */
import { AggregateHostsRequest, TopHostsRequest, type QueryRequest } from '@ringwatch/contracts';
import { formatSeriesKey } from '@ringwatch/metrics';
import { describe, expect, test, vi } from 'vitest';
import { TypedBench } from '../consumers/typed/typed-bench.suite.ts';
import { ask, reportOf } from '../query-bench.suite.ts';
import { submitSamples } from '../sample-bench.suite.ts';

const HOSTS = ['a-1', 'a-2', 'b-3', 'b-4'];
const MINUTES = 30;
const IS_IMPORTED = {
  reports: () => false,
  samples: () => true,
  both: (number: number) => number % 2 === 0,
};
const TIERS = [
  ['head', 'local'],
  ['head', 'shared'],
  ['log', 'shared'],
  ['store', 'local'],
  ['store', 'shared'],
  ['peer', 'local'],
] as const;
const { signal } = new AbortController();

/** Host n has the load n, two disks with 10 n and 20 n, and n requests per second. */
async function fill(bench: TypedBench, origin: number, isImported: (number: number) => boolean) {
  for (const [i, instance] of HOSTS.entries()) {
    const n = i + 1;
    const times = Array.from({ length: MINUTES }, (_, minute) => origin + 60 * minute);
    const seriesAt = (time: number): { name: string; labels?: Record<string, string>; value: number }[] => [
      { name: 'up', value: 1 },
      { name: 'load', value: n },
      { name: 'disk', labels: { mount: '/' }, value: 10 * n },
      { name: 'disk', labels: { mount: '/var|(x)' }, value: 20 * n },
      { name: 'requests_total', value: 1_000 + n * (time - origin) },
    ];
    const samplesAt = (time: number) =>
      seriesAt(time).map(
        ({ name, labels, value }) =>
          [{ __name__: name, instance, job: 'node', ...labels }, time * 1_000, value] as const,
      );
    const reportAt = (time: number) => {
      const metrics = seriesAt(time).map(({ name, labels, value }) => [formatSeriesKey(name, labels), value]);
      return { ...reportOf(instance, time, Object.fromEntries(metrics)), intervalMs: 60_000 };
    };
    await (isImported(n)
      ? submitSamples(bench, times.flatMap(samplesAt))
      : bench.submit(...times.map(reportAt)));
  }
}

function clientOf(thread: ReturnType<TypedBench['thread']>, origin: number) {
  const range = { start: origin + 600, end: origin + 60 * MINUTES };
  const span = { startMs: range.start * 1_000, endMs: (range.end - 60) * 1_000 };
  const list = async (fields: Partial<QueryRequest>) => {
    const { data, warnings } = await ask(thread, { ...span, ...fields });
    expect(warnings).toEqual([]);
    return data;
  };
  return {
    list,
    async promql(expression: string, fields: Partial<QueryRequest> = {}) {
      const { result } = await list({ expression, ...fields });
      const points = result.flatMap(
        (one: { value: string[]; values?: string[][] }) => one.values ?? [one.value],
      );
      return points.map(([, value]: string[]) => Number(value));
    },
    async aggregate(metric: string, fields: Partial<AggregateHostsRequest> = {}) {
      const request = { ...AggregateHostsRequest.decode(Buffer.alloc(0)), together: 'sum', metric, range };
      const reply = await thread.run('aggregate', { ...request, ...fields }, signal);
      expect(reply).toMatchObject({ completeness: { partial: false }, warnings: undefined });
      return (reply.groups?.groups ?? [reply]).flatMap(({ steps }) => steps.map(({ value }) => value));
    },
    async top(fields: Partial<TopHostsRequest>) {
      const request = { ...TopHostsRequest.decode(Buffer.alloc(0)), k: 2, range, ...fields };
      const { hosts } = await thread.run('top', request, signal);
      return hosts.map(({ hostId, value }) => `${hostId} ${value.toPrecision(3)}`);
    },
  };
}

describe.each(Object.entries(IS_IMPORTED))('over %s', (_name, isImported) => {
  test.each(TIERS)('every kind of query is right from the %s, with a %s store', async (tier, store) => {
    const bench = new TypedBench(true, store);
    const origin = Math.floor(bench.now / 600) * 600 - 3_600;
    await fill(bench, origin, isImported);
    if (tier !== 'log') await bench.advance(150);
    const thread =
      tier === 'head' ? bench.headThread() : bench.thread({}, tier === 'peer' ? bench.routed : bench.local);
    const client = clientOf(thread, origin);
    const scoped = { onlyHosts: { patterns: ['a-*'] } };
    await client.promql('load');
    await thread.servers[0]?.head?.loader.idle();
    const reads = vi.spyOn(bench.local, 'read');

    expect(await client.promql('sum(load) + sum(up)')).toEqual([14]);
    expect(await client.promql('sum(load)', scoped)).toEqual([3]);
    expect(await client.promql('load{instance="a-2"}[3m]')).toEqual([2, 2, 2]);
    expect(await client.promql('sum(disk{mount=~".", instance!~"[b]-4"})')).toEqual([60]);
    expect(await client.promql('sum(disk{mount=~"/v.*"} / on (instance) load)')).toEqual([80]);
    expect(await client.promql('count(up{instance=~".-[123]"})')).toEqual([3]);
    const steps = { kind: 'query_range', stepMs: 600_000 };
    expect(await client.promql('round(sum(rate(requests_total[5m])))', steps)).toEqual([10, 10]);
    expect(await client.promql('max_over_time(sum(load)[10m:1m])')).toEqual([10]);

    expect(await client.list({ kind: 'labels' })).toEqual(['__name__', 'instance', 'job', 'mount']);
    expect(await client.list({ kind: 'label_values', name: 'instance' })).toEqual(HOSTS);
    expect(await client.list({ kind: 'series', selectors: ['disk{mount=~"."}'], ...scoped })).toHaveLength(2);

    expect(await client.aggregate('load')).toEqual([10, 10]);
    expect(await client.aggregate('load', { stepSeconds: 300, ...scoped })).toEqual([3, 3, 3, 3]);
    expect(await client.aggregate('disk', { by: 'mount', function: 'p95' })).toEqual([100, 100, 200, 200]);
    expect(await client.aggregate('requests_total', { function: 'increase' })).toEqual([6_000, 6_000]);
    expect(await client.aggregate('requests_total', { function: 'rate' })).toEqual([10, 10]);

    expect(await client.top({ metric: 'disk' })).toEqual(['b-4 80.0', 'b-3 60.0']);
    expect(await client.top({ metric: 'requests_total', ...scoped })).toEqual(['a-2 2.00', 'a-1 1.00']);
    expect(await client.top({ expr: '-load' })).toEqual(['a-1 -1.00', 'a-2 -2.00']);

    const hasScanned = reads.mock.calls.some(([{ kind }]) => kind === 'scan');
    expect(hasScanned).toBe(tier === 'log' || tier === 'store');
    expect(await client.aggregate('disk{mount="/"}', { stepSeconds: 300 })).toEqual([100, 100, 100, 100]);
  });
});

test.each([
  ['timestamps between milliseconds', [0.0001, 0.0002], 'load'],
  ['a series label that a host label displaces', [0, 1], 'load{job="x"}'],
])('an aggregate reads reports as stored if they have %s', async (_name, offsets, key) => {
  const bench = new TypedBench();
  const origin = Math.floor(bench.now / 600) * 600 - 3_600;
  await bench.submit(...offsets.map((offset, i) => reportOf('a', origin + 600 + offset, { [key]: i })));
  const thread = bench.headThread();
  const client = clientOf(thread, origin);
  await client.promql('load');
  await thread.servers[0]?.head?.loader.idle();
  const reads = vi.spyOn(bench.local, 'read');
  expect(await client.aggregate('load', { function: 'avg', stepSeconds: 60 })).toEqual([0.5]);
  expect(reads.mock.calls.map(([{ kind }]) => kind)).toContain('scan');
});
