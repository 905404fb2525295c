/** A query that pauses between the parts of a histogram sees no part of the samples that arrive meanwhile. */
import { SeededRandom } from '@ringwatch/kernel/fake';
import { PartitionHead } from '@ringwatch/series-index';
import { afterEach, expect, test, vi } from 'vitest';
import { seedList } from '../../../../../../../tools/services/seeds.mjs';
import { ask, QueryBench } from '../../query-bench.suite.ts';
import { histogramOf, submitSamples, type HistogramSample } from '../../sample-bench.suite.ts';
import { SourceContext } from '../source-context.ts';
import { HeadCursor } from './head-cursor.ts';
import { HeadPlan } from './head-plan.ts';

afterEach(() => void vi.restoreAllMocks());

/** The parts of the last two interleave. All have one host, and fill several batches of a cursor. */
const LABEL_SETS = [
  ...Array.from({ length: 14 }, (_, pod) => ({ pod: `${pod}` })),
  { 区域: '东' },
  { 区域: '西' },
].map((labels) => ({ __name__: 'latency', instance: 'x', ...labels }));
const QUERIES = ['histogram_count(latency)', 'histogram_count(sum_over_time(latency[5m]))'];

// oxlint-disable-next-line typescript/unbound-method
const { checkpoint } = SourceContext.prototype;

async function runTrial(seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const bench = new QueryBench();
  const thread = bench.headThread();
  const endMs = Math.floor(bench.now) * 1_000;
  const countsByTime = new Map<number, number>();
  let buckets = 50;
  /** A write has a new bucket. It is the newest, is late, or repeats an earlier write. */
  const write = async (timeMs = endMs - 1_000 * Math.floor(random.next() * 20)): Promise<void> => {
    const count = countsByTime.getOrInsertComputed(timeMs, () => buckets++);
    const ones = Array.from({ length: count }, () => 1);
    const histogram = { ...histogramOf(count, ...ones), resetHint: 'gauge' } as const;
    const samples = LABEL_SETS.map((labels): HistogramSample => [labels, timeMs, histogram]);
    await submitSamples(bench, samples);
    // The barrier of a query waits until the head has the write.
    await ask(thread, { kind: 'labels', endMs });
  };
  // A sample before the host's first would leave the next query to a scan.
  await write(endMs - 20_000);
  await thread.servers[0]?.head?.loaded();
  const reads = vi.spyOn(HeadCursor.prototype, 'read');
  const plans = vi.spyOn(HeadPlan, 'of');
  let isWriting = false;
  let pauses = 0;
  vi.spyOn(SourceContext.prototype, 'checkpoint').mockImplementation(function (this: SourceContext, work) {
    if (isWriting || reads.mock.calls.length === 0) return checkpoint.call(this, work);
    isWriting = true;
    reads.mockClear();
    pauses++;
    return write().finally(() => (isWriting = false));
  });
  for (const expression of [...QUERIES, ...QUERIES, ...QUERIES]) {
    const newest = countsByTime.get(Math.max(...countsByTime.keys()));
    const total = countsByTime.values().reduce((sum, count) => sum + count);
    reads.mockClear();
    plans.mockClear();
    pauses = 0;
    const { data, warnings } = await ask(thread, { expression, endMs });
    const context = `seed ${seed}: ${expression}`;
    const values = data.result.map(({ value }: { value: string[] }) => Number(value[1]));
    expect(values, `partial write, ${context}`).toEqual(
      LABEL_SETS.map(() => (expression === QUERIES[0] ? newest : total)),
    );
    expect(warnings, `partial write, ${context}`).toEqual([]);
    expect(plans.mock.calls.filter((call) => call[3] === 'samples')).toHaveLength(1);
    expect(pauses).toBeGreaterThan(1);
  }
}

test.each(seedList('ISOLATION_SEEDS', { quick: 3, full: 50 }))(
  'a histogram that is written during a read is not seen in part, seed %i',
  async (seed) => {
    await expect(runTrial(seed)).resolves.toBeUndefined();
  },
);

test('the trial finds the planted bug: a snapshot hides nothing', async () => {
  // oxlint-disable-next-line typescript/unbound-method
  const { openSnapshot } = PartitionHead.prototype;
  vi.spyOn(PartitionHead.prototype, 'openSnapshot').mockImplementation(function (this: PartitionHead) {
    return Object.assign(openSnapshot.call(this), { hide: () => undefined });
  });
  await expect(runTrial(1)).rejects.toThrow('partial write');
});

test.each([
  ['succeeds', 'latency', 'fulfilled'],
  ['fails', 'latency + on (instance) latency', 'rejected'],
])('a query that %s closes its snapshots', async (_, expression, status) => {
  const bench = new QueryBench();
  const thread = bench.headThread();
  const endMs = Math.floor(bench.now) * 1_000;
  await ask(thread, { kind: 'labels', endMs });
  const samplesAt = (timeMs: number): HistogramSample[] =>
    LABEL_SETS.map((labels) => [labels, timeMs, histogramOf(1, 1)]);
  await submitSamples(bench, samplesAt(endMs - 1));
  await ask(thread, { kind: 'labels', endMs });
  await thread.servers[0]?.head?.loaded();
  const open = vi.spyOn(PartitionHead.prototype, 'openSnapshot');
  expect(await Promise.allSettled([ask(thread, { expression, endMs })])).toMatchObject([{ status }]);
  expect(open).toHaveBeenCalledOnce();
  const hide = vi.spyOn(open.mock.results[0]!.value, 'hide');
  await submitSamples(bench, samplesAt(endMs));
  await ask(thread, { kind: 'labels', endMs });
  expect(hide).not.toHaveBeenCalled();
});
