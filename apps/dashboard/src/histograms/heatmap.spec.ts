import type { QueryBucket, QuerySeries } from '@ringwatch/kernel/text';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { BucketScale } from './bucket-scale.ts';
import { coarsenCells, heatmapCells, type HeatmapCell } from './heatmap-cells.ts';

type Bucket = readonly [lower: number, upper: number, count: number];

const STEPS = { start: 0, end: 10, step: 10 };
const ZERO = 2 ** -128;

/** Each argument is the histogram of one step. */
function seriesOf(...samples: (readonly Bucket[])[]): QuerySeries {
  const text = (value: number): string => String(value).replace(/^I/, '+I').replace('Infinity', 'Inf');
  const encode = ([lower, upper, count]: Bucket): QueryBucket => [0, text(lower), text(upper), text(count)];
  return {
    metric: {},
    values: [],
    histograms: samples.map((buckets, at) => [
      at * 10,
      { count: '0', sum: '0', buckets: buckets.map(encode) },
    ]),
  };
}

const bucketsOf = (cells: readonly HeatmapCell[]): string =>
  cells.map(({ lower, upper, count }) => `${lower}..${upper}:${count}`).join(' ');
const sumOf = (...series: QuerySeries[]): string[] => heatmapCells(series, STEPS).map(bucketsOf);
const scaleOf = (...bounds: [number, number][]): BucketScale =>
  new BucketScale(bounds.map(([lower, upper]) => ({ lower, upper, count: 1 })));
const ticksOf = (scale: BucketScale, room: number): number[] => scale.ticks(room).map(({ value }) => value);

test('each step keeps its own schema', () => {
  expect(
    sumOf(
      seriesOf(
        [
          [1, 2, 3],
          [2, 4, 5],
        ],
        [[1, 4, 8]],
      ),
    ),
  ).toEqual(['1..2:3 2..4:5', '1..4:8']);
});

test('series are added at the resolution that they have in common', () => {
  const fine = seriesOf([
    [-2, -1, 1],
    [0, 0, 1],
    [1, 2, 3],
    [2, 4, 5],
    [4, 8, 1],
  ]);
  const coarse = seriesOf([
    [-4, -1, 1],
    [0, 0, 2],
    [1, 4, 10],
  ]);
  expect(sumOf(fine, coarse)).toEqual(['-4..-1:2 0..0:3 1..4:18 4..8:1', '']);
});

test('custom buckets reach infinity, and a rounded bound is no overlap', () => {
  const first = seriesOf([
    [-Infinity, 0.1, 1],
    [0.1, 0.1 + 0.2, 2],
    [1, Infinity, 3],
  ]);
  const second = seriesOf([
    [-Infinity, 0.05, 1],
    [0.3, 1, 4],
    [2, Infinity, 1],
  ]);
  expect(sumOf(first, second)[0]).toBe(`-Infinity..0.1:2 0.1..${0.1 + 0.2}:2 0.3..1:4 1..Infinity:4`);
});

test('a histogram without buckets, and a count that is no number, have no cell', () => {
  const empty: QuerySeries = { metric: {}, values: [], histograms: [[0, { count: '0', sum: '0' }]] };
  expect(sumOf(empty, seriesOf([[1, 2, Number.NaN]]))).toEqual(['', '']);
});

test('the zero bucket does not stretch the scale to its threshold', () => {
  const scale = scaleOf([-1, -0.1], [-ZERO, ZERO], [0.01, 0.02], [5, 10]);
  const [bottom, top] = scale.extentOf({ lower: -ZERO, upper: ZERO, count: 1 });
  expect((top - bottom) / (scale.high - scale.low)).toBeCloseTo(1 / 11);
  expect(ticksOf(scale, 10)).toEqual([-1, -0.3, 0, 0.03, 0.1, 0.3, 1, 3, 10]);
});

test('a narrow histogram has its bounds as ticks, and an open bucket has infinity', () => {
  expect(ticksOf(scaleOf([1.1, 1.2], [1.2, 1.3]), 6)).toEqual([1.1, 1.2, 1.3]);
  expect(ticksOf(scaleOf([0.1, 1], [1, Infinity]), 7)).toEqual([0.1, 0.15, 0.2, 0.3, 0.5, 0.7, 1, Infinity]);
});

test('cells of any schemas keep all observations, and are drawn in order with a height', async () => {
  const histogram = fc
    .record({
      schema: fc.integer({ min: -2, max: 4 }),
      indexes: fc.uniqueArray(fc.integer({ min: -40, max: 40 }), { minLength: 1 }),
      sign: fc.constantFrom(-1, 1),
      threshold: fc.constantFrom(0, ZERO),
    })
    .map(({ schema, indexes, sign, threshold }): Bucket[] => [
      [-threshold, threshold, 1],
      ...indexes.map((index): Bucket => {
        const bounds = [index - 1, index].map((each) => sign * 2 ** (each * 2 ** -(schema + 1)));
        return [Math.min(...bounds), Math.max(...bounds), 1];
      }),
    ]);
  await fc.assert(
    fc.property(fc.array(histogram, { minLength: 1, maxLength: 4 }), (histograms) => {
      const [cells = []] = heatmapCells(
        histograms.map((buckets) => seriesOf(buckets)),
        STEPS,
      );
      const coarse = coarsenCells(cells, 5);
      expect(coarse.length).toBeLessThanOrEqual(5);
      expect(coarse.reduce((sum, { count }) => sum + count, 0)).toBe(histograms.flat().length);
      const scale = new BucketScale(cells);
      let below = scale.low;
      for (const [bottom, top] of cells.map((cell) => scale.extentOf(cell))) {
        expect(bottom).toBeGreaterThanOrEqual(below - 1e-9);
        expect(top).toBeGreaterThan(bottom);
        below = top;
      }
      expect(below).toBe(scale.high);
    }),
  );
});
