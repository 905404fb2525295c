import { Fault } from '@ringwatch/kernel';
import type { History } from '@ringwatch/replica';
import { expect, test, vi } from 'vitest';
import { QueryBench, reportOf } from '../../query-bench.suite.ts';
import { ENTRY_AGE_MS_MAX } from '../../runtime/cache-usage.ts';
import { ChunkCache } from './chunk-cache.ts';

/** One host with one stored report in each of two windows. */
async function setUp(bytesMax = 100_000) {
  const bench = new QueryBench('shared');
  const old = Math.floor(bench.now / 600) * 600 - 3_600;
  await bench.submit(reportOf('a', old, { load: 1 }), reportOf('a', old + 1_200, { load: 2 }));
  await bench.advance(90);
  const clock = { nowMs: 0, monotonicMs: () => clock.nowMs };
  const reader = bench.readerWith(new ChunkCache(bytesMax, clock));
  const request = { start: old, end: bench.now, matchers: [], content: 'samples' } as const;
  const scan = async (): Promise<unknown> => {
    let counts: unknown;
    for await (const batch of bench.context(reader).read('scan', request)) counts = batch.chunkCache;
    return counts;
  };
  const store = bench.stores[bench.benches.indexOf(bench.benchOf('a'))] as QueryBench['stores'][number];
  return { bench, old, clock, store, scan };
}

test('a window is fetched once, until its entry reaches the maximum age', async () => {
  const { clock, scan } = await setUp();
  expect(await scan()).toEqual({ hits: 0, misses: 2 });
  expect(await scan()).toEqual({ hits: 2, misses: 0 });
  clock.nowMs += ENTRY_AGE_MS_MAX;
  expect(await scan()).toEqual({ hits: 0, misses: 2 });
});

test('a window is not cached while the store lacks one of its reports', async () => {
  const { bench, old, store, scan } = await setUp();
  await scan();
  const write = vi.spyOn(store, 'write').mockRejectedValue(new Fault('unavailable', 'the store is full'));
  await bench.submit(reportOf('a', old + 1, { load: 3 }));
  expect(await scan()).toEqual({ hits: 1, misses: 0 });
  write.mockRestore();
  await bench.advance(5);
  expect(await scan()).toEqual({ hits: 1, misses: 1 });
});

test('the bytes of a server that briefly replaced the store are never used', async () => {
  const { store, scan } = await setUp();
  const { server } = store;
  store.server = 'standby';
  await scan();
  store.server = server;
  expect(await scan()).toEqual({ hits: 0, misses: 2 });
});

test('a host is cached beside a raw tier, but not while it has two packed histories', async () => {
  const { bench, scan } = await setUp();
  const { targets } = bench.benchOf('a').replica;
  const [packed] = targets.historiesOf('a') as [History];
  const raw = { ...packed.target, packed: undefined };
  const histories = vi.spyOn(targets, 'historiesOf').mockReturnValue([{ ...packed, target: raw }, packed]);
  expect(await scan()).toEqual({ hits: 0, misses: 2 });
  histories.mockReturnValue([packed, packed]);
  expect(await scan()).toEqual({ hits: 0, misses: 0 });
});

test('a range that exceeds the cache still gets hits', async () => {
  const { scan } = await setUp(800);
  await scan();
  expect(await scan()).toEqual({ hits: 1, misses: 1 });
  expect(await scan()).toEqual({ hits: 1, misses: 1 });
});

test('a corrupt chunk is not cached', async () => {
  const { bench, scan } = await setUp();
  bench.tamper = (chunk) => Buffer.from(chunk).fill(0, chunk.length - 4);
  await scan();
  expect(await scan()).toEqual({ hits: 0, misses: 2 });
});
