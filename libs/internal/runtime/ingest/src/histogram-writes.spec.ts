import { silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { DropRules } from './drop-rules.ts';
import {
  HistogramBench,
  histogramOf,
  requestOf,
  type BenchOptions,
  type Sent,
} from './histogram-bench.suite.ts';
import { RecentDrops } from './recent-drops.ts';
import { unrestrictedReporter } from './reporter-limits.ts';

function open(options?: BenchOptions): HistogramBench {
  const bench = new HistogramBench(options);
  onTestFinished(() => bench.close());
  return bench;
}

const floats = (count: number): Sent[] => Array.from({ length: count }, (_, i) => ['web', `f${i}`, 1]);
/** Ten series each, by default. */
const histograms = (count: number, buckets = 7): Sent[] =>
  Array.from({ length: count }, (_, i) => ['web', `h${i}`, histogramOf(buckets)]);

test.each(['seriesPerHostMax', 'seriesPerPartitionMax'])(
  'floats get all of %s after histograms have filled it, and histograms return to the rest',
  async (limit) => {
    const bench = open({ [limit]: 100 });
    const { histograms: first } = await bench.send(histograms(12));
    expect(first).toMatchObject({ written: 10, refused: 2 });
    expect(first?.firstFault?.detail).toMatch(new RegExp(`series h10 .*limit of 100 .*limits.${limit}`));
    expect(await bench.send(floats(60))).toMatchObject({ written: 60, refused: 0 });
    expect((await bench.send(histograms(12))).histograms).toMatchObject({ written: 0, refused: 12 });
    await bench.wait(200_000);
    const later = await bench.send([...histograms(12), ...floats(60)]);
    expect(later).toMatchObject({ written: 60, histograms: { written: 4 } });
    expect(await bench.send(floats(101))).toMatchObject({ written: 100, refused: 1 });
  },
);

test('only an active histogram may use the reserve, and its staleness marker is always stored', async () => {
  const bench = open({ seriesPerHostMax: 100 });
  await bench.send(histograms(10));
  expect((await bench.send(histograms(11, 9))).histograms).toMatchObject({ written: 10, refused: 1 });
  expect((await bench.send(histograms(10, 10))).histograms).toMatchObject({ written: 5, refused: 5 });
  await bench.send(floats(100));
  const { histograms: marker } = await bench.send([['web', 'h0', 'stale histogram']]);
  expect(marker).toMatchObject({ written: 1, refused: 0 });
  expect(bench.torn).toEqual([]);
});

test('histograms fill at most half of the memory budget, and count for no sender', async () => {
  const bench = open({ budgetBytes: 200_000 });
  const { histograms: outcome } = await bench.send(histograms(30));
  expect(outcome?.firstFault).toMatchObject({ reason: 'series_budget' });
  const { histogramBytes, senders } = bench.budget.usage;
  expect(histogramBytes).toBeGreaterThan(90_000);
  expect(histogramBytes).toBeLessThanOrEqual(100_000);
  expect(senders[0]?.[1]).toBeLessThan(20_000);
  const withoutHistograms = open({ budgetBytes: 200_000 });
  await withoutHistograms.send(floats(1));
  const { written } = await withoutHistograms.send(floats(500));
  expect(await bench.send(floats(500))).toMatchObject({ written });
});

test('histograms beyond a rate limit are refused, and do not delay floats', async () => {
  const bench = open();
  const reporter = { ...unrestrictedReporter('a'), limits: { samplesPerSecond: 8 } };
  expect((await bench.send(histograms(100, 1), reporter)).histograms).toMatchObject({ written: 100 });
  const result = await bench.send([...histograms(3), ...floats(5)], reporter);
  expect(result).toMatchObject({ written: 5, firstFault: undefined, histograms: { written: 0, refused: 3 } });
  expect(result.histograms?.firstFault?.detail).toContain('rate limit of 8 samples');
  expect(bench.ingest.heldBack).toBe(0);
  await bench.wait(10_000);
  expect((await bench.send(histograms(3), reporter)).histograms).toMatchObject({ written: 3 });
});

test('a refused histogram is a drop of its own kind', async () => {
  const drops = new RecentDrops(new FakeClock(), silentLogger);
  const bench = open({ drops });
  const result = await bench.store(requestOf(histograms(2), 1_000));
  expect(result.histograms).toMatchObject({ refused: 2, firstFault: { reason: 'timestamp_too_old' } });
  expect(result).toMatchObject({ refused: 0, firstFault: undefined });
  expect(drops.list()).toMatchObject([{ reason: 'native_histogram', sender: 'a' }]);
});

test('a drop rule removes a histogram whole, as one sample, and cannot select a part', async () => {
  const selectors = ['h0', '{"~part"="sum"}'];
  const dropped: number[] = [];
  const dropRules = new DropRules({
    selectors: () => selectors,
    targetLabels: () => ({}),
    onDropped: (_, count) => dropped.push(count),
    logger: silentLogger,
  });
  const bench = open({ dropRules });
  expect((await bench.send(histograms(2))).histograms).toMatchObject({ written: 2, refused: 0 });
  expect(dropped).toEqual([1]);
  expect(bench.replica.state.series.size).toBe(10);
  expect(bench.torn).toEqual([]);
});

test('a repeated sample is no conflict, and a different sample is one conflict', async () => {
  const bench = open();
  const timeMs = bench.clock.nowMs();
  for (const each of [1, 1, 2]) await bench.store(requestOf([['web', 'h', histogramOf(7, 0, each)]], timeMs));
  expect(bench.conflicts).toEqual(['h']);
});

test('a histogram shows that its host is alive, and its staleness marker does not', async () => {
  const bench = open();
  const timeMs = bench.clock.nowMs();
  await bench.send(histograms(1));
  await bench.send([['web', 'h0', 'stale histogram']]);
  expect(bench.replica.state.hosts.get('web')?.samples?.aliveMs).toBe(timeMs);
});
