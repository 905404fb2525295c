/** A lower size limit meets blocks that were written under a higher one. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FolderBucket, totalBytes } from '@ringwatch/history-blocks';
import { Fault } from '@ringwatch/kernel';
import { MetricSelection } from '@ringwatch/metrics';
import { expect, onTestFinished, test, vi } from 'vitest';
import {
  createReports,
  HOUR,
  HOURS,
  KEPT_DAY,
  NOW,
  openFixtureStore,
  RETENTION,
  ROWS_PER_HOUR,
} from './block-fixture.suite.ts';

const HOST = 'web-0';
const REPORTS = createReports(HOST, KEPT_DAY);

/** Seals three hours into one block, and reopens the store with room for `part` of that block. */
async function openLimited(part: number) {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-size-limit-'));
  const first = await openFixtureStore(folder, NOW);
  await first.target.write(REPORTS, { retentionMs: () => RETENTION * 1_000, nowMs: NOW * 1_000 });
  await first.sealed.maintain();
  await first.sealed.maintain();
  const { rawBlocks } = first.sealed.history;
  expect(rawBlocks).toHaveLength(1);
  const bytesMax = Math.floor(first.store.historyBytes - (1 - part) * totalBytes(rawBlocks));
  await first.store.close();
  const { store, sealed, target } = await openFixtureStore(folder, NOW, bytesMax);
  onTestFinished(() => store.close().then(() => rmSync(folder, { recursive: true })));
  /** @returns the number of evicted hours. */
  const evict = async () => {
    await sealed.maintain();
    expect(sealed.problem).toBeUndefined();
    expect(store.historyBytes).toBeLessThanOrEqual(bytesMax);
    const hours = (store.parts.retention.keptSince - KEPT_DAY) / HOUR;
    const { reports } = await target.range(HOST, KEPT_DAY, NOW, REPORTS.length);
    expect(reports).toEqual(REPORTS.slice(hours * ROWS_PER_HOUR));
    const rollups = await target.summaries.hours(HOST, KEPT_DAY, NOW, new MetricSelection([]));
    expect(rollups.map((hour) => hour.reports)).toEqual(Array(HOURS).fill(ROWS_PER_HOUR));
    return hours;
  };
  return { evict };
}

test.each([
  [0.9, 1],
  [0.6, 2],
  [0.1, 3],
])('room for %d of a block evicts its first %d hours, and keeps all rollups', async (part, hours) => {
  const { evict } = await openLimited(part);
  expect(await evict()).toBe(hours);
});

test('a disk without room for the rewrite evicts the whole block', async () => {
  const { evict } = await openLimited(0.9);
  const put = vi.spyOn(FolderBucket.prototype, 'put');
  onTestFinished(() => put.mockRestore());
  put.mockRejectedValueOnce(new Fault('resource_exhausted', 'the disk is full'));
  expect(await evict()).toBe(HOURS);
});
