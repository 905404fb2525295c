/** The contract of `writeSamples` and `pages`, which every packed store fulfils. */
import { randomUUID } from 'node:crypto';
import { randomBelow, type Clock } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { Keyspace, type KeyProfile } from '@ringwatch/redis-keyspace';
import { readPage, type HostSeries, type PageRange, type SampleSeries } from '@ringwatch/samples';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import { RedisHistory } from './redis/redis-history.ts';

export interface TestedPageStore extends Pick<RedisHistory, 'pages' | 'close'> {
  writeSamples(
    hosts: readonly HostSeries[],
    options: { retentionMs: (hostId: string) => number },
  ): ReturnType<RedisHistory['writeSamples']>;
  forget(hostIds: readonly string[]): Promise<void> | void;
  /** Runs the merges and sweeps that are due. */
  maintain(): Promise<unknown>;
}

/** A time, and a value or 'stale'. */
export type Point = readonly [timeMs: number, value: number | 'stale'];

export const WINDOW_MS = 600_000;
export const FOR_A_DAY = { retentionMs: (): number => 86_400_000 };
/** The start of a window, in Unix milliseconds. */
export const T = 1_800_000_000_000;
const NONE = { written: 0, duplicates: 0, conflicts: 0, expired: 0 };

/** Real timers, and a wall clock that only the test moves. */
export class SetClock implements Clock {
  timeMs = T;
  readonly nowMs = (): number => this.timeMs;
  readonly monotonicMs = (): number => systemClock.monotonicMs();
  readonly after: Clock['after'] = (delayMs, run) => systemClock.after(delayMs, run);
}

export function seriesOf(key: string, points: readonly Point[]): SampleSeries {
  return {
    key,
    timestamps: Float64Array.from(points, ([timeMs]) => timeMs),
    values: Float64Array.from(points, ([, value]) => (value === 'stale' ? Number.NaN : value)),
    stale: Uint8Array.from(points, ([, value]) => Number(value === 'stale')),
  };
}

/** Scrapes `from` to `until` of a target with `count` series, every 15 s from {@link T}. */
export function scrapesOf(hostId: string, count: number, from: number, until: number): HostSeries {
  const scrapes = Array.from({ length: until - from }, (_, i) => from + i);
  const series = Array.from({ length: count }, (_, n) =>
    seriesOf(
      `m${n}{instance="${hostId}"}`,
      scrapes.map((i) => [T + i * 15_000, (i * i * (n + 7)) % 1_009]),
    ),
  );
  return { hostId, series };
}

export async function allPages(
  store: Pick<TestedPageStore, 'pages'>,
  hostId: string,
  range?: Partial<PageRange>,
) {
  const pages = [];
  for (let start: number | undefined = range?.start ?? 0; start !== undefined;) {
    const part = await store.pages(hostId, { end: Infinity, ...range, start });
    expect(part.unreadable).toEqual([]);
    pages.push(...part.pages);
    start = part.nextStart;
  }
  return pages;
}

/** Returns a host's samples by key. A sample that is stored twice appears twice. */
export async function pointsOf(store: Pick<TestedPageStore, 'pages'>, hostId: string, nowMs: number) {
  const points: Record<string, Point[]> = {};
  for (const page of await allPages(store, hostId))
    for (const { key, timestamps, values, stale } of readPage(page, undefined, nowMs))
      for (const [i, timeMs] of timestamps.entries())
        (points[key] ??= []).push([timeMs, stale?.[i] === 1 ? 'stale' : (values[i] as number)]);
  for (const list of Object.values(points)) list.sort(([a], [b]) => a - b);
  return points;
}

export async function redisPageStore(url: string, profile: KeyProfile, clock: Clock) {
  const keyspace = new Keyspace({ profile, prefix: `pages-${randomUUID()}` });
  const store = RedisHistory.open({ url, keyspace, clock });
  await vi.waitFor(() => store.identity(), { timeout: 30_000 });
  return Object.assign(store, { keyspace, maintain: () => store.writeSamples([], FOR_A_DAY) });
}

type Open = (clock: SetClock) => Promise<TestedPageStore>;
type Start = () => Promise<{ store: TestedPageStore; clock: SetClock }>;

export function describePageStore(name: string, open: Open, seeds = 8): void {
  const start: Start = async () => {
    const clock = new SetClock();
    const store = await open(clock);
    onTestFinished(() => store.close());
    return { store, clock };
  };
  describe(`pages: ${name}`, { timeout: 60_000 }, () => {
    describeWrites(start);
    describeReads(start);
    test('hold the longest keys of the longest host id', async () => {
      const { store } = await start();
      const hostId = 'h'.repeat(1_024);
      const keys = Array.from({ length: 300 }, (_, i) => `m${i}{a="${'v'.repeat(32_758)}"}`);
      await store.writeSamples([{ hostId, series: keys.map((key) => seriesOf(key, [[T, 1]])) }], FOR_A_DAY);
      expect(Object.keys(await pointsOf(store, hostId, T)).sort()).toEqual(keys.sort());
    });
    test.each(Array.from({ length: caseCount(seeds) }, (_, i) => i + 1))(
      'match the model with seed %i',
      async (seed) => {
        const { store, clock } = await start();
        await expect(checkPageModel(store, clock, seed)).resolves.toBeUndefined();
      },
    );
  });
}

function describeWrites(start: Start): void {
  test('keep every kind of value, and the first value of a timestamp', async () => {
    const { store } = await start();
    const values = [0, -0, Number.NaN, 'stale', Infinity, -Infinity, 0.1, 5e-324] as const;
    const points = values.map((value, i): Point => [T + i, value]);
    const write = (some: Point[]) =>
      store.writeSamples([{ hostId: 'a', series: [seriesOf('x', some)] }], FOR_A_DAY);
    expect(await write(points)).toEqual({ ...NONE, written: 8 });
    expect(await write(points)).toEqual({ ...NONE, duplicates: 8 });
    const changed = ([9, 0, 0, 'stale', Number.NaN] as const).map((value, i): Point => [T + i - 1, value]);
    expect(await write(changed)).toEqual({ ...NONE, written: 1, duplicates: 1, conflicts: 3 });
    expect(await pointsOf(store, 'a', T)).toEqual({ x: [[T - 1, 9], ...points] });
  });

  test('concurrent writers of one window lose nothing and store nothing twice', async () => {
    const { store } = await start();
    const writes = [0, 2, 4].map((from) =>
      store.writeSamples([scrapesOf('a', 9, from, from + 4)], FOR_A_DAY),
    );
    expect((await Promise.all(writes)).reduce((sum, { written }) => sum + written, 0)).toBe(9 * 8);
    expect(Object.values(await pointsOf(store, 'a', T)).map(({ length }) => length)).toEqual(
      Array(9).fill(8),
    );
  });

  test('many flushes of a window merge into the pages of one flush', async () => {
    const { store, clock } = await start();
    for (let from = 0; from < 40; from += 5)
      await store.writeSamples([scrapesOf('a', 600, from, from + 5)], FOR_A_DAY);
    clock.timeMs += 2 * WINDOW_MS;
    await store.maintain();
    const bytesOf = async () =>
      (await allPages(store, 'a')).map(({ bytes }) => Buffer.from(bytes).toString('hex'));
    const merged = await bytesOf();
    await store.forget(['a']);
    expect(await bytesOf()).toEqual([]);
    await store.writeSamples([scrapesOf('a', 600, 0, 40)], FOR_A_DAY);
    expect(merged).toEqual(await bytesOf());
  });
}

function describeReads(start: Start): void {
  test('a read returns only the wanted windows and schemas, in bounded parts', async () => {
    const { store } = await start();
    const points = Array.from({ length: 100 }, (_, i): Point => [T + i * WINDOW_MS, i]);
    await store.writeSamples([{ hostId: 'a', series: [seriesOf('x', points)] }], FOR_A_DAY);
    await store.writeSamples([{ hostId: 'a', series: [seriesOf('y', [[T + 5, 1]])] }], FOR_A_DAY);
    const firsts = async (range: Partial<PageRange>) =>
      (await allPages(store, 'a', range)).map((one) => one.firstMs - T);
    expect((await store.pages('a', { start: 0, end: Infinity })).nextStart).toBeDefined();
    expect(await firsts({})).toEqual([0, 5, ...points.slice(1).map(([timeMs]) => timeMs - T)]);
    expect(await firsts({ start: (T + 5) / 1_000, end: (T + WINDOW_MS) / 1_000 })).toEqual([5]);
    expect(await firsts({ wants: (from) => from * 1_000 === T + 70 * WINDOW_MS })).toEqual([70 * WINDOW_MS]);
    const selects: PageRange['selects'] = ({ keys }) => keys.includes('y');
    expect(await allPages(store, 'a', { selects, isSchemasOnly: true })).toMatchObject([
      { schema: { keys: ['y'] }, firstMs: T + 5, lastMs: T + 5, bytes: { length: 0 } },
    ]);
    expect(await allPages(store, 'unknown')).toEqual([]);
  });
}

/** Random writes with changing retentions, deletions and the passing of time, against a map. */
export async function checkPageModel(store: TestedPageStore, clock: SetClock, seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const below = (limit: number): number => randomBelow(random, limit);
  const model = new Map<string, { hostId: string; key: string; point: Point; expiryMs: number }>();
  for (let step = 0; step < 60; step++) {
    const hostId = `h${below(2)}`;
    const retentionMs = (below(4) === 0 ? 2 : 4) * WINDOW_MS;
    const counts = { ...NONE };
    const firstMs = clock.timeMs - 30_000 * below(below(3) === 0 ? 100 : 10);
    const keys = new Set(Array.from({ length: 1 + below(20) }, () => `s${below(14)}`));
    const series = Array.from(keys, (key) => {
      const times = [0, 1, 2, 3, 4, 5].filter((i) => i === 0 || below(5) > 0);
      const points = times.map((i): Point => [
        firstMs + i * 30_000,
        ([1, 2.5, Number.NaN, 'stale'] as const)[below(4)]!,
      ]);
      for (const point of points) {
        const [id, expiryMs] = [`${hostId} ${key} ${point[0]}`, point[0] + retentionMs];
        const known = model.get(id)?.point[1];
        if (expiryMs <= clock.timeMs) counts.expired++;
        else if (known !== undefined) counts[Object.is(known, point[1]) ? 'duplicates' : 'conflicts']++;
        else if (++counts.written) model.set(id, { hostId, key, point, expiryMs });
      }
      return seriesOf(key, points);
    });
    const written = await store.writeSamples([{ hostId, series }], { retentionMs: () => retentionMs });
    expect(written, `step ${step}`).toEqual(counts);
    const deleted = below(25) === 0 ? hostId : undefined;
    if (deleted !== undefined) await store.forget([deleted]);
    clock.timeMs += 30_000 * below(8);
    for (const [id, one] of model)
      if (one.hostId === deleted || one.expiryMs <= clock.timeMs) model.delete(id);
    await store.maintain();
    const expected: Record<string, Point[]> = {};
    for (const one of [...model.values()].sort((a, b) => a.point[0] - b.point[0]))
      if (one.hostId === hostId) (expected[one.key] ??= []).push(one.point);
    expect(await pointsOf(store, hostId, clock.timeMs), `step ${step}`).toEqual(expected);
  }
}
