import { randomUUID } from 'node:crypto';
import { DeleteSeriesRequest, TopHostsRequest } from '@ringwatch/contracts';
import { describe, expect, test } from 'vitest';
import { planDeletion } from '../../consumers/deletion/plan-deletion.ts';
import { HOUR, minutely, TypedBench } from '../../consumers/typed/typed-bench.suite.ts';
import { ask } from '../../query-bench.suite.ts';

/** `a` has the load 9 in staging for 25 minutes, and then 1 in production. `b` always has 2 in production. */
async function open(hasSummaries = true) {
  const bench = new TypedBench(hasSummaries);
  const origin = bench.hourAgo(3);
  await bench.store([
    ...minutely('a', origin, 60, (minute) => ({ load: minute < 25 ? 9 : 1 })).map((report, minute) => ({
      ...report,
      labels: { env: minute < 25 ? 'staging' : 'production' },
    })),
    ...minutely('b', origin, 60, () => ({ load: 2 })).map((report) => ({
      ...report,
      labels: { env: 'production' },
    })),
  ]);
  const thread = bench.thread();
  const valuesOf = async (expression: string, minute: number) => {
    const { data } = await ask(thread, { expression, endMs: (origin + minute * 60) * 1_000 });
    return Object.fromEntries(
      data.result.map(({ metric, value }: { metric: { env: string }; value: string[] }) => [
        metric.env,
        Number(value[1]),
      ]),
    );
  };
  return { bench, origin, thread, valuesOf };
}

describe.each([true, false])('with summaries %s', (hasSummaries) => {
  test('an aggregate groups and filters by the labels of each time', async () => {
    const { bench, origin } = await open(hasSummaries);
    const request = { stepSeconds: HOUR, function: 'max', together: 'max' };
    const { groups } = await bench.aggregate(origin, 0, HOUR, { ...request, by: 'env' });
    expect(groups?.groups.map(({ steps }) => steps[0]?.value).sort()).toEqual([2, 9]);
    const filtered = async (env: string) =>
      (await bench.aggregate(origin, 0, HOUR, { ...request, labels: { env } })).values;
    expect([await filtered('staging'), await filtered('production')]).toEqual([[[0, 9]], [[0, 2]]]);
  });

  test('Top ranks a host by the time in which it had the labels', async () => {
    const { bench, origin } = await open(hasSummaries);
    const top = async (request: Partial<TopHostsRequest>) => {
      const range = { start: origin, end: origin + HOUR };
      const empty = TopHostsRequest.decode(Buffer.alloc(0));
      const { hosts } = await bench.monitor.topHosts({
        ...empty,
        metric: 'load',
        order: 'top',
        range,
        ...request,
      });
      return hosts.map(({ hostId, value }) => `${hostId} ${value}`);
    };
    expect(await top({ labels: { env: 'staging' } })).toEqual(['a 9']);
    expect(await top({ labels: { env: 'production' } })).toEqual(['b 2', 'a 1']);
    expect(await top({ metric: 'load{env="staging"}' })).toEqual(['a 9']);
  });
});

test('a deletion covers the samples that its selector returns, and no others', async () => {
  const { bench, valuesOf } = await open();
  const deleteSeries = async (selector: string) => {
    const request = { ...DeleteSeriesRequest.decode(Buffer.alloc(0)), selectors: [selector] };
    const { entries, summary } = await planDeletion(request, bench.context());
    const logged = entries.map(async ({ partition, ...deleted }) =>
      bench.benches[partition]?.replica.writer.deleteSeries({
        id: randomUUID(),
        by: '',
        description: '',
        ...deleted,
      }),
    );
    await bench.advance(0.002);
    await Promise.all(logged);
    return summary;
  };
  const counts = () => valuesOf('sum by (env) (count_over_time(load[2h]))', 60);
  expect(await counts()).toEqual({ staging: 25, production: 95 });
  expect(await deleteSeries('load{env="production",instance="a"}')).toMatchObject({ series: 1, hosts: 1 });
  expect(await counts()).toEqual({ staging: 25, production: 60 });
  expect(await deleteSeries('{env="staging"}')).toMatchObject({ exampleHosts: ['a'], wholeReportHosts: 1 });
  expect(await counts()).toEqual({ production: 60 });
  expect(await valuesOf('up{instance="a"}', 10)).toEqual({});
  expect(await valuesOf('up{instance="a"}', 30)).toEqual({ production: 1 });
});
