import { once } from 'node:events';
import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import type { PartitionReader } from '../port/partition-reader.ts';
import { ask, QueryBench, reportOf } from '../query-bench.suite.ts';
import { SlowQueryLog } from './slow-query-log.ts';

function setUp(thresholdMs = 1_000) {
  const clock = new FakeClock();
  const logger = new MemoryLogger();
  const log = new SlowQueryLog(thresholdMs, logger, clock);
  const record = (request: object, durationMs = 1_000) =>
    log.record({ kind: 'typed', request, durationMs, fault: undefined });
  return { clock, log, record, lines: () => logger.lines.map(({ fields }) => fields) };
}

test.each([
  [1_000, 999, 0],
  [1_000, 1_000, 1],
  [0, 1_000, 0],
])('with a threshold of %i ms, a query of %i ms gives %i line(s)', (thresholdMs, durationMs, count) => {
  const { record, lines } = setUp(thresholdMs);
  record({}, durationMs);
  expect(lines()).toHaveLength(count);
});

test.each([
  [
    { metric: 'm', labels: {}, range: { start: 0, end: 60 }, stepSeconds: 5 },
    {
      query: '{"metric":"m"}',
      start: '1970-01-01T00:00:00.000Z',
      end: '1970-01-01T00:01:00.000Z',
      stepMs: 5_000,
    },
  ],
  [
    { hostId: 'a', when: { $case: 'at', value: 1 } },
    { query: '{"hostId":"a"}', end: '1970-01-01T00:00:01.000Z' },
  ],
  [{ expression: 'x'.repeat(9_000), endMs: 1e300 }, { query: `${'x'.repeat(2_048)}…` }],
])('a line has the bounded text and the range of its request (%#)', (request, line) => {
  const { record, lines } = setUp();
  record(request);
  expect(lines()).toMatchObject([line]);
});

test("the rate limit counts a client's suppressed lines, and hides no other client", async () => {
  const { clock, record, lines } = setUp();
  for (let i = 0; i < 100; i++) record({ client: 'web' });
  record({ client: 'ops' });
  await clock.advance(60_000);
  record({ client: 'web' });
  expect(lines().slice(60)).toMatchObject([{ client: 'ops', suppressed: 40 }, { client: 'web' }]);
});

test('a query that exceeds a limit or times out is logged with its cost so far', async () => {
  const { clock, log, lines } = setUp();
  const bench = new QueryBench();
  await bench.submit(reportOf('a', bench.now - 1, { m: 1, 'n{a="1"}': 1, 'n{a="2"}': 1 }));
  let isHanging = false;
  const reader: PartitionReader = {
    async *read(what, context) {
      isHanging = JSON.stringify(what).includes('"other"');
      if (isHanging) await once(context.signal, 'abort');
      yield* bench.local.read(what, context);
    },
  };
  const thread = bench.thread({ seriesMax: 1 }, reader, { clock, onFinished: log.record });
  const run = (expression: string) => ask(thread, { expression, endMs: bench.now * 1_000, client: 'web' });
  await expect(run('n')).rejects.toThrow('series');

  const hanging = run('m or other').catch(() => undefined);
  await expect.poll(() => isHanging).toBe(true);
  await clock.advance(30_000);
  await hanging;
  await expect.poll(lines).toMatchObject([
    { client: 'web', kind: 'query', query: 'n', outcome: 'query_limit', series: 2 },
    { query: 'm or other', outcome: 'query_timeout', durationMs: 30_000, series: 1, samples: 1 },
  ]);
});
