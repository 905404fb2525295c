import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@ringwatch/kernel';
import { DAY_MS } from '@ringwatch/samples';
import { expect, onTestFinished, test } from 'vitest';
import { RollupRetention } from './rollup-retention.ts';

const NOW_MS = 20_000 * DAY_MS;

async function start() {
  const dataDir = mkdtempSync(join(tmpdir(), 'rollup-retention-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
  const settings = { rollupRetentionMs: 400 * DAY_MS };
  const applied: (number | undefined)[] = [undefined, undefined];
  const setDays = (days: number) => (settings.rollupRetentionMs = days * DAY_MS);
  const applyDays = (days: number) => applied.fill(setDays(days));
  const open = async () => {
    const retention = await RollupRetention.open({ dataDir, settings, logger: silentLogger });
    retention.listApplied = () => applied;
    return retention;
  };
  return { dataDir, applied, setDays, applyDays, open, retention: await open() };
}

test('a shorter retention deletes and records nothing until all partitions have applied it', async () => {
  const { dataDir, applied, setDays, retention } = await start();
  applied[0] = setDays(40);
  expect(retention.keptSinceMs(NOW_MS)).toBe(0);
  expect(await retention.deletableUntilMs(NOW_MS)).toBe(0);
  expect(readdirSync(dataDir)).toEqual([]);
  applied[1] = 90 * DAY_MS;
  expect(await retention.deletableUntilMs(NOW_MS)).toBe(NOW_MS - 90 * DAY_MS);
});

test('a deleted range stays a gap after a raise and a restart, but restored rollups stay', async () => {
  const { setDays, applyDays, open, retention } = await start();
  applyDays(40);
  expect(await retention.deletableUntilMs(NOW_MS)).toBe(NOW_MS - 40 * DAY_MS);
  setDays(90);
  const restarted = await open();
  expect(restarted.keptSinceMs(NOW_MS)).toBe(NOW_MS - 40 * DAY_MS);
  expect(await restarted.deletableUntilMs(NOW_MS)).toBe(NOW_MS - 90 * DAY_MS);
});

test('nothing is deleted while the range cannot be saved', async () => {
  const { dataDir, applyDays, retention } = await start();
  applyDays(40);
  rmSync(dataDir, { recursive: true });
  expect(await retention.deletableUntilMs(NOW_MS)).toBe(0);
});
