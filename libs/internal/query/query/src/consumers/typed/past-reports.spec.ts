import type { GetLatestReply } from '@ringwatch/contracts';
import { expect, test } from 'vitest';
import { reportOf } from '../../query-bench.suite.ts';
import { TypedBench } from './typed-bench.suite.ts';

const ALL = { hostIds: [], metrics: [], after: '', limit: 0 };

function reportsAt(hostId: string, intervalMs: number, times: readonly number[]) {
  return times.map((time) => ({ ...reportOf(hostId, time, { load: 1 }), intervalMs }));
}

function agesOf({ reports }: GetLatestReply, at: number): unknown[] {
  return reports.map(({ hostId, timestamp }) => `${hostId} ${at - timestamp}`);
}

test('each host has its newest report of that time and the previous report, in pages', async () => {
  const bench = new TypedBench(false);
  const at = bench.hourAgo(1);
  const every = (step: number) => Array.from({ length: 20 }, (_, i) => at + (i - 10) * step);
  await bench.store([...reportsAt('a', 1_000, every(1)), ...reportsAt('b', 60_000, every(60))]);
  await bench.submit(...reportsAt('c', 1_000, [at - 500, at - 300, at - 1]));
  const first = await bench.monitor.getLatest({ ...ALL, at: at + 0.5, count: 9, limit: 2 });
  const second = await bench.monitor.getLatest({ ...ALL, at, count: 2, after: first.nextAfter });
  expect(agesOf(first, at)).toEqual(['a 0', 'a 1', 'b 0', 'b 60']);
  expect([agesOf(second, at), second.nextAfter]).toEqual([['c 1', 'c 300'], '']);
  expect(agesOf(await bench.monitor.getLatest({ ...ALL, at, hostIds: ['b', 'x'] }), at)).toEqual(['b 0']);
});

test.each([
  [1_000, 599, 601],
  [0, 599, 601],
  [3_600_000, 10_799, 10_801],
])(
  'a host with an interval of %i ms is listed until it was silent too long',
  async (intervalMs, last, lost) => {
    const bench = new TypedBench(false);
    const at = bench.hourAgo(1);
    await bench.store([
      ...reportsAt('kept', intervalMs, [at - last]),
      ...reportsAt('lost', intervalMs, [at - lost]),
    ]);
    expect(agesOf(await bench.monitor.getLatest({ ...ALL, at }), at)).toEqual([`kept ${last}`]);
  },
);

test('a store that is down is one gap for all hosts', async () => {
  const bench = new TypedBench(false, 'shared');
  const at = bench.now;
  await bench.store(['a', 'b', 'c'].flatMap((host) => reportsAt(host, 1_000, [at])));
  for (const store of bench.stores) store.isFailing = true;
  const { reports, completeness } = await bench.monitor.getLatest({ ...ALL, at });
  expect(reports).toEqual([]);
  expect(completeness).toMatchObject({ partial: true, missing: [{ why: 'the store does not answer' }] });
});

test.each([
  [Number.NaN, 'time_invalid'],
  [-1, 'time_invalid'],
  [1.8e12, 'time_unit'],
])('the time %d is refused', async (at, reason) => {
  const query = new TypedBench(false).monitor.getLatest({ ...ALL, at });
  await expect(query).rejects.toMatchObject({ code: 'invalid_argument', reason });
});

test('a full message does not separate the reports of a host', async () => {
  const bench = new TypedBench(false);
  const at = bench.now;
  const wide = reportOf(
    '',
    0,
    Object.fromEntries(Array.from({ length: 2_000 }, (_, i) => [`metric_${i}`, 0])),
  );
  const hostIds = Array.from({ length: 150 }, (_, i) => `host-${100 + i}`);
  const reports = hostIds.flatMap((hostId) =>
    [at - 1, at].map((timestamp) => ({ ...wide, hostId, timestamp })),
  );
  for (let i = 0; i < reports.length; i += 20) await bench.submit(...reports.slice(i, i + 20));
  const pages: string[][] = [];
  for (let after: string | undefined = ''; after !== undefined;) {
    const reply: GetLatestReply = await bench.monitor.getLatest({ ...ALL, at, count: 2, after });
    pages.push(reply.reports.map(({ hostId }) => hostId));
    after = reply.nextAfter || undefined;
  }
  expect(pages.length).toBeGreaterThan(1);
  expect(pages.flat()).toEqual(hostIds.flatMap((hostId) => [hostId, hostId]));
});
