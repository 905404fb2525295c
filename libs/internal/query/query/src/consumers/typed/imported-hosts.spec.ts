import {
  GetLatestRequest,
  GetMetricsRequest,
  HostKind,
  HostStatus,
  ListHostsRequest,
  TopHostsRequest,
} from '@ringwatch/contracts';
import { expect, test } from 'vitest';
import { PARTITIONS, QueryBench, reportOf } from '../../query-bench.suite.ts';
import { DEFAULT_QUERY_LIMITS } from '../../runtime/query-limits.ts';
import { submitSamples, type Sample } from '../../sample-bench.suite.ts';
import { Monitor } from '../../service/monitor.ts';

const EMPTY = Buffer.alloc(0);

async function start(...series: Sample[0][]) {
  const bench = new QueryBench();
  await submitSamples(
    bench,
    series.map((labels) => [labels, Math.round(bench.now * 1_000), 1]),
  );
  const monitor = new Monitor({
    reader: bench.local,
    partitionCount: PARTITIONS,
    limits: DEFAULT_QUERY_LIMITS,
  });
  const range = { start: bench.now - 60, end: bench.now + 1 };
  const top = (request: Partial<TopHostsRequest>) =>
    monitor.topHosts({ ...TopHostsRequest.decode(EMPTY), range, ...request });
  return { bench, monitor, range, top };
}

test('hosts are listed by kind, and a host with both sources has the status of its reports', async () => {
  const { bench, monitor } = await start(
    { __name__: 'node_load1', instance: 'scraped:9100' },
    { __name__: 'up', instance: 'pod:80' },
    { __name__: 'up', instance: 'both:80' },
  );
  await bench.submit(reportOf('both', bench.now, { load1: 1 }));
  await bench.advance(74);
  const list = async (kind: HostKind) =>
    (await monitor.listHosts({ ...ListHostsRequest.decode(EMPTY), kind })).hosts;
  expect(await list(HostKind.MACHINE)).toMatchObject([
    { hostId: 'both', status: HostStatus.OFFLINE },
    { hostId: 'scraped', status: HostStatus.ONLINE },
  ]);
  expect(await list(HostKind.OTHER)).toMatchObject([{ hostId: 'pod', kind: HostKind.OTHER }]);
});

test('a query of reports names the host whose imported series it omits', async () => {
  const { monitor, range } = await start({ __name__: 'node_load1', instance: 'scraped:9100' });
  const latest = await monitor.getLatest(GetLatestRequest.decode(EMPTY));
  const metrics = await monitor.getMetrics({
    ...GetMetricsRequest.decode(EMPTY),
    hostId: 'scraped',
    when: { $case: 'range', value: range },
  });
  for (const { warnings } of [latest, metrics])
    expect(warnings?.messages).toEqual([expect.stringMatching(/imported series of host "scraped".*PromQL/)]);
});

test('an aggregate of only reports omits imported series', async () => {
  const { monitor, range } = await start({ __name__: 'queued', instance: 'scraped:9100' });
  const request = { metric: 'queued', range, stepSeconds: 60, function: '', together: 'sum', labels: {} };
  expect((await monitor.aggregateHosts(request)).steps).toMatchObject([{ value: 1 }]);
  expect((await monitor.aggregateHosts({ ...request, onlyReports: true })).steps).toEqual([]);
});

test('Top-K attributes a sum over several hosts to their shared instance', async () => {
  const { top } = await start(
    ...['m1', 'm2', 'm3'].map((name) => ({ __name__: 'x', instance: 'localhost:9100', host_name: name })),
  );
  expect((await top({ expr: 'sum by (instance) (x)' })).hosts).toEqual([
    { hostId: 'localhost:9100', value: 3 },
  ]);
});

test.each([
  ['ifHCInOctets', 'counter', 'rate'],
  ['mem_total', 'gauge', 'avg'],
])('Top-K reduces %s, a declared %s, with %s', async (name, type, expected) => {
  const { bench, top } = await start({ __name__: name, instance: 'switch' });
  const stored = bench
    .benchOf(name)
    .replica.writer.submitSamples({ hosts: [], metadata: [{ name, type, help: '', unit: '' }] });
  await bench.advance(0.002);
  await stored;
  expect((await top({ metric: name })).function).toBe(expected);
});

test.each([60, 3_600])("Top-K over %d s filters scraped hosts by their target's labels", async (seconds) => {
  const targets = [
    { instance: 'a:9100', role: 'db' },
    { instance: 'b:9100', role: 'web' },
  ];
  const { top, range } = await start(
    ...targets.flatMap((target) => ['up', 'x'].map((name) => ({ __name__: name, ...target }))),
  );
  const { hosts } = await top({
    metric: 'x',
    labels: { role: 'db' },
    range: { ...range, start: range.end - seconds },
  });
  expect(hosts).toEqual([{ hostId: 'a', value: 1 }]);
});

test('a host whose scrapes fail is offline instead of late', async () => {
  const { bench, monitor } = await start(
    { __name__: 'up', instance: 'failing' },
    { __name__: 'up', instance: 'silent' },
  );
  await bench.advance(95);
  await submitSamples(bench, [[{ __name__: 'up', instance: 'failing' }, Math.round(bench.now * 1_000), 0]]);
  const { hosts } = await monitor.listHosts(ListHostsRequest.decode(EMPTY));
  expect(hosts.map(({ status }) => status)).toEqual([HostStatus.OFFLINE, HostStatus.LATE]);
});
