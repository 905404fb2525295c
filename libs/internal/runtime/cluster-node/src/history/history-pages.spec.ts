import { systemClock } from '@ringwatch/kernel/system';
import { loadReport } from '@ringwatch/replica/fake';
import { readPage, type HostSeries } from '@ringwatch/samples';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import {
  DAY,
  HistoryBench,
  PARTITION,
  RETENTION_MS,
  until,
  type BenchBroker,
} from './history-bench.suite.ts';

vi.setConfig({ testTimeout: 120_000 });

let bench: HistoryBench;
beforeEach(() => void (bench = new HistoryBench()));
afterEach(() => bench.close());

/** Scrapes `from` to `until` of 300 series, one a minute. */
function scrapes(from: number, until: number, offset = 0): HostSeries[] {
  const timestamps = Float64Array.from({ length: until - from }, (_, i) => (DAY + (from + i) * 60) * 1_000);
  const series = Array.from({ length: 300 }, (_, n) => {
    const values = timestamps.map((timeMs) =>
      n === 0 ? Number.NaN : ((timeMs / 60_000) % (n + 1)) + offset,
    );
    return { key: `m${n}`, timestamps, values };
  });
  return [{ hostId: 'a', series }];
}

const write = ({ store }: BenchBroker, hosts: HostSeries[]) =>
  store.writeSamples(hosts, { retentionMs: RETENTION_MS });

async function samplesOf({ store }: BenchBroker): Promise<string[]> {
  const samples: string[] = [];
  for (let start: number | undefined = 0; start !== undefined;) {
    const { pages, unreadable, nextStart } = await store.pages('a', { start, end: Infinity });
    expect(unreadable).toEqual([]);
    for (const { key, timestamps, values } of pages.flatMap((page) =>
      readPage(page, undefined, systemClock.nowMs()),
    ))
      samples.push(...Array.from(timestamps, (timeMs, i) => `${key} ${timeMs} ${values[i]}`));
    start = nextStart;
  }
  return samples.sort();
}

/** Returns a running source with 60 scrapes and a report, and an empty target that has not started. */
async function addBrokers(options?: Parameters<HistoryBench['add']>[1]) {
  bench.log.push({ reports: [loadReport('a', DAY)] });
  const source = await bench.add('source');
  await source.flush();
  await write(source, scrapes(0, 60));
  source.start();
  const target = await bench.add('target', options);
  target.restoreSnapshot();
  bench.copies.set('target', 'copying');
  return { source, target };
}

test.each([600, 240, 1_800])(
  'a move copies pages into a store with windows of %i s',
  async (windowSeconds) => {
    const { source, target } = await addBrokers({ windowSeconds });
    // The target's log has the last scrapes. A conflicting value loses against the source's earlier one.
    await write(target, scrapes(55, 60, 1));
    target.start();
    await until(() => target.isComplete);
    expect(await samplesOf(source)).toHaveLength(18_000);
    expect(await samplesOf(target)).toEqual(await samplesOf(source));
    expect(await target.reportsOf('a')).toHaveLength(1);
  },
);

test('a move copies the rollups of expired samples, and a drop deletes them', async () => {
  const { source, target } = await addBrokers();
  const { sampleRollups, samples } = source.store.parts.tables;
  const everything = { start: 0, end: Infinity };
  await sampleRollups.build('a', { startMs: 0, endMs: (DAY + 3_600) * 1_000, retentionMs: RETENTION_MS });
  await samples.forget('a');
  const { pages } = await sampleRollups.pages('a', everything);
  expect(pages.flatMap(({ schema }) => schema.keys)).toHaveLength(300);
  target.start();
  await until(() => target.isComplete);
  expect(await target.store.parts.tables.sampleRollups.covers('a', DAY * 1_000, pages)).toBe(true);
  await source.partitions.drop(PARTITION);
  expect((await sampleRollups.pages('a', everything)).pages).toEqual([]);
});

test('a replica that has cut the same samples differently keeps its pages', async () => {
  const { target } = await addBrokers();
  const longer = { retentionMs: RETENTION_MS + 60_000 };
  for (let from = 0; from < 60; from += 4) await target.store.writeSamples(scrapes(from, from + 4), longer);
  const imported = vi.spyOn(target.partitions, 'write');
  target.start();
  await until(() => target.isComplete);
  expect(imported.mock.calls.flatMap(([{ pieces }]) => pieces.filter(({ isPages }) => isPages))).toEqual([]);
  expect(await samplesOf(target)).toHaveLength(18_000);
});

test('a move stops instead of filling the store with pages', async () => {
  const { target } = await addBrokers({ bytesMax: 16_000 });
  target.start();
  await until(() => target.mover.progress[0]?.phase === 'stopped');
  expect(target.mover.progress[0]?.problem).toContain('--store-bytes-max');
  expect(target.partitions.keptSince).toBe(Number.NEGATIVE_INFINITY);
});
