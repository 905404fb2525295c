/** A store runs for some hours with its clock two years ahead. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { GuardedClock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { MetricSelection } from '@ringwatch/metrics';
import { expect, onTestFinished, test } from 'vitest';
import {
  createReports,
  DAY,
  HOURS,
  KEPT_DAY,
  NOW,
  openFixtureStore,
  RETENTION,
} from './block-fixture.suite.ts';

const AHEAD = 730 * DAY;
const REPORTS = createReports('web', KEPT_DAY);

async function runAhead() {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-clock-hold-'));
  const wall = { now: NOW };
  const clock = new GuardedClock({ ...systemClock, nowMs: () => wall.now * 1_000, monotonicMs: () => 0 });
  const { store, sealed, target } = await openFixtureStore(folder, NOW, Infinity, clock);
  onTestFinished(() => store.close().then(() => rmSync(folder, { recursive: true })));
  const options = { retentionMs: () => RETENTION * 1_000, nowMs: NOW * 1_000 };
  wall.now += AHEAD;
  await target.write([...REPORTS, ...createReports('web', KEPT_DAY + DAY + AHEAD)], options);
  for (let pass = 0; pass < 3; pass++) await sealed.maintain();
  const limitTo = async (bytesMax: number): Promise<void> => {
    Object.assign(store.parts.retention, { bytesMax });
    await sealed.maintain();
  };
  const readDay = (day: number) => target.range('web', day, day + DAY, Infinity);
  return { wall, clock, store, sealed, target, limitTo, readDay };
}

test('sealing and rollups continue during a hold, and a confirmation expires the history', async () => {
  const { clock, store, sealed, target, readDay } = await runAhead();
  expect(store.parts.tables.oldestWindow).toBe(Infinity);
  expect((await readDay(KEPT_DAY)).reports).toEqual(REPORTS);
  expect(await target.summaries.hours('web', KEPT_DAY, NOW, new MetricSelection([]))).toHaveLength(HOURS);
  clock.confirm();
  await sealed.maintain();
  expect(sealed.history.blocksOf(0).filter(({ startMs }) => startMs < NOW * 1_000)).toEqual([]);
});

test('after the correction, a full store evicts the future first', async () => {
  const { wall, store, sealed, limitTo, readDay } = await runAhead();
  wall.now = NOW;
  await limitTo(store.historyBytes - 1);
  expect(sealed.history.rawBlocks).toHaveLength(1);
  expect(await readDay(KEPT_DAY)).toEqual({ reports: REPORTS, unreadable: [] });
});

test('the size limit applies during a hold, and its gap ends at the correction', async () => {
  const { wall, sealed, limitTo, readDay } = await runAhead();
  await limitTo(1);
  expect(sealed.history.rawBlocks).toEqual([]);
  wall.now = NOW;
  await limitTo(Infinity);
  expect((await readDay(KEPT_DAY)).keptSince).toBe(NOW);
});
