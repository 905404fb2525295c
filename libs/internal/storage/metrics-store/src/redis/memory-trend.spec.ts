import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readServerInfo } from '@ringwatch/redis-client';
import { DAY_MS, HOUR_MS } from '@ringwatch/samples';
import { expect, onTestFinished, test } from 'vitest';
import { MemoryTrend } from './memory-trend.ts';

const START_MS = Date.UTC(2027, 0, 1);

async function probe(...used: number[]) {
  const read = (bytes: number) =>
    readServerInfo({ call: async () => `used_memory:${bytes}\r\nmaxmemory:10000\r\n` });
  return [{ cluster: 'main', servers: await Promise.all(used.map(read)) }];
}

function createPath(): string {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'ringwatch-trend-'));
  onTestFinished(folder.remove);
  return join(folder.path, 'trend.json');
}

/** Records one value per hour, beside a nearly empty primary, and forecasts after a restart. */
async function forecast(hourly: number[], growingDays: number) {
  const path = createPath();
  const trend = await MemoryTrend.open(path);
  for (const [hour, bytes] of hourly.entries())
    for (const ms of [0, 5_000]) await trend.record(await probe(1, bytes), START_MS + hour * HOUR_MS + ms);
  const restarted = await MemoryTrend.open(path);
  return restarted.forecast(await probe(1, hourly.at(-1) as number), growingDays * DAY_MS)[0];
}

const growing = (from: number) => Array.from({ length: 8 }, (_, hour) => from + 50 * hour);

test('a steady growth gives the days left, in spite of a step', async () => {
  expect(await forecast([10, ...growing(3_650)], 15)).toEqual({
    cluster: 'main',
    used: 0.4,
    needed: expect.closeTo(2.2),
    daysLeft: expect.closeTo(5),
  });
});

test.each([
  ['a history that reaches its retention first', growing(3_650), 4],
  ['an import', [10, 10, 10, 7_000, 7_000, 7_000], 15],
  ['the first hours', [10, 2_000, 4_000], 15],
  ['a shrinking history', growing(3_650).toReversed(), 15],
])('%s does not fill the memory', async (_, hourly, days) => {
  const { needed, daysLeft } = (await forecast(hourly, days)) ?? {};
  expect(needed).toBeLessThan(1);
  expect(daysLeft).toBeUndefined();
});

test('a growth after the end of the retention is forecast three days ahead', async () => {
  expect((await forecast(growing(7_250), -100))?.daysLeft).toBeCloseTo(2);
});

test('a corrupt file starts a new trend, and a full server has no time left', async () => {
  const path = createPath();
  writeFileSync(path, '{');
  expect((await MemoryTrend.open(path)).forecast(await probe(10_001), DAY_MS)).toMatchObject([
    { daysLeft: 0 },
  ]);
});
