import { HostSamples } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { ask, QueryBench, reportOf } from '../query-bench.suite.ts';
import { submitSamples } from '../sample-bench.suite.ts';

const COPY = 'load:copy{instance="db:5432",job="ringwatch"}';

async function record(bench: QueryBench, hostId: string, key: string, value = 1): Promise<void> {
  const samples = new HostSamples(hostId);
  samples.add(key, Math.round(bench.now * 1_000), value);
  const written = bench
    .benchOf(hostId)
    .replica.writer.submitSamples({ hosts: [samples], metadata: [], isDerived: true });
  await bench.advance(1);
  await written;
}

async function fleet() {
  const bench = new QueryBench();
  const scraped = { __name__: 'scraped', instance: 'broker:8080', job: 'ringwatch' };
  await submitSamples(bench, [[scraped, bench.now * 1_000, 1]]);
  await bench.submit(reportOf('db:5432', bench.now, { load: 1 }), reportOf('vm', bench.now, { cpu: 1 }));
  await record(bench, 'db:5432', COPY);
  await record(bench, 'vm', 'cpu:copy{host_name="esx",instance="vm",job="ringwatch"}');
  return { bench, thread: bench.thread({}, bench.routed), endMs: bench.now * 1_000 };
}

test.each([
  ['sum by (instance) (load)', true],
  ['sum by (instance) (load:copy)', true],
  ['scraped', false],
  ['absent(load{instance="gone:1"})', undefined],
])('a rule learns whether %s comes from reports: %s', async (expression, expected) => {
  const { thread, endMs } = await fleet();
  const request = { expression, timeMs: endMs, samplesMax: 9, templates: [] };
  const { samples } = await thread.run('rule', request, new AbortController().signal);
  expect(samples.map(({ isReported }) => isReported)).toEqual([expected]);
});

test.each([
  ['load:copy{instance="db:5432"}', 'db:5432', 'db'],
  ['load:copy{instance="db:5432",host_name=""}', 'db:5432', 'db'],
  ['cpu:copy{host_name="esx"}', 'vm', 'esx'],
])('%s is found in the scope %s, and not in %s', async (expression, owner, other) => {
  const { thread, endMs } = await fleet();
  const resultIn = async (scope: string) =>
    (await ask(thread, { expression, endMs, onlyHosts: { patterns: [scope] } })).data.result;
  expect(await resultIn(owner)).toHaveLength(1);
  expect(await resultIn(other)).toEqual([]);
});

test('a series that was first stored under another host stays one series', async () => {
  const bench = new QueryBench();
  await record(bench, 'db', COPY, 2);
  await record(bench, 'db:5432', COPY, 3);
  const { data } = await ask(bench.thread(), {
    expression: 'sum_over_time(load:copy[1m])',
    endMs: bench.now * 1_000,
  });
  expect(data.result).toMatchObject([{ value: [expect.any(Number), '5'] }]);
});
