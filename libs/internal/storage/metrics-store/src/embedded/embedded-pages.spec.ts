import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reportOf } from '@ringwatch/metrics/fake';
import { readPage, type SampleSeries } from '@ringwatch/samples';
import type { Key } from 'lmdb';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import {
  allPages,
  describePageStore,
  FOR_A_DAY,
  pointsOf,
  scrapesOf,
  SetClock,
  T,
  WINDOW_MS,
} from '../page-store.suite.ts';
import { EmbeddedPartitions } from './embedded-partitions.ts';
import type { EmbeddedStoreOptions } from './embedded-store-options.ts';
import { EmbeddedStore } from './embedded-store.ts';
import { importPartitions } from './import-partitions.ts';

const parent = await mkdtemp(join(tmpdir(), 'ringwatch-pages-'));
afterAll(() => rm(parent, { recursive: true }));
const newFolder = (): Promise<string> => mkdtemp(join(parent, 'store-'));
const partitionOf = (hostId: string): number => (hostId === 'a' ? 0 : 1);
const EVERYTHING = { start: 0, end: Infinity };

describePageStore(
  'embedded',
  async (clock) => {
    const store = await EmbeddedStore.open({ folder: await newFolder(), clock });
    return Object.assign(store, { maintain: () => store.sweep().then(() => store.merge()) });
  },
  3,
);

async function open(options: Partial<EmbeddedStoreOptions> = {}) {
  const clock = new SetClock();
  const store = await EmbeddedStore.open({ folder: await newFolder(), clock, ...options });
  onTestFinished(() => store.close());
  const table = (name: string) => store.parts.database.root.openDB<Buffer, Key>({ name, encoding: 'binary' });
  const counts = () =>
    ['pages', 'page-schemas', 'page-hosts', 'page-tasks'].map((name) => table(name).getKeysCount());
  return { store, clock, table, counts };
}

describe('pages in the embedded store', { timeout: 60_000 }, () => {
  test.for([1, 2_000])(
    'pages of %i series are read whole from the buffer that lmdb reuses',
    async (count) => {
      const { store } = await open();
      const written = scrapesOf('a', count, 0, 10);
      await store.writeSamples([written], FOR_A_DAY);
      await store.writeSamples([scrapesOf('b', 7, 0, 3)], FOR_A_DAY);
      const pages = await allPages(store, 'a');
      await allPages(store, 'b');
      const valuesByKey = (series: readonly SampleSeries[]) =>
        Object.fromEntries(series.map(({ key, values }) => [key, Array.from(values)]));
      const read = pages.flatMap((page) => readPage(page, undefined, T));
      expect(valuesByKey(read)).toEqual(valuesByKey(written.series));
    },
  );

  test('a stable schema is stored once, and a merge deletes those of partial scrapes', async () => {
    const { store, clock, counts } = await open();
    await store.writeSamples([scrapesOf('a', 30, 0, 1)], FOR_A_DAY);
    await store.writeSamples([scrapesOf('a', 100, 0, 200)], FOR_A_DAY);
    const schemas = () => (counts()[1] as number) / 2;
    expect(schemas()).toBe(2);
    clock.timeMs += 2 * WINDOW_MS;
    await store.merge();
    expect(schemas()).toBe(1);
    expect(await allPages(store, 'a')).toHaveLength(5);
  });

  test('expiry and deletion leave nothing, and each host has its own retention', async () => {
    const { store, clock, counts } = await open();
    const retentionMs = (hostId: string): number => (hostId === 'a' ? WINDOW_MS : 10 * WINDOW_MS);
    for (const from of [0, 50])
      await store.writeSamples(
        ['a', 'ab'].map((id) => scrapesOf(id, 300, from, from + 50)),
        { retentionMs },
      );
    clock.timeMs += 4 * WINDOW_MS;
    await store.sweep();
    expect(await store.pageHostIds(0, 10)).toEqual(['ab']);
    expect(Object.keys(await pointsOf(store, 'ab', clock.timeMs))).toHaveLength(300);
    await Promise.all([
      store.writeSamples([scrapesOf('ab', 9, 100, 150)], { retentionMs }),
      store.forget(['ab']),
    ]);
    expect(counts()).toEqual([0, 0, 0, 0]);
  });

  test('the size limit drops the oldest pages and chunks together, and reads report it', async () => {
    const bytesMax = 200_000;
    const { store, clock } = await open({ bytesMax });
    clock.timeMs += 20 * WINDOW_MS;
    await store.write(
      [reportOf('r', T / 1_000, { x: 1 }), reportOf('r', T / 1_000 + 11_999, { x: 1 })],
      FOR_A_DAY,
    );
    await store.writeSamples([scrapesOf('a', 500, 0, 800)], FOR_A_DAY);
    await store.makeRoom();
    expect(store.historyBytes).toBeLessThanOrEqual(bytesMax);
    const { keptSince = 0, pages } = await store.pages('a', EVERYTHING);
    expect(keptSince * 1_000).toBeGreaterThan(T);
    expect(pages[0]?.firstMs).toBeGreaterThanOrEqual(keptSince * 1_000);
    expect((await store.range('r', 0, Infinity, 10)).reports).toHaveLength(1);
  });

  test('pages use little more disk space than their bytes', { tags: ['full'] }, async () => {
    const { store } = await open();
    const hosts = ['a', 'b', 'c'].map((hostId) => scrapesOf(hostId, 400, 0, 800));
    await store.writeSamples(hosts, FOR_A_DAY);
    const pages = (await Promise.all(hosts.map(({ hostId }) => allPages(store, hostId)))).flat();
    expect(store.historyBytes).toBeLessThan(1.25 * pages.reduce((sum, { bytes }) => sum + bytes.length, 0));
  });

  test.each([0, 1])('the loss of slice %i is reported, and later samples are stored', async (slice) => {
    const { store, clock, table } = await open();
    await store.writeSamples([scrapesOf('a', 9, 0, 5)], FOR_A_DAY);
    await table('pages').put([T / 1_000, 'a', slice], Buffer.from('garbage'));
    await store.writeSamples([scrapesOf('a', 9, 5, 10)], FOR_A_DAY);
    clock.timeMs += 2 * WINDOW_MS;
    await store.merge();
    expect(await store.pages('a', EVERYTHING)).toMatchObject({
      pages: [{ firstMs: T + 75_000 }],
      unreadable: [expect.stringContaining('corrupt')],
    });
  });

  test('dropping a partition deletes only its pages, and compaction keeps the others', async () => {
    const { store } = await open();
    await store.writeSamples([scrapesOf('a', 500, 0, 400), scrapesOf('b', 20, 0, 80)], FOR_A_DAY);
    const before = await pointsOf(store, 'b', T);
    const partitions = new EmbeddedPartitions(store, { partitionOf, spareBytes: async () => Infinity });
    onTestFinished(() => partitions.stop());
    expect(partitions.bytesOf(0)).toBeGreaterThan(10 * partitions.bytesOf(1));
    const { root } = store.parts.database;
    await partitions.drop(0);
    await partitions.maintain();
    expect(store.parts.database.root).not.toBe(root);
    expect(await store.pageHostIds(0, 10)).toEqual(['b']);
    expect(await pointsOf(store, 'b', T)).toEqual(before);
  });

  test('a store that is assembled from snapshots has the pages of its partitions, which expire', async () => {
    const [from, to] = [await newFolder(), await newFolder()];
    const source = await open();
    await source.store.writeSamples([scrapesOf('a', 300, 0, 80), scrapesOf('b', 9, 0, 80)], FOR_A_DAY);
    await source.store.copyTo(from);
    await importPartitions({ from, to, partitions: [0], partitionOf });
    const { store, clock, counts } = await open({ folder: to });
    expect(await store.pageHostIds(0, 10)).toEqual(['a']);
    expect(await pointsOf(store, 'a', T)).toEqual(await pointsOf(source.store, 'a', T));
    clock.timeMs += 2 * FOR_A_DAY.retentionMs();
    await store.sweep();
    expect(counts()).toEqual([0, 0, 0, 0]);
  });
});

test('rollups outlive their samples, are part of a merged snapshot, and last 400 days', async () => {
  let nowMs = T;
  const clock = Object.assign(new SetClock(), { nowMs: () => nowMs });
  const from = await newFolder();
  const to = await newFolder();
  const source = await EmbeddedStore.open({ folder: from, clock });
  await source.writeSamples([scrapesOf('a', 9, 0, 40), scrapesOf('b', 9, 0, 40)], FOR_A_DAY);
  for (const hostId of ['a', 'b'])
    await source.parts.tables.sampleRollups.build(hostId, {
      startMs: 0,
      endMs: T + WINDOW_MS,
      retentionMs: FOR_A_DAY.retentionMs(),
    });
  await source.close();
  await importPartitions({ from, to, partitions: [0], partitionOf });
  const store = await EmbeddedStore.open({ folder: to, clock });
  onTestFinished(() => store.close());
  const { pages, rollupPages, sampleRollups } = store.parts.tables;
  nowMs += 399 * 86_400_000;
  await store.sweep();
  expect([pages.hostIds(), rollupPages.hostIds()]).toEqual([[], ['a']]);
  expect((await sampleRollups.pages('a', EVERYTHING)).pages[0]?.schema.keys).toHaveLength(9);
  nowMs += 2 * 86_400_000;
  await store.sweep();
  expect(rollupPages.hostIds()).toEqual([]);
});
