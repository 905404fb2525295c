import { TopHostsRequest, type QueryRequest } from '@ringwatch/contracts';
import { expect, onTestFinished, test, vi } from 'vitest';
import { HOUR, minutely, TypedBench } from '../consumers/typed/typed-bench.suite.ts';
import { ask, QueryBench, reportOf } from '../query-bench.suite.ts';
import { submitSamples, type Sample } from '../sample-bench.suite.ts';

const WEB = { __name__: 'load', instance: 'web-1:9100', job: 'node' };
const DB = { __name__: 'wait_seconds_sum', host_name: 'db-1', instance: '10.0.0.7:80', shard: 's1' };
const WAIT = { name: 'wait_seconds', type: 'summary', help: 'Lock waits.', unit: 'seconds' };

/** `web-1` has reports and stored samples. `db-1` has only unflushed samples. */
async function fleet() {
  const bench = new QueryBench();
  const startMs = bench.now * 1_000;
  await bench.submit({ ...reportOf('web-1', bench.now, { load: 1 }, { role: 'web' }), intervalMs: 60_000 });
  await submitSamples(bench, [[WEB, startMs, 2]]);
  await bench.advance(90);
  await submitSamples(bench, [
    [DB, startMs + 90_000, 3],
    [{ ...DB, shard: 's2' }, startMs + 90_000, 4],
  ]);
  const thread = bench.thread({}, bench.routed);
  const data = async (request: Partial<QueryRequest>) =>
    (await ask(thread, { endMs: bench.now * 1_000, ...request })).data;
  return { bench, startMs, thread, data };
}

test('a selector returns reports and imported series, and only reports make a computed up', async () => {
  const { data } = await fleet();
  const reported = { instance: 'web-1', job: 'ringwatch', role: 'web' };
  const metrics = async (expression: string) =>
    (await data({ expression })).result.map(({ metric }: { metric: object }) => metric);
  expect(await metrics('load')).toEqual([{ __name__: 'load', ...reported }, WEB]);
  expect(await metrics('up')).toEqual([{ __name__: 'up', ...reported }]);
  expect(await data({ kind: 'series', selectors: ['up'] })).toEqual([{ __name__: 'up', ...reported }]);
});

test('an imported series with the labels of a reported series is merged with it', async () => {
  const { bench, startMs, data } = await fleet();
  const twin = { __name__: 'load', instance: 'web-1', job: 'ringwatch', role: 'web' };
  await submitSamples(bench, [
    [twin, startMs, 8],
    [twin, startMs + 1, 9],
    [{ ...twin, role: 'other' }, startMs, 100],
    [{ ...twin, __name__: 'up' }, startMs + 1, 1],
  ]);
  const values = async (expression: string) =>
    (await data({ expression })).result.map(({ value }: { value: string[] }) => value[1]);
  expect(await values('sum_over_time(load{job="ringwatch"}[5m])')).toEqual(['100', '10']);
  expect(await values('count(up)')).toEqual(['1']);
  expect(await data({ kind: 'series', selectors: ['load{role="web"}'] })).toEqual([twin]);
});

test('an instance matcher reads no other host, unless that host has series with host_name', async () => {
  const { bench, data } = await fleet();
  const scans = bench.benches.map(({ replica }) => vi.spyOn(replica.reader, 'scanSamples'));
  expect((await data({ expression: '{instance="10.0.0.7:80"}' })).result).toHaveLength(2);
  const hosts = scans.flatMap(({ mock }) => mock.calls.flatMap(([scan]) => scan.hosts));
  expect(hosts.map(({ hostId }) => hostId)).toEqual(['db-1']);
});

test('listings cover pages and the log, within their range', async () => {
  const { data, startMs } = await fleet();
  const valuesOf = (name: string, request = {}) => data({ kind: 'label_values', name, ...request });
  expect(await valuesOf('instance')).toEqual(['10.0.0.7:80', 'web-1', 'web-1:9100']);
  expect(await valuesOf('__name__')).toEqual(['load', 'up', 'wait_seconds_sum']);
  expect(await valuesOf('job', { selectors: ['load'] })).toEqual(['node', 'ringwatch']);
  expect(await valuesOf('shard', { endMs: startMs + 1_000 })).toEqual([]);
  expect(await data({ kind: 'labels', selectors: ['{shard="s1"}'] })).toEqual(Object.keys(DB));
  expect(await data({ kind: 'series', selectors: ['{job="node"}', '{shard!~"s2|"}'] })).toEqual([WEB, DB]);
});

test('the TSDB status counts the active series of all partitions', async () => {
  const { bench, data, startMs } = await fleet();
  // A series is active while the retained log has one of its samples.
  expect((await data({ kind: 'tsdb_status' })).headStats.numSeries).toBe(2);
  await submitSamples(bench, [[WEB, startMs + 1, 2]]);
  expect(await data({ kind: 'tsdb_status', limit: 1 })).toEqual({
    headStats: { numSeries: 3, numLabelPairs: 8, chunkCount: 0, minTime: startMs, maxTime: startMs + 90_000 },
    seriesCountByMetricName: [{ name: 'wait_seconds_sum', value: 2 }],
    labelValueCountByLabelName: [{ name: '__name__', value: 2 }],
    memoryInBytesByLabelName: [{ name: '__name__', value: 60 }],
    seriesCountByLabelValuePair: [{ name: '__name__=wait_seconds_sum', value: 2 }],
    seriesCountByHost: [{ name: 'db-1', value: 2 }],
  });
  await expect(data({ kind: 'tsdb_status', limit: 10_001 })).rejects.toThrow('the maximum is 10000');
});

test('the TSDB status counts reports on request, and otherwise says that it does not', async () => {
  const { bench, thread, data, startMs } = await fleet();
  await bench.submit(
    reportOf('web-2', bench.now, { 'jobs{id="1"}': 1, 'jobs{id="2"}': 1, 'jobs{id="3"}': 1 }),
  );
  const request = { kind: 'tsdb_status', limit: 1, withReports: true };
  expect(await data(request)).toMatchObject({
    headStats: { numSeries: 6, maxTime: startMs + 90_000 },
    reportedSeries: 4,
    seriesCountByMetricName: [{ name: 'jobs', value: 3 }],
    seriesCountByHost: [{ name: 'web-2', value: 3 }],
  });
  const scoped = await data({ ...request, onlyHosts: { patterns: ['web-1'] } });
  expect(scoped).toMatchObject({ headStats: { numSeries: 1 }, seriesCountByHost: [{ name: 'web-1' }] });
  const { infos } = await ask(thread, { kind: 'tsdb_status' });
  expect(infos).toEqual([expect.stringContaining('reports=true')]);
});

test('metadata has each description once, and a limited token sees nothing of other hosts', async () => {
  const { bench, data } = await fleet();
  vi.setSystemTime(bench.now * 1_000);
  onTestFinished(() => void vi.useRealTimers());
  const sent = bench.benches.map(({ replica }) =>
    replica.writer.submitSamples({ hosts: [], metadata: [WAIT] }),
  );
  await Promise.all([...sent, bench.advance(0.002)]);
  const { name, ...description } = WAIT;
  expect(await data({ kind: 'metadata', name })).toEqual({ [name]: [description] });
  const requests = [
    ...['metadata', 'tsdb_status', 'labels'].map((kind) => ({ kind })),
    { kind: 'series', selectors: ['{host_name="db-1"}'] },
    { kind: 'label_values', name: 'instance' },
    { expression: '{host_name="db-1", job=""}' },
  ];
  for (const request of requests) {
    const text = async (patterns: string[]) =>
      JSON.stringify(await data({ ...request, onlyHosts: { patterns } }));
    expect(await text(['db-*'])).toMatch(/wait|shard|10\.0/);
    expect(await text(['web-*'])).not.toMatch(/wait|shard|10\.0/);
  }
});

test('a corrupt page, a failing store and an expired range are named', async () => {
  const { bench, thread, startMs } = await fleet();
  const warnings = async (expression: string) => (await ask(thread, { expression, endMs: startMs })).warnings;
  bench.tamper = (page) => page.fill(255, page.length - 12);
  expect(await warnings('load{job="node"}')).toEqual([expect.stringContaining('a page of samples of web-1')]);
  bench.tamper = (page) => page;
  for (const store of bench.stores) store.isFailing = true;
  expect(await warnings('load{job="node"}')).toEqual([expect.stringContaining('partial response')]);
  for (const store of bench.stores) store.isFailing = false;
  bench.retentionSeconds = 30;
  expect(await warnings('load{job="node"}')).toEqual([expect.stringContaining('kept for 30 seconds')]);
});

// avg uses summaries, and p95 uses PromQL.
test.each(['avg', 'p95'])('Top-K by %s ranks imported series under their hosts', async (name) => {
  const bench = new TypedBench();
  const start = bench.hourAgo(3);
  const loads = Object.entries({ 'web-1': 1, 'web-4': 5, 'db-4': 6 });
  await bench.store(loads.flatMap(([hostId, load]) => minutely(hostId, start, 60, () => ({ load }))));
  await bench.store([reportOf('web-1', bench.now, { other: 0 }, { role: 'web' })]);
  await submitSamples(bench, [
    [WEB, (start + 60) * 1_000, 7],
    [{ ...DB, __name__: 'load' }, (start + 60) * 1_000, 5.5],
  ]);
  const empty = { ...TopHostsRequest.decode(Buffer.alloc(0)), range: { start, end: start + HOUR } };
  const top = async (request: Partial<TopHostsRequest>) => {
    const { hosts, total } = await bench.monitor.topHosts({ ...empty, function: name, ...request });
    return [total, ...hosts.map(({ hostId, value }) => `${hostId}=${value}`)];
  };
  expect(await top({ metric: 'load', together: 'sum', k: 1 })).toEqual([4, 'web-1=8']);
  expect(await top({ metric: 'load', together: 'avg', k: 2 })).toEqual([4, 'db-4=6', 'db-1=5.5']);
  expect(await top({ metric: 'load', labels: { role: 'web' } })).toEqual([1, 'web-1=7']);
  expect(await top({ metric: 'load{instance="10.0.0.7:80"}' })).toEqual([1, 'db-1=5.5']);
  expect(await top({ expr: 'sum by (instance) (load{job!="ringwatch"})' })).toEqual([
    2,
    'web-1=7',
    'db-1=5.5',
  ]);
  await expect(top({ expr: 'sum by (job) (load)' })).rejects.toMatchObject({ reason: 'expr_invalid' });
});

test(
  'a target of 30,000 series is within the default limits',
  { tags: ['full'], timeout: 120_000 },
  async () => {
    const bench = new QueryBench();
    const endMs = bench.now * 1_000;
    for (const back of [2, 1, 0]) {
      const sampleOf = (_: unknown, i: number): Sample => [
        { __name__: 'hits_total', instance: 'big:80', id: String(i), group: `g${i % 3}` },
        endMs - back * 60_000,
        2 - back,
      ];
      await submitSamples(bench, Array.from({ length: 30_000 }, sampleOf));
      await bench.advance(back === 1 ? 90 : 0);
    }
    const expression = 'sum by (group) (hits_total - min_over_time(hits_total[5m]))';
    const { data, warnings } = await ask(bench.thread({ timeoutMs: 120_000 }), { expression, endMs });
    expect(data.result.map(({ value }: { value: string[] }) => value[1])).toEqual([
      '20000',
      '20000',
      '20000',
    ]);
    expect(warnings).toEqual([]);
  },
);

test('two copies of 120,000 series of one host are stored and counted', { tags: ['full'] }, async () => {
  const bench = new QueryBench();
  const endMs = bench.now * 1_000;
  for (const replica of ['a', 'b']) {
    const sampleOf = (_: unknown, i: number): Sample => [
      { __name__: `kube_m${i % 20}`, instance: 'ksm:8080', job: 'ksm', pod: `pod-${i}`, replica },
      endMs,
      1,
    ];
    await submitSamples(bench, Array.from({ length: 120_000 }, sampleOf));
  }
  const { data } = await ask(bench.thread({ timeoutMs: 120_000 }), {
    expression: 'count({job="ksm"})',
    endMs,
  });
  expect(data.result[0].value[1]).toBe('240000');
});
