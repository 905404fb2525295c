/** The result of a query depends neither on the kernels nor on how a source lays out its buckets. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { seedCount } from '../../../../tools/services/seeds.mjs';
import { listFields } from '../../conformance/histogram-notation.ts';
import { CUSTOM_SCHEMA, NO_BUCKETS, type Buckets, type Histogram } from '../histogram/histogram.ts';
import { MemorySource } from '../memory-source.ts';
import { parse } from '../syntax/parse.ts';
import { evaluate } from './evaluate.ts';

type Layout = (counts: readonly number[]) => Buckets;

const INDEXES = [0, 1, 2, 3];
const BOUNDS = [
  [1, 2, 4],
  [2, 3, 4],
];
const STEP_MS = 10_000;

const shared: Layout = (counts) => ({ indexes: INDEXES, counts: Float64Array.from(counts) });
const sparse: Layout = (counts) => ({
  indexes: INDEXES.filter((index) => counts[index] !== 0),
  counts: counts.filter((count) => count !== 0),
});

/** An event changes the state of a series before its next sample. */
const event = fc.oneof(
  { weight: 20, arbitrary: fc.constant('none') },
  fc.constantFrom('reset', 'coarser', 'wider', 'bounds', 'gauge', 'float', 'stale'),
);
const history = fc.record({
  kind: fc.constantFrom('exponential', 'exponential', 'exponential', 'custom', 'float'),
  steps: fc.array(fc.tuple(event, fc.nat(3), fc.nat(5)), { maxLength: 15, size: 'max' }),
});
type History = typeof history extends fc.Arbitrary<infer T> ? T : never;

function toSamples({ kind, steps }: History, layout: Layout): [number, number | Histogram | 'stale'][] {
  const isCustom = kind === 'custom';
  const counts = [0, 0, 0, 0];
  return steps.map(([change, bucket, added], i) => {
    if (change === 'reset') counts.fill(0);
    counts[bucket]! += added;
    const count = counts.reduce((sum, one) => sum + one);
    if (change === 'stale') return [i * STEP_MS, 'stale'];
    if (change === 'float' || kind === 'float') return [i * STEP_MS, count / 10];
    const exponentialSchema = change === 'coarser' ? 0 : 1;
    const histogram: Histogram = {
      schema: isCustom ? CUSTOM_SCHEMA : exponentialSchema,
      count,
      sum: count * 1.1,
      zeroThreshold: !isCustom && change === 'wider' ? 0.25 : 0,
      zeroCount: 0,
      positive: layout(counts),
      negative: NO_BUCKETS,
      customBounds: isCustom ? BOUNDS[Number(change === 'bounds')] : undefined,
      resetHint: change === 'gauge' ? 'gauge' : 'unknown',
    };
    return [i * STEP_MS, histogram];
  });
}

const RANGE_FUNCTIONS = `rate increase delta irate idelta resets changes sum_over_time avg_over_time
  max_over_time count_over_time last_over_time`.split(/\s+/);
const query = fc
  .tuple(
    fc.constantFrom('#', '#', 'histogram_quantile(0.9, #)', 'histogram_stddev(#)', '# </ 1.5', '# - #'),
    fc.constantFrom('', 'sum', 'sum by (g)', 'avg', 'min', 'count'),
    fc.constantFrom('x', 'x offset 7s', ...RANGE_FUNCTIONS.map((name) => `${name}(x[45s])`)),
  )
  .map(([outer, aggregation, inner]) => outer.replaceAll('#', `${aggregation}(${inner})`));

async function run(text: string, histories: readonly History[], layout: Layout, usesKernels: boolean) {
  const source = new MemorySource();
  for (const [i, one] of histories.entries())
    source.add({ __name__: 'x', i: `${i}`, g: `${i % 2}` }, toSamples(one, layout));
  const time = { startMs: 0, endMs: 160_000, stepMs: 16_000 };
  const { value, warnings, infos } = await evaluate(parse(text), { source, time, usesKernels });
  const series = ('series' in value ? value.series : []).map(({ histograms, ...floats }) => ({
    ...floats,
    histograms: histograms?.map((one) => one && [listFields(one), one.resetHint]),
  }));
  return { series, warnings: new Set(warnings), infos: new Set(infos) };
}

function checkEquivalence(layout: Layout, usesKernels: boolean): Promise<void> {
  return fc.assert(
    fc.property(query, fc.array(history, { minLength: 1, maxLength: 4 }), async (text, histories) => {
      const found = await run(text, histories, layout, usesKernels);
      expect(found).toStrictEqual(await run(text, histories, shared, false));
    }),
    { numRuns: seedCount('HISTOGRAM_RUNS', { quick: 400, full: 5_000 }) },
  );
}

test('series with histograms among floats give the same results with the kernels', async () => {
  await expect(checkEquivalence(shared, true)).resolves.toBeUndefined();
});

test('sparse buckets with their own indexes give the same results as shared indexes', async () => {
  await expect(checkEquivalence(sparse, false)).resolves.toBeUndefined();
});

test('the comparison finds a layout that misplaces sparse buckets', async () => {
  const misplaced: Layout = (counts) => {
    const buckets = sparse(counts);
    return { indexes: INDEXES.slice(0, buckets.counts.length), counts: buckets.counts };
  };
  await expect(checkEquivalence(misplaced, false)).rejects.toMatchObject({
    cause: { name: 'AssertionError' },
  });
});
