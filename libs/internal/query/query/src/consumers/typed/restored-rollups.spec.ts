import { TopHostsRequest } from '@ringwatch/contracts';
import { summaryOf, type Summary } from '@ringwatch/metrics';
import { describe, expect, test } from 'vitest';
import { reportOf } from '../../query-bench.suite.ts';
import { DAY, HOUR, TypedBench } from './typed-bench.suite.ts';

describe.each(['local', 'routed'] as const)(
  'a rollup without reports within the retention, %s reader',
  (reader) => {
    /** The first two hours of the host `a` exist only as rollups, and its third hour has a report. */
    async function restored(retentionDays = 3, ageDays = 2) {
      const bench = new TypedBench();
      bench.retentionSeconds = retentionDays * DAY;
      bench.monitor = bench.monitorOver(bench[reader]);
      const day = (Math.floor(bench.now / DAY) - ageDays) * DAY;
      const reports = [7, 8, 9].map((load, hour) => reportOf('a', day + hour * HOUR, { load }));
      const hours = new Map(reports.map((report, hour) => [hour, summaryOf([report]) as Summary]));
      await bench
        .benchOf('a')
        .replica.targets.soleHistoryOf('a')
        ?.target.summaries?.mergeRollups?.('a', day, hours);
      // The neighbour gives the second hour summaries, which lack `a`.
      const neighbour = ['b', 'c', 'd', 'e', 'f'].find(
        (id) => bench.benchOf(id) === bench.benchOf('a'),
      ) as string;
      await bench.store([...reports.slice(2), reportOf(neighbour, day + HOUR, { load: 2 })]);
      return { bench, day };
    }

    test('serves the hourly steps of its host', async () => {
      const { bench, day } = await restored(365, 20);
      const { values, partial } = await bench.stepped(day, 0, 3 * HOUR, { seconds: HOUR });
      expect(values.map(([, value]) => value)).toEqual([7, 8, 9]);
      expect(partial).toBe(false);
    });

    test.each([
      [0, 3, [7, 10, 9]],
      [1, 3, [10, 9]],
      [1, 2, [10]],
    ])('counts once in an aggregate from hour %i to %i', async (from, to, sums) => {
      const { bench, day } = await restored();
      const { values } = await bench.aggregate(day, from * HOUR, to * HOUR, {
        stepSeconds: HOUR,
        together: 'sum',
      });
      expect(values.map(([, value]) => value)).toEqual(sums);
    });

    test('counts once in a ranking', async () => {
      const { bench, day } = await restored();
      const range = { start: day, end: day + 3 * HOUR };
      const { hosts } = await bench.monitor.topHosts({
        ...TopHostsRequest.decode(Buffer.alloc(0)),
        metric: 'load',
        range,
      });
      expect(hosts).toMatchObject([{ hostId: 'a', value: 8 }, { value: 2 }]);
    });
  },
);
