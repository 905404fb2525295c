import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Semaphore, silentLogger } from '@ringwatch/kernel';
import { MetricSelection, toPlain } from '@ringwatch/metrics';
import { reportOf } from '@ringwatch/metrics/fake';
import type { Tombstone } from '@ringwatch/partition';
import type { PackedTarget } from '@ringwatch/replica';
import { RollupPage } from '@ringwatch/samples';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { testServer } from '../../../../../../tools/services/index.mjs';
import { EmbeddedStore } from '../index.ts';
import { allPages, pointsOf, seriesOf } from '../page-store.suite.ts';
import { ConfiguredStore } from '../policy/configured-store.ts';
import { targetOf, withSummaries } from '../policy/store-target.ts';

const DAY_MS = 86_400_000;
/** The start of a past hour, in Unix seconds. Rollups are built per day, so no midnight follows soon. */
const HOUR = Math.floor(Date.now() / 14_400_000) * 14_400 - 4 * 3_600;
const ALL = new MetricSelection([]);
const server = testServer('redis');
const REDIS = server.available ? (['packed', 'raw json', 'raw columns'] as const) : [];

vi.setConfig({ testTimeout: 60_000 });

async function open(kind: 'embedded' | (typeof REDIS)[number]) {
  const folder = await mkdtemp(join(tmpdir(), 'ringwatch-deletion-'));
  const url = server.available ? server.url : '';
  const document = {
    mode: 'standalone',
    addresses: [URL.parse(url)?.host ?? ''],
    prefix: randomUUID(),
  } as const;
  const store =
    kind === 'embedded'
      ? await EmbeddedStore.open({ folder })
      : new ConfiguredStore({
          cluster: 'main',
          url,
          isPacked: kind === 'packed',
          windowSeconds: 600,
          codec: kind === 'raw json' ? 'json' : 'columns',
          settings: { storageCluster: () => document, codecOf: () => undefined, onChange: () => undefined },
          logger: silentLogger,
        });
  onTestFinished(() => store.close().then(() => rm(folder, { recursive: true })));
  await vi.waitFor(() => store.identity(), { timeout: 30_000 });
  const settings = { rawRetentionMsOf: () => DAY_MS, historyRetentionMsOf: () => DAY_MS };
  const scope = { partition: 0, partitions: 1, clusterId: 'c', logBytesMax: 1e6, settings };
  const windows = targetOf({ store, slots: new Semaphore(1) }, scope);
  const target = (windows.packed ? withSummaries(windows, store, scope) : windows) as PackedTarget;
  const metricsOf = async (hostId = 'a') => {
    const { reports, unreadable } = await target.range(hostId, 0, Infinity, 10_000);
    expect(unreadable).toEqual([]);
    return reports.map((report) => [report.timestamp - HOUR, toPlain(report).metrics]);
  };
  return { store, target, metricsOf };
}

function at(index: number, maskedIndex = index) {
  return { retentionMs: () => DAY_MS, nowMs: Date.now(), logged: { log: 'l', index, maskedIndex } };
}

/** @param range in seconds from {@link HOUR}. */
function tombstone(origin: 'imported' | 'reported', name?: string, range = [0, 10_000]): Tombstone {
  const [startMs, endMs] = range.map((seconds) => (HOUR + seconds) * 1_000) as [number, number];
  const selectors = [[{ name: '__name__', type: '=~', value: name ?? '' } as const]];
  return { hostIds: ['a'], origin, startMs, endMs, ...(name !== undefined && { selectors }) };
}

function reportsAt(hostId: string, ...times: number[]) {
  return times.map((time) => reportOf(hostId, HOUR + time, { x: 1, y: time }));
}

function samplesAt(hostId: string, value: number, ...times: number[]) {
  const points = times.map((time) => [(HOUR + time) * 1_000, value] as const);
  return { hostId, series: ['x', 'y'].map((key) => seriesOf(key, points)) };
}

describe.each(['embedded', ...REDIS] as const)('reports: %s', (kind) => {
  test('a step removes the selected keys within its inclusive range, and is idempotent', async () => {
    const { target, metricsOf } = await open(kind);
    await target.write([...reportsAt('a', 0, 10, 700, 710), ...reportsAt('b', 10)], at(1));
    for (let i = 0; i < 2; i++) await target.deleteSeries([tombstone('reported', 'x', [10, 700])], at(2));
    expect(await metricsOf()).toEqual([
      [0, { x: 1, y: 0 }],
      [10, { y: 10 }],
      [700, { y: 700 }],
      [710, { x: 1, y: 710 }],
    ]);
    expect(await metricsOf('b')).toEqual([[10, { x: 1, y: 10 }]]);
  });

  test('a report that loses all keys remains, and so does the latest report of its host', async () => {
    const { store, target, metricsOf } = await open(kind);
    await target.write(reportsAt('a', 0, 10), at(1));
    await target.deleteSeries([tombstone('reported', 'x|y')], at(2));
    expect(await metricsOf()).toEqual([
      [0, {}],
      [10, {}],
    ]);
    expect((await store.host('a'))?.latest?.schema.keys).toEqual([]);
  });

  test('a report that is deleted whole can be written again', async () => {
    const { target, metricsOf } = await open(kind);
    await target.write(reportsAt('a', 0, 10, 700), at(1));
    await target.deleteSeries([tombstone('reported', undefined, [10, 700])], at(2));
    expect(await metricsOf()).toEqual([[0, { x: 1, y: 0 }]]);
    expect(await target.write([reportOf('a', HOUR + 700, { z: 5 })], at(3))).toEqual(['written']);
    expect(await metricsOf()).toEqual([
      [0, { x: 1, y: 0 }],
      [700, { z: 5 }],
    ]);
  });

  test('a step covers more reports than one request reads', async () => {
    const { target, metricsOf } = await open(kind);
    await target.write(reportsAt('a', ...Array(1_100).keys()), at(1));
    await target.deleteSeries([tombstone('reported', undefined, [1, 10_000])], at(2));
    expect(await metricsOf()).toEqual([[0, { x: 1, y: 0 }]]);
  });
});

describe.each(['embedded', ...REDIS.slice(0, 1)] as const)('packed history: %s', (kind) => {
  test('a step removes samples, and new samples can take their timestamps', async () => {
    const { target } = await open(kind);
    await target.samples.write([samplesAt('a', 1, 0, 10, 700, 1_300), samplesAt('b', 1, 10)], at(1));
    await target.deleteSeries([tombstone('imported', 'x', [10, 700]), tombstone('imported', 'y')], at(2));
    await target.samples.write([samplesAt('a', 2, 700)], at(3));
    const point = (time: number, value: number) => [(HOUR + time) * 1_000, value];
    expect(await pointsOf(target.samples, 'a', Date.now())).toEqual({
      x: [point(0, 1), point(700, 2), point(1_300, 1)],
      y: [point(700, 2)],
    });
    expect(Object.keys(await pointsOf(target.samples, 'b', Date.now()))).toEqual(['x', 'y']);
  });

  test('a step removes the rollups of its hours, and a build restores their remainder', async () => {
    const { target } = await open(kind);
    await target.samples.write([samplesAt('a', 1, 10, 20, 3_610, 3_620)], at(1));
    const range = { startMs: HOUR * 1_000, endMs: (HOUR + 7_200) * 1_000, retentionMs: DAY_MS };
    const build = (index: number) =>
      target.sampleRollups.build('a', { ...range, logged: at(index).logged, isWanted: () => true });
    const sumsOf = async (key: string) =>
      (await allPages(target.sampleRollups, 'a'))
        .filter(({ schema }) => schema.keys.includes(key))
        .flatMap(({ bytes, schema }) => new RollupPage(bytes).rollupsOf(schema.keys.indexOf(key)))
        .map(({ sum }) => sum);
    await build(1);
    await target.deleteSeries([tombstone('imported', 'x', [15, 25])], at(2));
    expect([await sumsOf('x'), await sumsOf('y')]).toEqual([[2], [2, 2]]);
    await build(2);
    expect([await sumsOf('x'), await sumsOf('y')]).toEqual([
      [1, 2],
      [2, 2],
    ]);
  });

  test('a step invalidates summaries, and removes its keys from the hourly rollups', async () => {
    const { target } = await open(kind);
    const { summaries } = target;
    await target.write(reportsAt('a', 10, 3_610), at(1));
    const windows = Array.from({ length: 12 }, (_, i) => HOUR + i * 600);
    for (const window of windows)
      await summaries.make({ window, hostIds: () => ['a'], index: 1, lifetimeMs: DAY_MS });
    for (const hour of [HOUR, HOUR + 3_600])
      await summaries.makeHour({ hour, isKnown: () => true, lifetimeMs: DAY_MS });
    await target.deleteSeries([tombstone('reported', 'x', [0, 20])], at(2));
    expect(await summaries.missing([HOUR, HOUR + 4_200])).toEqual([HOUR]);
    const hours = await summaries.hours('a', HOUR, HOUR + 7_200, ALL);
    expect(hours.map(({ schema }) => schema.keys)).toEqual([['y'], ['x', 'y']]);
  });
});

describe.each(REDIS)('fences: %s', (kind) => {
  test('a deposed leader cannot write, but a leader that knows the step can replay', async () => {
    const { target, metricsOf } = await open(kind);
    await target.deleteSeries([tombstone('reported', 'x')], at(5));
    await expect(target.write(reportsAt('a', 10), at(3, 3))).rejects.toThrow('FENCED');
    await target.write([reportOf('a', HOUR + 10, { y: 10 })], at(3, 6));
    expect(await metricsOf()).toEqual([[10, { y: 10 }]]);
  });

  test('a delayed earlier step spares the data that follows a later step', async () => {
    const { target, metricsOf } = await open(kind);
    await target.deleteSeries([tombstone('reported')], at(5));
    await target.write(reportsAt('a', 10), at(6));
    for (const index of [5, 4]) await target.deleteSeries([tombstone('reported')], at(index));
    expect(await metricsOf()).toHaveLength(1);
  });

  test('a delayed step spares a host that was deleted and has returned', async () => {
    const { target, metricsOf } = await open(kind);
    await target.forget(['a'], at(6).logged, await target.identity());
    await target.write(reportsAt('a', 10), at(7));
    await target.deleteSeries([tombstone('reported')], at(5));
    expect(await metricsOf()).toHaveLength(1);
  });

  test('a repeated deletion of the host does not lift the fence', async () => {
    const { target } = await open(kind);
    await target.forget(['a'], at(2).logged, await target.identity());
    await target.deleteSeries([tombstone('reported')], at(5));
    await target.forget(['a'], at(2).logged, await target.identity());
    await expect(target.write(reportsAt('a', 10), at(3))).rejects.toThrow('FENCED');
  });
});

test.runIf(server.available)('a deposed leader cannot write deleted samples to Redis', async () => {
  const { target } = await open('packed');
  await target.deleteSeries([tombstone('imported', 'x')], at(5));
  await expect(target.samples.write([samplesAt('a', 1, 10)], at(3))).rejects.toThrow('FENCED');
  expect(await pointsOf(target.samples, 'a', Date.now())).toEqual({});
});
