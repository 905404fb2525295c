import { expect, test } from 'vitest';
import { backfill } from './backfill.ts';
import { stepFor } from './chart-step.ts';
import { ColumnReader } from './column-reader.ts';
import { HostWindow } from './host-window.ts';

const HOUR = 3_600;
const KEY = 'jobs_total';

/**
 * Returns the drawn rates of a counter that rises by 2 per second. Its reports come up to a second early or
 * late, around the boundaries of steps. The last three arrive as live updates.
 */
async function drawnRates(range: number, interval: number, isRolledUp = false): Promise<string[]> {
  const window = new HostWindow(stepFor({ start: 0, end: range }));
  const count = Math.floor(Math.min(range, 30 * Math.max(window.stepSeconds, interval)) / interval);
  const times = Array.from({ length: count }, (_, i) => HOUR + i * interval + Math.sin(i * i));
  // A broker returns the last value of a counter in each step, with the step's start as its time.
  const startOf = (time: number): number => Math.floor(time / window.stepSeconds) * window.stepSeconds;
  const steps = Array.from(Map.groupBy(times.slice(0, -3), startOf), ([timestamp, within]) => ({
    timestamp,
    reports: within.length,
    lastTimestamp: Math.max(...within),
  }));
  const page = {
    reports: steps.map(({ timestamp, lastTimestamp }) => ({
      timestamp,
      metrics: { [KEY]: 2 * lastTimestamp },
    })),
    stepSamples: steps.map(({ reports, lastTimestamp }, i) =>
      isRolledUp && i < steps.length - 2 ? { reports } : { reports, lastTimestamp },
    ),
    partial: false,
    missing: [],
  };
  await backfill(
    () => Promise.resolve(page),
    0,
    new AbortController().signal,
    (points) => window.merge(points),
  );
  const live = { host: 'a', keys: [KEY], seenAtMs: 0, older: false };
  window.receive(
    [{ host: 'a', intervalMs: interval * 1_000, labels: {} }],
    times.slice(-3).map((timestamp) => ({ ...live, timestamp, values: [2 * timestamp] })),
  );
  const rates = new ColumnReader(window).rate(KEY).slice(1);
  return [...new Set(rates.map((rate) => rate?.toFixed(2) ?? 'absent'))];
}

const INTERVALS = [5, 15, 45, 60, 300];

test.each([1, 6, 24, 7 * 24])('a steady counter has a steady rate in a range of %i hours', async (hours) => {
  for (const interval of INTERVALS)
    expect(await drawnRates(hours * HOUR, interval), `every ${interval} s`).toEqual(['2.00']);
});

test('a steady counter has a steady rate in steps from hourly rollups, which have no times', async () => {
  for (const interval of INTERVALS)
    expect(await drawnRates(30 * 24 * HOUR, interval, true), `every ${interval} s`).toEqual(['2.00']);
});
