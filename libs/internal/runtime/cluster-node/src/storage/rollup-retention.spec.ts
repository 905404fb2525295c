import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { DAY_MS, HOUR_MS } from '@ringwatch/samples';
import { expect, onTestFinished, test } from 'vitest';
import { RollupRetention } from './rollup-retention.ts';

const NOW_MS = 20_000 * DAY_MS;

async function start() {
  const dataDir = mkdtempSync(join(tmpdir(), 'rollup-retention-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
  const listeners: (() => void)[] = [];
  const settings = {
    rollupRetentionMs: 400 * DAY_MS,
    onChange: (listener: () => void) => listeners.push(listener),
  };
  const setDays = (days: number): void => {
    settings.rollupRetentionMs = days * DAY_MS;
    for (const listener of listeners) listener();
  };
  const clock = new FakeClock();
  const open = () => RollupRetention.open({ dataDir, settings, clock, logger: silentLogger });
  return { dataDir, clock, setDays, open, retention: await open() };
}

test('a shorter retention that is undone within an hour deletes and records nothing', async () => {
  const { dataDir, clock, setDays, retention } = await start();
  await clock.advance(2 * HOUR_MS);
  setDays(40);
  await clock.advance(HOUR_MS - 1);
  expect(retention.keptSinceMs(NOW_MS)).toBe(NOW_MS - 40 * DAY_MS);
  expect(await retention.deletableUntilMs(NOW_MS)).toBe(0);
  setDays(400);
  await clock.advance(HOUR_MS);
  expect(await retention.deletableUntilMs(NOW_MS)).toBe(0);
  expect(retention.keptSinceMs(NOW_MS)).toBe(0);
  expect(readdirSync(dataDir)).toEqual([]);
});

test('a deleted range stays a gap after a raise and a restart, but restored rollups stay', async () => {
  const { clock, setDays, open, retention } = await start();
  setDays(40);
  await clock.advance(HOUR_MS);
  expect(await retention.deletableUntilMs(NOW_MS)).toBe(NOW_MS - 40 * DAY_MS);
  setDays(90);
  const restarted = await open();
  await clock.advance(HOUR_MS);
  expect(restarted.keptSinceMs(NOW_MS)).toBe(NOW_MS - 40 * DAY_MS);
  expect(await restarted.deletableUntilMs(NOW_MS)).toBe(NOW_MS - 90 * DAY_MS);
});

test('nothing is deleted while the range cannot be saved', async () => {
  const { dataDir, clock, setDays, retention } = await start();
  setDays(40);
  await clock.advance(HOUR_MS);
  rmSync(dataDir, { recursive: true });
  expect(await retention.deletableUntilMs(NOW_MS)).toBe(0);
});
