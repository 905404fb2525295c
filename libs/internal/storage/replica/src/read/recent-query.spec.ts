import { valueAt } from '@ringwatch/metrics';
import { ReportStatus } from '@ringwatch/partition';
import { afterEach, describe, expect, test } from 'vitest';
import { EntryCache } from '../log/entry-cache.ts';
import { loadReport as report } from '../fake.ts';
import { PartitionBench } from '../fake-partition.ts';
import { LateReports } from '../log/late-reports.ts';
import type { ReplicaOptions } from '../replica-options.ts';
import { RecentQuery } from './recent-query.ts';

const open: PartitionBench[] = [];
afterEach(async () => {
  for (const bench of open.splice(0)) await bench.close();
});

function newBench(options?: Partial<ReplicaOptions>): PartitionBench {
  const bench = new PartitionBench(options);
  open.push(bench);
  return bench;
}

describe('queries', () => {
  test('see acknowledged reports that are not flushed yet', async () => {
    const bench = newBench();
    bench.target.isFailing = true;
    const now = bench.now;
    await bench.submit(report('a', now, 7));
    const { reports } = await bench.replica.reader.query.point('a', now);
    expect(reports.map((found) => valueAt(found, 0))).toEqual([7]);
  });

  test('distinguish a timestamp from the next representable one', async () => {
    const bench = newBench();
    const now = bench.now;
    await bench.submit(report('a', now + 2 ** -22));
    expect((await bench.replica.reader.query.point('a', now)).reports).toEqual([]);
    expect((await bench.replica.reader.query.point('a', now + 2 ** -22)).reports).toHaveLength(1);
  });

  test('merge log and history by timestamp, the log winning, in pages', async () => {
    const bench = newBench();
    const now = bench.now;
    bench.target.written.push(report('a', now - 2, 1), report('a', now - 1, 1));
    await bench.submit(report('a', now - 1, 1), report('a', now, 3));
    const first = await bench.replica.reader.query.range('a', now - 10, now + 1, 2);
    expect(first.reports.map(({ timestamp }) => timestamp)).toEqual([now - 2, now - 1]);
    expect(first.nextStart).toBe(now);
    const second = await bench.replica.reader.query.range('a', now, now + 1, 2);
    expect(second).toMatchObject({ nextStart: undefined, missing: [] });
  });

  test('continue paging when only the history has more', async () => {
    const bench = newBench();
    const now = bench.now;
    bench.target.written.push(...[3, 2, 1].map((ago) => report('a', now - ago)));
    const first = await bench.replica.reader.query.range('a', now - 10, now, 2);
    expect([first.reports.length, first.nextStart]).toEqual([2, now - 1]);
  });

  test('are complete from the first report of a host, even while the store is down', async () => {
    const bench = newBench();
    const now = bench.now;
    await bench.submit(report('a', now));
    bench.target.isFailing = true;
    const answer = await bench.replica.reader.query.range('a', now, now + 1, 10);
    expect([answer.reports.length, answer.missing]).toEqual([1, []]);
  });

  test("find a former log's reports between restored and new ones", async () => {
    const bench = newBench();
    const now = bench.now;
    bench.target.written.push(report('a', now - 100));
    await bench.submit(report('a', now - 200), report('a', now));
    const { reports } = await bench.replica.reader.query.range('a', now - 300, now + 1, 10);
    expect(reports.map(({ timestamp }) => now - timestamp)).toEqual([200, 100, 0]);
  });

  test('find the newest trimmed report at its exact timestamp', async () => {
    const bench = newBench();
    const old = bench.now;
    await bench.submit(report('a', old, 7));
    await bench.clock.advance(130_000);
    expect(bench.replica.state.forgottenUntil()).toBe(old);
    const { reports } = await bench.replica.reader.query.range('a', old, old + 1, 10);
    expect(reports.map((found) => valueAt(found, 0))).toEqual([7]);
  });

  test('return a gap with its range and reason while the store is down', async () => {
    const bench = newBench();
    const now = bench.now;
    await bench.submit(report('a', now));
    bench.target.isFailing = true;
    const answer = await bench.replica.reader.query.range('a', now - 10, now + 1, 10);
    expect(answer.reports).toHaveLength(1);
    const why = 'the store does not answer';
    expect(answer.missing).toEqual([
      { what: 'history', from: now - 10, to: expect.closeTo(now), why, cause: 'unavailable' },
    ]);
  });

  test.each(['server', 'data'])('do not trust a store whose %s has just changed', async (part) => {
    const bench = newBench();
    const now = bench.now;
    await bench.submit(report('a', now));
    await bench.clock.advance(10);
    Object.assign(bench.target, { [part]: 'second' });
    const { missing } = await bench.replica.reader.query.range('a', now - 10, now + 1, 10);
    expect(missing).toMatchObject([{ why: 'the store was replaced, and is written again' }]);
  });

  test('do not treat the response of a store that was replaced meanwhile as complete', async () => {
    const bench = newBench();
    const now = bench.now;
    await bench.submit(report('a', now));
    await bench.clock.advance(10);
    // The flusher detects the change before the query does. The new store may have the trimmed reports.
    bench.target.range = async () => {
      bench.target.server = 'second';
      await bench.clock.advance(5_000);
      return { reports: [report('a', now - 10)], unreadable: [] };
    };
    const { missing } = await bench.replica.reader.query.range('a', now - 10, now + 1, 10);
    expect(missing).toMatchObject([{ why: 'the store was replaced, and is written again' }]);
  });

  test('return a gap for reports that were trimmed before the store received them', async () => {
    const bench = newBench();
    const old = bench.now;
    await bench.submit(report('a', old));
    await bench.clock.advance(130_000);
    const { state } = bench.replica;
    const identity = await bench.target.identity();
    const query = new RecentQuery({
      state,
      retained: { read: async () => [] } as never,
      late: new LateReports(),
      historiesOf: () => [
        { target: bench.target, mark: () => ({ identity, flushed: state.firstIndex - 2, believed: 0 }) },
      ],
    });
    const { missing } = await query.range('a', old, old + 1, 10);
    expect(missing).toMatchObject([
      { what: 'history', cause: 'behind', why: 'the store is behind the retained log, and is catching up' },
    ]);
  });

  test('list the first unreadable reports of the store, and count the rest', async () => {
    const bench = newBench();
    const now = bench.now;
    await bench.submit(report('a', now));
    const unreadable = Array.from({ length: 7 }, (_, i) => `report ${i}`);
    bench.target.range = async () => ({ reports: [report('a', now - 10)], unreadable });
    const answer = await bench.replica.reader.query.range('a', now - 10, now + 1, 10);
    expect(answer.reports).toHaveLength(2);
    expect(answer.missing.map(({ why }) => why)).toEqual([...unreadable.slice(0, 5), 'and 2 more reports']);
  });

  test('read entries that left the cache back from the log', async () => {
    const bench = newBench({ cache: new EntryCache(1) });
    const now = bench.now;
    await bench.submit(report('a', now, 1));
    await bench.submit(report('a', now + 1, 2));
    const { reports } = await bench.replica.reader.query.range('a', now, now + 2, 10);
    expect(reports.map((found) => valueAt(found, 0))).toEqual([1, 2]);
  });

  test('find a late report that only the log has, although its host has newer ones', async () => {
    const bench = newBench();
    const old = bench.now;
    await bench.submit(report('a', old));
    await bench.clock.advance(70_000);
    await bench.submit(report('a', bench.now));
    await bench.clock.advance(70_000);
    bench.target.isFailing = true;
    expect(await bench.submit(report('a', old - 5, 5))).toEqual([ReportStatus.late]);
    const { reports } = await bench.replica.reader.query.range('a', old - 10, old - 1, 10);
    expect(reports.map((found) => valueAt(found, 0))).toEqual([5]);
  });

  test('read no more late reports than the limit', async () => {
    const bench = newBench({ cache: new EntryCache(1) });
    const old = bench.now;
    await bench.submit(report('a', old));
    await bench.clock.advance(70_000);
    await bench.submit(report('a', bench.now));
    await bench.clock.advance(70_000);
    for (let i = 1; i <= 50; i++) await bench.submit(report('a', old - i));
    const read = bench.log.read.bind(bench.log);
    let reads = 0;
    bench.log.read = (from) => {
      reads++;
      return read(from, 1);
    };
    const { reports } = await bench.replica.reader.query.range('a', old - 50, old, 3);
    expect(reports.map(({ timestamp }) => timestamp - old)).toEqual([-50, -49, -48]);
    expect(reads).toBeLessThan(10);
  });

  test('flag a late report as uncertain while the store is unreachable', async () => {
    const bench = newBench();
    const old = bench.now;
    await bench.submit(report('a', old, 1));
    await bench.clock.advance(70_000);
    await bench.submit(report('a', bench.now));
    await bench.clock.advance(70_000);
    expect(await bench.submit(report('a', old, 2))).toEqual([ReportStatus.late]);
    const ask = async (): Promise<readonly [number | undefined, boolean]> => {
      const { reports, missing } = await bench.replica.reader.query.point('a', old);
      return [reports[0] && valueAt(reports[0], 0), missing.length > 0];
    };
    bench.target.isFailing = true;
    expect(await ask()).toEqual([2, true]);
    bench.target.isFailing = false;
    expect(await ask()).toEqual([1, false]);
  });
});
