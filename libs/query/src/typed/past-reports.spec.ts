import type { GetLatestReply } from '@ringwatch/contracts';
import { MetricSelection, schemaOf, type Report } from '@ringwatch/metrics';
import { loadReport, ReplicaBench } from '@ringwatch/replica/fake';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Monitor, type Partitions } from './monitor.ts';
import { pastReports, type PastHost } from './past-reports.ts';

const AT = 100_000;
const LACK = { what: 'history', why: 'the store is slow' } as const;
const MOMENT = { at: AT, count: 1, select: new MetricSelection([]) };

/** A host that reported at `times`, in pages of 50, and how many reports were read of it. */
function hostOf(hostId: string, intervalMs: number, times: readonly number[]) {
  const all = times.toSorted((a, b) => a - b).map((time) => loadReport(hostId, time, time));
  const host = { hostId, intervalMs, retentionMs: 86_400_000, nowMs: (AT + 3_600) * 1_000, read: 0 };
  const range: PastHost['query']['range'] = async (_hostId, start, end) => {
    const found = all.filter(({ timestamp }) => timestamp >= start && timestamp < end);
    host.read += Math.min(found.length, 50);
    const missing = [{ ...LACK, from: start, to: end }];
    return { reports: found.slice(0, 50), nextStart: found[50]?.timestamp, missing, stalenessMs: 7 };
  };
  return Object.assign(host, { query: { range } });
}

const timesOf = (reports: readonly Report[]): unknown[] =>
  reports.map(({ hostId, timestamp }) => [hostId, timestamp - AT]);

describe('at a moment of the past', () => {
  test('a host has its newest report of then and the one before, and few others are read', async () => {
    const each = (step: number): number[] => Array.from({ length: 400 }, (_, i) => AT + (200 - i) * step);
    const fast = hostOf('a', 1_000, each(1));
    const slow = hostOf('b', 60_000, each(60));
    const { reports } = await pastReports([fast, slow], { ...MOMENT, at: AT + 0.5, count: 2 });
    expect(timesOf(reports)).toEqual([
      ['a', 0],
      ['a', -1],
      ['b', 0],
      ['b', -60],
    ]);
    expect(fast.read + slow.read).toBeLessThan(12);
  });

  test.each([
    ['a report each second', 1_000, 599, 601],
    ['a report each minute', 60_000, 599, 601],
    ['no stated interval', 60_000, 599, 601],
    ['a report each hour', 3_600_000, 10_799, 10_801],
  ])('a host with %s is shown until it was silent for too long', async (_what, intervalMs, last, lost) => {
    const before = (age: number): number[] => Array.from({ length: 120 }, (_, i) => AT - age - i);
    const hosts = [hostOf('shown', intervalMs, before(last)), hostOf('lost', intervalMs, before(lost))];
    expect(timesOf((await pastReports(hosts, MOMENT)).reports)).toEqual([['shown', -last]]);
  });

  test('what all hosts lack for one reason is told once', async () => {
    const hosts = Array.from({ length: 100 }, (_, i) => hostOf(`${i}`, 1_000, [AT]));
    const { missing, stalenessMs } = await pastReports(hosts, MOMENT);
    expect([missing.length, missing[0]?.why, stalenessMs]).toEqual([1, LACK.why, 7]);
  });

  test('that is older than what is kept, this is told', async () => {
    const host = { ...hostOf('a', 1_000, []), nowMs: (AT + 2 * 86_400) * 1_000 };
    const { missing } = await pastReports([host], MOMENT);
    expect(missing).toContainEqual({ what: 'history', to: AT + 86_400, why: 'reports are kept for 1 day' });
  });
});

describe('the latest reports at a moment', () => {
  let bench: ReplicaBench;
  let monitor: Monitor;
  const ask = { hostIds: [], metrics: [], after: '', limit: 0 };
  beforeEach(() => {
    bench = new ReplicaBench();
    const partitions = { catchUp: async () => [], replicas: [bench.replica], partitionOf: () => 0 };
    monitor = new Monitor(partitions as unknown as Partitions);
  });
  afterEach(() => bench.close());

  test('are found in the log and in the store, in pages', async () => {
    const then = bench.now;
    await bench.submit(...['a', 'b', 'c'].map((hostId) => loadReport(hostId, then, 1)));
    await bench.clock.advance(130_000); // Longer than the log keeps it.
    expect(bench.replica.state.forgottenUntil()).toBe(then);
    await bench.submit(...['a', 'b', 'c'].map((hostId) => loadReport(hostId, bench.now, 2)));
    const first = await monitor.getLatest({ ...ask, at: then + 1, limit: 2 });
    const second = await monitor.getLatest({ ...ask, at: then + 1, after: first.nextAfter });
    expect([first, second].map(({ reports }) => reports.map(({ hostId }) => hostId))).toEqual([
      ['a', 'b'],
      ['c'],
    ]);
    expect([second.nextAfter, second.completeness?.partial]).toEqual(['', false]);
    const both = await monitor.getLatest({ ...ask, hostIds: ['b'], at: bench.now, count: 9 });
    expect(both.reports.map(({ timestamp }) => timestamp - then)).toEqual([expect.closeTo(130, 0), 0]);
  });

  test('say what is missing while the store does not answer', async () => {
    const then = bench.now;
    await bench.submit(loadReport('a', then));
    await bench.clock.advance(130_000);
    bench.target.isFailing = true;
    const { reports, completeness } = await monitor.getLatest({ ...ask, at: then });
    expect(reports).toEqual([]);
    expect(completeness).toMatchObject({ partial: true, missing: [{ why: 'the store does not answer' }] });
  });

  test.each([
    [Number.NaN, 'time_invalid'],
    [-1, 'time_invalid'],
    [1.8e12, 'time_unit'],
  ])('are refused for the time %d', async (at, reason) => {
    await expect(monitor.getLatest({ ...ask, at })).rejects.toMatchObject({
      code: 'invalid_argument',
      reason,
    });
  });

  test('are never parted by the end of a full message: a host has both or comes later', async () => {
    const schema = schemaOf(Array.from({ length: 2_000 }, (_, i) => `metric_${i}`));
    const values = Buffer.alloc(schema.keys.length * 8);
    const hostIds = Array.from({ length: 150 }, (_, i) => `host-${100 + i}`);
    const then = bench.now;
    const reports = hostIds.flatMap((id) => [0, 1].map((age) => loadReport(id, then - 1 + age)));
    for (let i = 0; i < reports.length; i += 20)
      await bench.submit(...reports.slice(i, i + 20).map((report) => ({ ...report, schema, values })));
    const seen: string[] = [];
    let pages = 0;
    for (let after: string | undefined = ''; after !== undefined; pages++) {
      const reply: GetLatestReply = await monitor.getLatest({ ...ask, at: then, count: 2, after });
      seen.push(...reply.reports.map(({ hostId }) => hostId));
      after = reply.nextAfter || undefined;
    }
    expect(pages).toBeGreaterThan(1);
    expect(seen).toEqual(hostIds.flatMap((id) => [id, id]));
  });
});
