import * as fc from 'fast-check';
import { beforeEach, describe, expect, test } from 'vitest';
import type { SeenReport } from '../live/subscription.ts';
import { backfill } from './backfill.ts';
import { lonePoints, pointsWithin, withGaps } from '../chart/columns.ts';
import { ColumnReader, usualInterval } from './column-reader.ts';
import { HostWindow, POINTS_MAX } from './host-window.ts';

let window: HostWindow;

beforeEach(() => {
  window = new HostWindow();
});

function seen(timestamp: number, metrics: Readonly<Record<string, number>>, older = false): SeenReport {
  const shared = { host: 'a', timestamp, seenAtMs: timestamp * 1000, older };
  return { ...shared, keys: Object.keys(metrics), values: Object.values(metrics) };
}

describe('window', () => {
  test('a key that appears later is absent before', () => {
    window.receive([], [seen(1, { load1: 1 }), seen(2, { load1: 2, load5: 5 })]);
    expect([window.times, window.column('load1'), window.column('load5')]).toEqual([
      [1, 2],
      [1, 2],
      [null, 5],
    ]);
  });

  test.each([
    ['some points', { start: 2, end: 3 }, [2, 3]],
    ['none', { start: 7, end: 9 }, []],
  ])('keepWithin keeps the series and the points in the span: %s', (_title, span, kept) => {
    window.receive(
      [],
      [1, 2, 3, 4].map((time) => seen(time, { load1: time })),
    );
    window.keepWithin(span);
    expect([window.times, window.column('load1'), window.keys()]).toEqual([kept, kept, ['load1']]);
  });

  test('pushed and queried reports are deduplicated and sorted', async () => {
    const times = fc.uniqueArray(fc.integer({ min: 1, max: 50 }), { maxLength: 20 });
    await fc.assert(
      fc.property(times, times, (pushed, queried) => {
        const filled = new HostWindow();
        filled.receive(
          [],
          pushed.map((time) => seen(time, { load1: time })),
        );
        filled.merge(queried.map((timestamp) => ({ timestamp, metrics: { load1: timestamp } })));
        const expected = [...new Set([...pushed, ...queried])].sort((a, b) => a - b);
        expect([filled.times, filled.column('load1')]).toEqual([
          expected,
          expected.length > 0 ? expected : [],
        ]);
      }),
    );
  });

  test('signals each snapshot, so that earlier data can be backfilled', () => {
    window.reset();
    window.receive([], [seen(7, { load1: 1 })]);
    window.receive([], [seen(8, { load1: 1 })]);
    window.reset();
    window.receive([], [seen(20, { load1: 1 })]);
    expect(window.snapshots.value).toBe(2);
    expect(window.times).toEqual([7, 8, 20]);
  });

  test('drops later points when the clock of the host went back, and inserts older reports in order', () => {
    window.receive([], [seen(1, { load1: 1 }), seen(900, { load1: 2 })]);
    const about = { host: 'a', intervalMs: 1_000, labels: {}, clockWentBackFrom: 900 };
    window.receive([about], [seen(3, { load1: 3 })]);
    window.receive([], [seen(2, { load1: 4 }, true)]);
    expect([window.times, window.column('load1')]).toEqual([
      [1, 2, 3],
      [1, 4, 3],
    ]);
  });

  test('is empty after its host is deleted', () => {
    window.receive([], [seen(1, { load1: 1 })]);
    window.forget();
    expect([window.newest, window.keys()]).toEqual([undefined, []]);
  });

  test('is bounded and drops the oldest points first', () => {
    const reports = Array.from({ length: POINTS_MAX + 5 }, (_, i) => seen(i, { load1: i }));
    window.receive([], reports);
    expect([window.times.length, window.times[0], window.column('load1')[0]]).toEqual([POINTS_MAX, 5, 5]);
    window.trim(POINTS_MAX);
    expect(window.times[0]).toBe(POINTS_MAX);
  });
});

describe('window with steps', () => {
  beforeEach(() => {
    window = new HostWindow(60);
    window.merge([
      { timestamp: 60, metrics: { load1: 1, jobs_total: 600 } },
      { timestamp: 120, metrics: { load1: 2, jobs_total: 1_200 } },
    ]);
  });

  test('a newer report joins the mean of its step, but an older report does not', () => {
    window.receive([], [seen(180, { load1: 3 }), seen(239, { load1: 4 }), seen(200, { load1: 5 }, true)]);
    expect([window.times, window.column('load1'), window.newest]).toEqual([[60, 120, 180], [1, 2, 3.5], 239]);
    window.receive([], [seen(240, { load1: 6 })]);
    expect(window.column('load1')).toEqual([1, 2, 3.5, 6]);
  });

  test('pushed reports continue the queried mean of a step once, and keep its other series', () => {
    window.receive([], [seen(200, { load1: 202 })]);
    const samples = { reports: 3, lastTimestamp: 200 };
    window.merge([{ timestamp: 180, metrics: { load1: 10, exited: 5 }, samples }]);
    window.receive([], [seen(200, { load1: 202 }), seen(210, { load1: 30, started: 2 })]);
    window.receive([], [seen(220, { load1: 40, started: 4 })]);
    expect(window.column('load1').at(-1)).toBe(20);
    expect(window.column('exited').at(-1)).toBe(5);
    expect(window.column('started').at(-1)).toBe(3);
  });

  test('a query result replaces a pushed point', () => {
    window.receive([], [seen(180, { load1: 3 })]);
    window.merge([{ timestamp: 180, metrics: { load1: 7 } }]);
    expect(window.column('load1')).toEqual([1, 2, 7]);
  });

  test('the rate of a counter is right from the first report of a step on', () => {
    const reader = new ColumnReader(window);
    const about = { host: 'a', intervalMs: 1_000, labels: {} };
    window.receive([about], [seen(180, { jobs_total: 1_210 })]);
    expect(reader.read('jobs_total')).toEqual([null, 10, 10]);
    window.receive([], [seen(209, { jobs_total: 1_500 })]);
    expect(reader.read('jobs_total')).toEqual([null, 10, 10]);
  });
});

describe('reader', () => {
  test('gauges are read unchanged and counters as rates, recomputed after each change', () => {
    const reader = new ColumnReader(window);
    window.receive([], [seen(1, { load1: 3, jobs_total: 10 }), seen(2, { load1: 4, jobs_total: 15 })]);
    expect([reader.read('load1'), reader.read('jobs_total')]).toEqual([
      [3, 4],
      [null, 5],
    ]);
    window.receive([], [seen(3, { load1: 4, jobs_total: 2 })]);
    expect(reader.read('jobs_total')).toEqual([null, 5, 2]);
  });

  test('isolated points are detected, because no line would show them', () => {
    expect([lonePoints([1]), lonePoints([1, null, 2, 3, null, 4]), lonePoints([null, 1, 2])]).toEqual([
      [0],
      [0, 5],
      [],
    ]);
  });

  test('the usual interval is the median, regardless of gaps', () => {
    expect([usualInterval([0, 60, 120, 9_000, 9_060]), usualInterval([5]), usualInterval([])]).toEqual([
      60, 0, 0,
    ]);
  });

  test('a line breaks where the host was silent', () => {
    expect(withGaps([1, 2, 9], [[1, 2, 3]], 2.5)).toEqual({
      times: [1, 2, 5.5, 9],
      columns: [[1, 2, null, 3]],
    });
  });
});

describe('backfill', () => {
  const page = (nextStart?: number) => {
    const shared = { reports: [{ timestamp: 1, metrics: {} }], partial: true, missing: ['history'] };
    return { ...shared, ...(nextStart !== undefined && { nextStart }) };
  };
  const { signal } = new AbortController();

  test('follows all pages and reports each gap once', async () => {
    const asked: number[] = [];
    let taken = 0;
    const fetchPage = (start: number) =>
      Promise.resolve(page(asked.push(start) < 3 ? start + 10 : undefined));
    const outcome = await backfill(fetchPage, 5, signal, (reports) => (taken += reports.length));
    expect([asked, taken, outcome.missing]).toEqual([[5, 15, 25], 3, ['history']]);
  });

  test('stops if the gateway repeats a page or never ends', async () => {
    let pages = 0;
    await backfill(
      () => Promise.resolve(page(pages++)),
      5,
      signal,
      () => undefined,
    );
    expect(pages).toBe(1);
    await backfill(
      (start) => Promise.resolve(page(start + pages++ * 0 + 1)),
      5,
      signal,
      () => undefined,
    );
    expect(pages).toBe(21);
  });
});

test.each([
  ['all', { start: 1, end: 4 }, [1, 2, 4]],
  ['some', { start: 1.5, end: 3 }, [2]],
  ['none between two', { start: 2.5, end: 3 }, []],
  ['none before', { start: 0, end: 0.5 }, []],
  ['none after', { start: 5, end: 9 }, []],
])('pointsWithin selects %s', (_title, span, shown) => {
  const times = [1, 2, 4];
  const { first, after } = pointsWithin(times, span);
  expect(times.slice(first, after)).toEqual(shown);
});
