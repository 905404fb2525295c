/** The life of a minute block. condensed-history.spec.ts of `@ringwatch/query` compares the results. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ALL_TIME, BlockScan, minuteBlockOf, toRollups } from '@ringwatch/history-blocks';
import { expect, onTestFinished, test, vi } from 'vitest';
import {
  DAY,
  KEPT_DAY,
  NOW,
  openFixtureStore,
  RETENTION,
  sealFrequentReports,
  type FixtureStore,
} from './block-fixture.suite.ts';
import { MinuteBuilder } from './jobs/minute-builder.ts';

function createStore() {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-minutes-'));
  let opened: FixtureStore | undefined;
  onTestFinished(async () => {
    await opened?.store.close();
    rmSync(folder, { recursive: true });
  });
  const open = async (now = NOW, bytesMax = Infinity) => {
    await opened?.store.close();
    opened = await openFixtureStore(folder, now, bytesMax);
    return opened;
  };
  const listFiles = (resolution: string) =>
    readdirSync(join(folder, 'blocks/0')).filter((name) => name.startsWith(resolution));
  return { folder, open, listFiles };
}

/** @returns the seconds of the first and the last sample, the count and the statistics of each rollup. */
async function readMinutes({ sealed: { history } }: FixtureStore) {
  const scan = new BlockScan(
    history.reader,
    history.rawBlocks.flatMap((block) => minuteBlockOf(block) ?? []),
    ALL_TIME,
  );
  const all = await scan.readAll(await scan.find({ hostIds: { reported: ['fast', 'slow'] } }));
  return all.map((series) => [
    `${series.id.hostId} ${series.id.key}`,
    toRollups({ ...series, times: series.times.map((time) => (time - KEPT_DAY) * 1_000) })
      .slice(0, 4)
      .map(({ firstMs, lastMs, count, first, last, min, max, sum }) =>
        [firstMs / 1_000, lastMs / 1_000, count, first, last, min, max, sum].join(' '),
      ),
  ]);
}

/** A minute ends with its full second, and the counter restarts at second 90. */
const EXPECTED = [
  [
    'fast load',
    ['0 0 1 0 0 0 0 0', '1 60 60 0.1 0 0 0.9 27', '61 120 60 0.1 0 0 0.9 27', '121 180 60 0.1 0 0 0.9 27'],
  ],
  [
    'fast sent_total',
    ['0 0 1 0 0 0 0 0', '1 60 60 1 60 1 60 1830', '61 89 29 61 89 61 89 2175', '90 120 31 0 30 0 30 465'],
  ],
];

test('a stored minute block reads back: fix the code, not the fixture', async () => {
  const { folder, open } = createStore();
  execFileSync('tar', ['-xzf', join(import.meta.dirname, '../testdata/minutes-v1.tar.gz'), '-C', folder]);
  expect(await readMinutes(await open())).toEqual(EXPECTED);
});

test('existing blocks get minute blocks, for frequent reports only', async () => {
  const { open, listFiles } = createStore();
  const opened = await open();
  const build = vi.spyOn(MinuteBuilder.prototype, 'build').mockResolvedValue();
  await sealFrequentReports(opened);
  expect(listFiles('minute')).toEqual([]);
  build.mockRestore();
  await opened.sealed.maintain();
  expect(await readMinutes(opened)).toEqual(EXPECTED);
});

test('a minute block expires with its raw block', async () => {
  const { open, listFiles } = createStore();
  await sealFrequentReports(await open());
  expect(listFiles('minute')).toHaveLength(1);
  await (await open(KEPT_DAY + DAY + RETENTION + DAY)).sealed.maintain();
  expect([...listFiles('raw'), ...listFiles('minute')]).toEqual([]);
});

test('a full store drops only its minute blocks, and builds them again when it has room', async () => {
  const { open, listFiles } = createStore();
  const first = await open();
  await sealFrequentReports(first);
  const raw = listFiles('raw');
  const full = await open(NOW, first.store.historyBytes + 1);
  for (let pass = 0; pass < 2; pass++) await full.sealed.maintain();
  expect([listFiles('raw'), listFiles('minute')]).toEqual([raw, []]);
  const larger = await open();
  await larger.sealed.maintain();
  expect(await readMinutes(larger)).toEqual(EXPECTED);
});

test('a corrupt minute block is built again, and is no loss', async () => {
  const { folder, open, listFiles } = createStore();
  const opened = await open();
  await sealFrequentReports(opened);
  writeFileSync(join(folder, 'blocks/0', listFiles('minute')[0] as string), 'damaged');
  opened.sealed.suspect(`0/${listFiles('raw')[0]}`);
  await opened.sealed.maintain();
  expect(opened.sealed.history.rawBlocks.map(({ corruption }) => corruption)).toEqual([undefined]);
  expect(await readMinutes(opened)).toEqual(EXPECTED);
});

test('a start deletes a minute block that the catalogue does not list', async () => {
  const { folder, open, listFiles } = createStore();
  await sealFrequentReports(await open());
  const listed = listFiles('minute');
  writeFileSync(join(folder, 'blocks/0/minute_0_1_1_abc.block'), 'left by a crash');
  await (await open()).sealed.maintain();
  expect(listFiles('minute')).toEqual(listed);
});
