/** Rows that expire while the broker is down must get their rollups, also if only the log has them. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { blockViewOf } from '@ringwatch/history-blocks';
import { MetricSelection } from '@ringwatch/metrics';
import { RollupPage } from '@ringwatch/samples';
import { expect, onTestFinished, test, vi } from 'vitest';
import {
  createReports,
  createSeries,
  DAY,
  HOUR,
  KEPT_DAY,
  openFixtureStore,
  RETENTION,
  ROWS_PER_HOUR,
} from './block-fixture.suite.ts';

const NOW = KEPT_DAY + 20 * DAY;
const HOST = 'web-0';

async function open() {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-expired-rows-'));
  const { store, sealed, guards, target } = await openFixtureStore(folder, NOW);
  onTestFinished(() => store.close().then(() => rmSync(folder, { recursive: true })));
  const flush = async (from: number, to: number, accepted = KEPT_DAY + HOUR, logTime = NOW) => {
    const options = {
      retentionMs: () => RETENTION * 1_000,
      nowMs: logTime * 1_000,
      acceptedMs: accepted * 1_000,
    };
    const [{ key, timestamps, values }] = createSeries(HOST, KEPT_DAY);
    const series = [{ key, timestamps: timestamps.slice(from, to), values: values.slice(from, to) }];
    await target.write(createReports(HOST, KEPT_DAY).slice(from, to), options);
    await target.samples.write([{ hostId: HOST, series }], options);
  };
  const countRolledUp = async () => {
    const hours = await target.summaries.hours(HOST, KEPT_DAY, NOW, new MetricSelection([]));
    const { pages } = await target.sampleRollups.pages(HOST, { start: KEPT_DAY, end: NOW });
    const rollups = pages.flatMap(({ bytes }) => new RollupPage(bytes).rollupsOf(0));
    return { reports: hours.map(({ reports }) => reports), samples: rollups.map(({ count }) => count) };
  };
  return { store, sealed, guards, target, flush, countRolledUp };
}

const WHOLE_HOUR = { reports: [ROWS_PER_HOUR], samples: [ROWS_PER_HOUR] };

test('rows that have expired in the log survive sweeps and merges until they are rolled up', async () => {
  const { store, sealed, flush, countRolledUp } = await open();
  await flush(0, 10);
  await flush(10, ROWS_PER_HOUR);
  await store.sweep();
  await store.merge();
  await sealed.maintain();
  expect(await countRolledUp()).toEqual(WHOLE_HOUR);
  expect(sealed.history.rawBlocks).toEqual([]);
});

test('rows that had expired before the log accepted them are not stored', async () => {
  const { sealed, flush, countRolledUp } = await open();
  await flush(0, ROWS_PER_HOUR, NOW);
  await sealed.maintain();
  expect(await countRolledUp()).toEqual({ reports: [], samples: [] });
});

test('an expired block waits for the part of its hour that is still in the log', async () => {
  const { sealed, guards, flush, countRolledUp } = await open();
  await flush(0, ROWS_PER_HOUR / 2);
  guards.unflushedFrom = () => KEPT_DAY + HOUR / 2;
  await sealed.maintain();
  await flush(ROWS_PER_HOUR / 2, ROWS_PER_HOUR);
  guards.unflushedFrom = () => Infinity;
  await sealed.maintain();
  expect(await countRolledUp()).toEqual(WHOLE_HOUR);
  expect(sealed.history.rawBlocks).toEqual([]);
});

test('an expired block waits for the rows that are flushed during its pass', async () => {
  const { sealed, target, flush, countRolledUp } = await open();
  await flush(0, ROWS_PER_HOUR / 2);
  const { history } = sealed;
  const commit = history.commit.bind(history);
  vi.spyOn(history, 'commit').mockImplementationOnce(async (...change) => {
    await commit(...change);
    await flush(ROWS_PER_HOUR / 2, ROWS_PER_HOUR);
  });
  await sealed.maintain();
  expect(blockViewOf(target)?.unrolledFrom).toBeLessThan(KEPT_DAY + HOUR);
  await sealed.maintain();
  expect(blockViewOf(target)?.unrolledFrom).toBe(Infinity);
  expect(await countRolledUp()).toEqual(WHOLE_HOUR);
  expect(history.rawBlocks).toEqual([]);
});

test.each([0, ROWS_PER_HOUR / 2])(
  "rows that are flushed before the log's time has advanced join the %d earlier rows of their hour",
  async (earlier) => {
    const { sealed, guards, flush, countRolledUp } = await open();
    if (earlier > 0) await flush(0, earlier);
    guards.unflushedFrom = () => KEPT_DAY + HOUR / 2;
    await sealed.maintain();
    await flush(earlier, ROWS_PER_HOUR, KEPT_DAY + HOUR, KEPT_DAY + HOUR);
    guards.unflushedFrom = () => Infinity;
    await sealed.maintain();
    expect(await countRolledUp()).toEqual(WHOLE_HOUR);
  },
);
