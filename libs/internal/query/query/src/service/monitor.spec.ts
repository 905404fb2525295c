import { HostStatus, type GetMetricsRequest } from '@ringwatch/contracts';
import { reportsOfResponse, toPlain } from '@ringwatch/metrics';
import { describe, expect, test, vi } from 'vitest';
import { HOUR, minutely, TypedBench } from '../consumers/typed/typed-bench.suite.ts';
import type { PartitionReader } from '../port/partition-reader.ts';
import { PARTITIONS, reportOf } from '../query-bench.suite.ts';
import { DEFAULT_QUERY_LIMITS } from '../runtime/query-limits.ts';
import { Monitor } from './monitor.ts';

const LIST = { after: '', limit: 0, labels: {}, status: HostStatus.UNSPECIFIED };
const LATEST = { hostIds: [], metrics: [], after: '', limit: 0 };

function rangeRequest(start: number, end: number): GetMetricsRequest {
  return { hostId: 'a', when: { $case: 'range', value: { start, end } }, metrics: [], limit: 0 };
}

function threaded(bench: TypedBench, reader: PartitionReader) {
  const thread = bench.thread({}, reader);
  const monitor = new Monitor({ reader, partitionCount: PARTITIONS, limits: DEFAULT_QUERY_LIMITS, thread });
  return { thread, monitor };
}

test('the total of a host list counts the hosts that match its filters', async () => {
  const bench = new TypedBench(false);
  const hosts = Array.from({ length: 75 }, (_, i) =>
    reportOf(`h${100 + i}`, bench.now, { load: 1 }, { role: i < 10 ? 'db' : 'web' }),
  );
  await bench.store(hosts);
  await bench.submit(...hosts.slice(7, 12).map((report) => ({ ...report, timestamp: bench.now })));
  const db = { ...LIST, labels: { role: 'db' }, limit: 1 };
  expect(await bench.monitor.listHosts(db)).toMatchObject({ total: 10, nextAfter: 'h100' });
  expect(await bench.monitor.listHosts({ ...db, after: 'h108' })).toMatchObject({ total: 10, nextAfter: '' });
  expect(await bench.monitor.listHosts({ ...db, status: HostStatus.ONLINE })).toMatchObject({ total: 3 });
  expect(await bench.monitor.listHosts({ ...LIST, limit: 1 })).toMatchObject({ total: 75 });
});

test('pages of hosts follow the byte order of their ids across partitions', async () => {
  const bench = new TypedBench(false);
  const hostIds = ['a', 'a1', 'b', 'c', 'd', 'é', '\uFF21', '\u{1F600}', '\u{1F601}'];
  await bench.submit(...hostIds.toReversed().map((hostId) => reportOf(hostId, bench.now, { load: 1 })));
  for (const named of [[], hostIds.toReversed()]) {
    const seen: string[] = [];
    for (let after: string | undefined = ''; after !== undefined;) {
      const page = await bench.monitor.getLatest({ ...LATEST, hostIds: named, after, limit: 2 });
      seen.push(...page.reports.map(({ hostId }) => hostId));
      after = page.nextAfter || undefined;
    }
    expect(seen).toEqual(hostIds);
  }
});

test('every query matches by a subset of labels, and warns of a selector without a match', async () => {
  const bench = new TypedBench(false);
  const { monitor, now } = bench;
  await bench.submit(reportOf('a', now, { 'cpu{id="0",mode="idle"}': 1, 'cpu{id="0",mode="user"}': 2 }));
  const metrics = ['cpu{mode="idle"}', 'cpu{mode="nice"}'];
  const range = { ...rangeRequest(now, now + 1), metrics };
  for (const reply of [
    await monitor.getMetrics(range),
    await monitor.getMetrics({ ...range, when: { $case: 'at', value: now } }),
    await monitor.getMetrics({ ...range, steps: { seconds: 60, aggregations: [] } }),
    await monitor.getLatest({ ...LATEST, metrics }),
    await monitor.getLatest({ ...LATEST, metrics, at: now }),
  ]) {
    expect(reply.schemas).toMatchObject([{ keys: ['cpu{id="0",mode="idle"}'] }]);
    expect(reply.warnings?.messages).toEqual([expect.stringContaining('no series matches cpu{mode="nice"}')]);
  }
});

test('the query thread returns the same replies as the calling thread', async () => {
  const bench = new TypedBench();
  const origin = bench.hourAgo(3);
  await bench.store(minutely('a', origin, 100, (load) => ({ load })));
  const stepped = { ...rangeRequest(origin + 5, bench.now), steps: { seconds: HOUR, aggregations: [] } };
  const range = { start: origin + 5, end: bench.now };
  const repliesOf = async (monitor: Monitor) => [
    await monitor.getMetrics(stepped),
    await monitor.getMetrics({ ...stepped, packed: true }),
    await monitor.getLatest({ ...LATEST, at: origin + 90 }),
    await monitor.aggregateHosts({
      metric: 'load',
      range,
      stepSeconds: 0,
      function: '',
      together: '',
      labels: {},
    }),
  ];
  const { monitor } = threaded(bench, bench.local);
  expect(await repliesOf(monitor)).toEqual(await repliesOf(bench.monitor));
  expect(
    reportsOfResponse(await monitor.getMetrics(stepped)).map((step) => toPlain(step).metrics['load']),
  ).toEqual([30, 79.5]);
});

describe('with 200 heavy queries in flight', () => {
  test('light queries succeed, and all reads stop when the callers leave', async () => {
    const bench = new TypedBench(false);
    await bench.submit(reportOf('a', bench.now, { load: 1 }));
    const reads = { open: 0, batches: 0 };
    // Every scan and every read of summaries is endless.
    const reader = {
      async *read(...[what, context]: Parameters<PartitionReader['read']>) {
        if (what.kind !== 'scan' && what.kind !== 'summaries') return yield* bench.local.read(what, context);
        try {
          for (reads.open++; ; reads.batches++) {
            for await (const batch of bench.local.read(what, context))
              yield { ...batch, hosts: [], pieces: [] };
            await new Promise(setImmediate);
          }
        } finally {
          reads.open--;
        }
      },
    } as PartitionReader;
    const { thread, monitor } = threaded(bench, reader);
    const callers = Array.from({ length: 200 }, () => new AbortController());
    const range = { start: bench.now - HOUR, end: bench.now };
    const steps = { seconds: 60, aggregations: [] };
    const aggregate = { metric: 'load', range, stepSeconds: 0, function: '', together: '', labels: {} };
    const queries = callers.map(({ signal }, i) =>
      i % 2 === 0
        ? monitor.aggregateHosts(aggregate, signal)
        : monitor.getMetrics({ ...rangeRequest(range.start, range.end), steps }, signal),
    );
    await vi.waitFor(() => expect(reads.open).toBe(200), { timeout: 20_000 });
    expect((await monitor.listHosts(LIST)).total).toBe(1);
    expect((await monitor.getLatest({ ...LATEST, at: bench.now })).reports).toHaveLength(1);
    for (const caller of callers) caller.abort();
    for (const outcome of await Promise.allSettled(queries))
      expect(outcome).toMatchObject({ reason: { code: 'cancelled' } });
    await vi.waitFor(() => expect([reads.open, thread.active]).toEqual([0, 0]), { timeout: 20_000 });
  }, 60_000);
});

test('a light query fails with `cancelled` after its caller has left', async () => {
  const query = new TypedBench(false).monitor.listHosts(LIST, AbortSignal.abort());
  await expect(query).rejects.toMatchObject({ code: 'cancelled' });
});
