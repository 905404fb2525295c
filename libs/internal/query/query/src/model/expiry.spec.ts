import { systemClock } from '@ringwatch/kernel/system';
import { parseSelector } from '@ringwatch/promql';
import { describe, expect, test } from 'vitest';
import { StoredSeries } from '../consumers/promql/select-series.ts';
import { DAY, HOUR, minutely, TypedBench } from '../consumers/typed/typed-bench.suite.ts';
import { LocalReader } from '../port/local/local-reader.ts';
import { RetentionHistory } from '../port/local/retention-history.ts';
import type { PartitionReader } from '../port/partition-reader.ts';
import { reportOf } from '../query-bench.suite.ts';
import { expiredGaps, expiryOf } from './expiry.ts';

const DAY_MS = DAY * 1_000;

test('history that was imported again under a longer retention is no gap', () => {
  const past = [{ sinceMs: 0, untilMs: 91 * DAY_MS, retentionMs: 14 * DAY_MS }];
  const host = { firstSeenMs: 90 * DAY_MS, retentionMs: 60 * DAY_MS, past, oldestMs: 60 * DAY_MS };
  const findGaps = (resentDay: number, newestDay: number) => {
    const expiry = expiryOf(
      { ...host, resentMs: resentDay * DAY_MS, newestMs: newestDay * DAY_MS },
      93 * DAY_MS,
    );
    return expiredGaps(expiry, { start: 50 * DAY, end: 93 * DAY });
  };
  expect(findGaps(90, 61)).toMatchObject([{ from: 60 * DAY, to: 76 * DAY }]);
  expect(findGaps(92, 61)).toEqual([]);
  // The samples of the first import have kept the shorter retention.
  expect(findGaps(92, 90)).toMatchObject([{ from: 76 * DAY, to: 79 * DAY }]);
});

test('history that a restore has returned under a longer retention is no gap', () => {
  const restored = { startMs: 60 * DAY_MS, endMs: 75 * DAY_MS, keptMs: 365 * DAY_MS };
  const past = [{ sinceMs: 0, untilMs: 81 * DAY_MS, retentionMs: 15 * DAY_MS, restored }];
  const host = { firstSeenMs: 80 * DAY_MS, retentionMs: 365 * DAY_MS, past, oldestMs: 55 * DAY_MS };
  expect(expiredGaps(expiryOf(host, 82 * DAY_MS), { start: 50 * DAY, end: 82 * DAY })).toMatchObject([
    { from: 55 * DAY, to: 60 * DAY },
  ]);
});

describe('the expired days on day 100, after a change of the retention on day 90', () => {
  function expiredDays(before: number, after: number, firstSeen = 0): number[] {
    const past = [{ sinceMs: 0, untilMs: 90 * DAY_MS, retentionMs: before * DAY_MS }];
    const expiry = expiryOf(
      { firstSeenMs: firstSeen * DAY_MS, retentionMs: after * DAY_MS, past },
      100 * DAY_MS,
    );
    const days = Array.from({ length: 100 }, (_, day) => day);
    return days.filter((day) => expiredGaps(expiry, { start: day * DAY, end: (day + 1) * DAY }).length > 0);
  }
  const span = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => from + i);

  test('include the reports that were written with a shorter retention', () => {
    expect(expiredDays(1, 30)).toEqual(span(0, 90));
    expect(expiredDays(15, 30)).toEqual(span(0, 85));
  });

  test('exclude the reports that were written with a longer retention', () => {
    expect(expiredDays(30, 5)).toEqual([...span(0, 70), ...span(85, 95)]);
  });

  test('exclude the time for which a host cannot have had reports then', () => {
    expect(expiredDays(1, 30, 95)).toEqual(span(0, 70));
    expect(expiredDays(1, 30, 88)).toEqual([...span(0, 70), ...span(87, 90)]);
  });
});

test('the history keeps each change per host pattern, until it no longer matters', () => {
  const history = new RetentionHistory();
  const rules = (keptMs: number) => [
    { hosts: 'db-*', keptMs },
    { hosts: '*', keptMs: 500 },
  ];
  expect([history.observe(rules(10), 1_000), history.observe(rules(10), 1_050)]).toEqual([true, false]);
  history.observe(rules(20), 1_100);
  expect(history.pastOf('db-1')).toEqual([{ sinceMs: 0, untilMs: 1_100, retentionMs: 10 }]);
  expect(history.pastOf('web-1')).toMatchObject([{ retentionMs: 500 }]);
  history.observe(rules(30), 1_700);
  expect(history.pastOf('db-1')).toEqual([{ sinceMs: 1_100, untilMs: 1_700, retentionMs: 20 }]);
});

/** Two hours of 20 days ago whose reports have expired, under the current or under an earlier retention. */
async function expiredHours(wasRaised: boolean, hasSummaries = true) {
  const bench = new TypedBench(hasSummaries);
  const origin = bench.hourAgo(20 * 24);
  bench.retentionSeconds = 30 * DAY;
  await bench.store(minutely('a', origin, 120, (n) => ({ load: n, n_total: n })));
  await bench.store([reportOf('a', bench.now, { other: 1 })]);
  bench.expire(origin + DAY);
  let reader: PartitionReader = bench.local;
  if (wasRaised) {
    const rules = (keptMs: number) => [{ hosts: '*', keptMs }];
    const history = new RetentionHistory([{ sinceMs: 0, rules: rules(15 * DAY_MS) }]);
    history.observe(rules(30 * DAY_MS), bench.now * 1_000);
    const host = bench.benchOf('a').replica.state.hosts.get('a');
    Object.assign(host ?? {}, { firstSeenMs: origin * 1_000 });
    reader = new LocalReader(bench.hosted, systemClock, setImmediate, history);
  } else bench.retentionSeconds = 15 * DAY;
  bench.monitor = bench.monitorOver(reader);
  return { bench, origin, reader };
}

describe.each([false, true])('an expired range, where the retention was raised since: %s', (wasRaised) => {
  test('is complete in whole hours, which rollups serve', async () => {
    const { bench, origin } = await expiredHours(wasRaised);
    const expected = {
      partial: false,
      values: [
        [0, 29.5],
        [60, 89.5],
      ],
    };
    expect(await bench.aggregate(origin, -HOUR, 3 * HOUR, { stepSeconds: HOUR })).toMatchObject(expected);
    expect(await bench.stepped(origin, -HOUR, 3 * HOUR, { seconds: HOUR })).toMatchObject(expected);
    const counter = { metric: 'n_total', stepSeconds: HOUR };
    expect(await bench.aggregate(origin, HOUR, 20 * DAY, counter)).toMatchObject({
      partial: false,
      values: [[60, 60]],
    });
  });

  test('is partial wherever reports are needed, on every endpoint', async () => {
    const { bench, origin, reader } = await expiredHours(wasRaised);
    const { monitor } = bench;
    const raw = { hostId: 'a', metrics: [], limit: 0 };
    const replies = [
      await bench.aggregate(origin, 0, HOUR, {}),
      await bench.aggregate(origin, 60, 2 * HOUR, { stepSeconds: HOUR }),
      await bench.aggregate(origin, -400 * DAY, HOUR, { stepSeconds: DAY }),
      await bench.stepped(origin, 0, HOUR, { seconds: 600 }),
      await bench.stepped(origin, 0, HOUR + 60, { seconds: HOUR }),
      await bench.stepped(origin, 0, HOUR, { seconds: HOUR, function: 'max' }),
      await monitor.getMetrics({
        ...raw,
        when: { $case: 'range', value: { start: origin, end: bench.now } },
      }),
      await monitor.getMetrics({ ...raw, when: { $case: 'at', value: origin } }),
      await monitor.getLatest({ hostIds: [], metrics: [], after: '', limit: 0, at: origin + 60 }),
    ];
    expect(replies.map(({ completeness }) => completeness?.partial)).toEqual(replies.map(() => true));
    const context = bench.context(reader);
    const request = {
      matchers: parseSelector('load'),
      startMs: origin * 1_000,
      endMs: (origin + HOUR) * 1_000,
    };
    for await (const series of new StoredSeries(context, undefined).select(request))
      expect(series).toEqual([]);
    expect(context.gaps).toMatchObject([{ what: 'history', why: expect.stringContaining('15 days') }]);
    expect((await bench.aggregate(bench.now, -DAY, 0, {})).partial).toBe(false);
  });
});

test('expired hours are partial if the store keeps no rollups', async () => {
  const { bench, origin } = await expiredHours(false, false);
  expect(await bench.aggregate(origin, 0, HOUR, { stepSeconds: HOUR })).toMatchObject({ partial: true });
});

test('an export of everything that is stored is complete', async () => {
  const { bench, origin } = await expiredHours(false);
  for (const [start, packed] of [
    [origin, true],
    [0, false],
  ] as const) {
    const when = { $case: 'range', value: { start, end: bench.now } } as const;
    const reply = await bench.monitor.getMetrics({ hostId: 'a', when, metrics: [], limit: 0, packed });
    expect(reply.completeness?.partial).toBe(false);
  }
});
