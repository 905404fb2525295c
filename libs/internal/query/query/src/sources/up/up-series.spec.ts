import { describe, expect, test } from 'vitest';
import { ask, QueryBench, reportOf } from '../../query-bench.suite.ts';

describe.each(['local', 'routed'] as const)(
  'with the %s reader and a shared store that has failed',
  (reader) => {
    /** Both hosts have been silent for 15 minutes. The store failed after their reports left the log. */
    async function silentFleet(failure: 'emptied' | 'down') {
      const bench = new QueryBench('shared');
      await bench.submit(reportOf('dead', bench.now, { load: 1 }), reportOf('own', bench.now, { up: 1 }));
      await bench.advance(180);
      for (const store of bench.stores) {
        store.isFailing = failure === 'down';
        store.written.length = 0;
        store.data = 'emptied';
      }
      await bench.advance(720);
      const thread = bench.thread({}, bench[reader]);
      return { bench, query: (expression: string) => ask(thread, { expression, endMs: bench.now * 1_000 }) };
    }

    test.each(['emptied', 'down'] as const)('a silent host is down, without a gap (%s)', async (failure) => {
      const { query } = await silentFleet(failure);
      const expected = { data: { result: [{ metric: { instance: 'dead' } }] }, warnings: [] };
      expect(await query('up{instance="dead"} == 0')).toMatchObject(expected);
      expect(await query('max_over_time(up{instance="dead"}[5m]) == 0')).toMatchObject(expected);
      expect((await query('count(up == 0)')).data.result[0].value[1]).toBe('2');
    });

    test('a host that has just returned is up, without a gap', async () => {
      const { bench, query } = await silentFleet('down');
      await bench.submit(reportOf('dead', bench.now, { load: 1 }));
      const expected = { data: { result: [{ value: [expect.any(Number), '1'] }] }, warnings: [] };
      expect(await query('up == 1')).toMatchObject(expected);
      expect(await query('sum(up)')).toMatchObject(expected);
    });
  },
);
