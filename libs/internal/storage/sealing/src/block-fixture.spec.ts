/** A failure here means that stored history blocks read back differently: fix the code, not the fixture. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MetricSelection, summaryOf, toPlain } from '@ringwatch/metrics';
import { HostRollups, type PackedTarget } from '@ringwatch/replica';
import { mergeSeries, readPage, RollupPage, type StoredPage } from '@ringwatch/samples';
import { expect, onTestFinished, test } from 'vitest';
import {
  createReports,
  createSeries,
  DELETED_HOST,
  EXPIRED_DAY,
  HOSTS,
  HOUR,
  HOURS,
  KEPT_DAY,
  NOW,
  openFixtureStore,
  ROWS_PER_HOUR,
} from './block-fixture.suite.ts';

const ALL_HOURS = [EXPIRED_DAY, KEPT_DAY].flatMap((day) =>
  Array.from({ length: HOURS }, (_, hour) => ({
    day,
    start: day + hour * HOUR,
    rows: [hour * ROWS_PER_HOUR, (hour + 1) * ROWS_PER_HOUR] as const,
  })),
);

async function open(prepare: (folder: string) => void) {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-block-fixture-'));
  execFileSync('tar', ['-xzf', join(import.meta.dirname, '../testdata/blocks-v1.tar.gz'), '-C', folder]);
  prepare(folder);
  const opened = await openFixtureStore(folder, NOW);
  onTestFinished(() => opened.store.close().then(() => rmSync(folder, { recursive: true })));
  return opened;
}

async function readPages(source: Pick<PackedTarget['sampleRollups'], 'pages'>, hostId: string) {
  const pages: StoredPage[] = [];
  for (let start: number | undefined = 0; start !== undefined;) {
    const part = await source.pages(hostId, { start, end: NOW });
    expect(part.unreadable).toEqual([]);
    pages.push(...part.pages);
    start = part.nextStart;
  }
  return pages;
}

async function expectRawHistory(target: PackedTarget, hostId: string) {
  const { reports, unreadable } = await target.range(hostId, 0, NOW, Infinity);
  expect(unreadable).toEqual([]);
  expect(reports.map(toPlain)).toEqual(createReports(hostId, KEPT_DAY).map(toPlain));
  const parts = (await readPages(target.samples, hostId)).flatMap((page) =>
    readPage(page, undefined, NOW * 1_000),
  );
  for (const series of createSeries(hostId, KEPT_DAY))
    expect(mergeSeries(parts.filter(({ key }) => key === series.key))).toEqual(series);
}

async function expectHours(target: PackedTarget, hostId: string) {
  const summaries = await target.summaries.hours(hostId, EXPIRED_DAY, NOW, new MetricSelection([]));
  expect(summaries).toEqual(
    ALL_HOURS.map(({ day, start, rows }) => ({
      start,
      ...summaryOf(createReports(hostId, day).slice(...rows)),
    })),
  );
  const pages = await readPages(target.sampleRollups, hostId);
  expect(pages.flatMap(({ bytes }) => new RollupPage(bytes).rollupsOf(0))).toMatchObject(
    ALL_HOURS.map(({ day, rows }) => {
      const [counter] = createSeries(hostId, day);
      const values = counter.values.slice(...rows);
      return {
        firstMs: counter.timestamps[rows[0]],
        count: ROWS_PER_HOUR,
        first: values[0],
        last: values.at(-1),
        min: Math.min(...values),
        max: Math.max(...values),
        sum: values.reduce((sum, value) => sum + value, 0),
        falls: values.filter((value, i) => value < (values[i - 1] ?? 0)).length,
      };
    }),
  );
}

test.each([
  ['with its catalogue', () => undefined],
  ['after a rebuild of its catalogue', (folder: string) => rmSync(join(folder, 'blocks/0/catalogue'))],
])('a store with blocks of version 1 reads back whole, %s', async (_, prepare) => {
  const { store, target } = await open(prepare);
  expect(store.parts.tables.oldestWindow).toBe(Infinity);
  for (const hostId of HOSTS) {
    await expectRawHistory(target, hostId);
    await expectHours(target, hostId);
  }
  expect((await target.range(DELETED_HOST, 0, NOW, Infinity)).reports).toEqual([]);
  expect(await readPages(target.samples, DELETED_HOST)).toEqual([]);
  expect(await readPages(target.sampleRollups, DELETED_HOST)).toEqual([]);
});

test('a backup gets the rollups of every sealed day', async () => {
  const { target } = await open(() => undefined);
  const rollups = new HostRollups({
    historiesOf: () => [{ target, mark: () => undefined }],
    forgotten: new Map(),
    nowMs: () => NOW * 1_000,
  });
  const pages = [await rollups.read('web-0', 0), await rollups.readImported('web-0', 0)];
  expect(pages.map(({ records }) => records.map(({ day }) => day))).toEqual([
    [EXPIRED_DAY, KEPT_DAY],
    [EXPIRED_DAY, KEPT_DAY],
  ]);
});
