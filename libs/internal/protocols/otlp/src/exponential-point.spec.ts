import { Fault, randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import type { DataPoint, ExponentialBuckets } from './messages.ts';
import { CUMULATIVE, linesOf, requestOf } from './requests.suite.ts';
import { responseOf } from './response.ts';
import { translate } from './translate.ts';

function translatePoints(...dataPoints: DataPoint[]) {
  const metric = { name: 'e', exponentialHistogram: { aggregationTemporality: CUMULATIVE, dataPoints } };
  return translate(requestOf([metric]));
}

/** Returns the values of a point's cells by part. The anchor has the name ''. */
function cellsOf(point: DataPoint): Record<string, number | undefined> {
  const [host] = translatePoints(point).histograms?.batch.hosts ?? [];
  const parts = host?.keys.map((key) => /="(.*)"/.exec(key)?.[1] ?? '') ?? [];
  return Object.fromEntries(parts.map((part, i) => [part, host?.values[i]]));
}

const oneAt = (scale: number, offset: number): DataPoint => ({
  count: 1n,
  scale,
  positive: { offset, bucketCounts: [1n] },
});

test('a point becomes a native histogram, whose indexes are one higher', () => {
  const positive = { offset: -1, bucketCounts: [1n, 0n, 2n] };
  const negative = { bucketCounts: [3n] };
  const point = { count: 10n, sum: 1.5, scale: 2, zeroCount: 4n, zeroThreshold: 0.01, positive, negative };
  const layout = 5 * 256 + 64 + 2;
  expect(cellsOf(point)).toEqual({ '2n1': 3, '2p0': 1, '2p2': 2, 'zero:0.01': 4, sum: 1.5, layout, '': 10 });
  expect(translatePoints(point).metadata).toEqual([{ name: 'e', type: 'histogram', help: '', unit: '' }]);
});

test('an absent sum is 0, and an absent zero threshold is 1e-128', () => {
  expect(cellsOf(oneAt(0, 0))).toMatchObject({ sum: 0, 'zero:1e-128': 0 });
});

test('a point without buckets gets the finest schema, whatever its scale', () => {
  for (const scale of [-10, 0, 20])
    expect(cellsOf({ count: 2n, zeroCount: 2n, scale })['layout']).toBe(2 * 256 + 64 + 3);
});

test('a point without a recorded value marks only its anchor, and is not validated', () => {
  expect(linesOf(translatePoints({ flags: 1, count: 5n, scale: -9 }))).toEqual(['e stale 0']);
});

test.each<[string, DataPoint, string]>([
  ['the highest scale, just above 1', oneAt(2 ** 31 - 1, 2 ** 31 - 1), '3p1'],
  ['the highest scale, just below 1', oneAt(2 ** 31 - 1, -(2 ** 31)), '3p0'],
  ['the largest double', oneAt(20, 1_024 * 2 ** 20 - 1), '3p8192'],
  ['the smallest double', oneAt(0, -1_075), '0p-1074'],
  ['the smallest double at the lowest scale', oneAt(-4, -68), '-4p-67'],
  ['observations of NaN', { ...oneAt(0, 0), count: 3n, sum: Number.NaN }, '0p1'],
])('a point is stored: %s', (_, point, part) => {
  expect(cellsOf(point)[part]).toBe(1);
});

test.each<[string, DataPoint]>([
  ['the scale -5; the minimum is -4', oneAt(-5, 0)],
  ['the count 2, but its buckets hold 1', { ...oneAt(0, 0), count: 2n }],
  ['the count 0, but its buckets hold 1', { ...oneAt(0, 0), count: 0n, sum: Number.NaN }],
  ['the bucket 2147483647 at scale 8', oneAt(8, 2 ** 31 - 1)],
  ['the bucket -2000 at scale 0', { count: 1n, negative: { offset: -2_000, bucketCounts: [1n] } }],
  ['the zero threshold -1', { zeroThreshold: -1 }],
  ['the zero threshold NaN', { zeroThreshold: Number.NaN }],
])('a point is refused, and the next one is kept: %s', (problem, point) => {
  const request = translatePoints(point, oneAt(0, 0));
  expect(request.invalid?.first.detail).toContain(problem);
  expect(request.countRefusedPoints()).toBe(1);
  expect(request.histograms?.count).toBe(1);
});

test('a partial success counts data points, and a request without a stored sample fails', () => {
  const request = translatePoints(oneAt(0, 0), oneAt(0, 1), oneAt(0, 2));
  const firstFault = new Fault('out_of_range', 'too old');
  const respond = (floats: number, written: number) =>
    responseOf(request, {
      written: floats,
      refused: 0,
      histograms: { written, refused: 3 - written, firstFault },
    });
  expect(respond(0, 1).partialSuccess?.rejectedDataPoints).toBe('2');
  expect(respond(1, 0).partialSuccess?.rejectedDataPoints).toBe('3');
  expect(() => respond(0, 0)).toThrow('too old');
});

/** OpenTelemetry's definition: the bucket i is (base^i, base^(i+1)]. */
function aggregate(values: readonly number[], scale: number): ExponentialBuckets {
  const indexes = values.map((value) => Math.ceil(Math.log2(value) * 2 ** scale) - 1);
  const offset = Math.min(...indexes);
  const bucketCounts = Array.from({ length: Math.max(...indexes) - offset + 1 }, () => 0n);
  for (const index of indexes) (bucketCounts[index - offset] as bigint)++;
  return { offset, bucketCounts };
}

/** Compares each stored bucket with Prometheus' definition: the bucket i is (base^(i-1), base^i]. */
function checkObservations(alter: (buckets: ExponentialBuckets) => ExponentialBuckets): void {
  for (let seed = 1; seed <= 200; seed++) {
    const random = new SeededRandom(seed);
    const scale = randomBelow(random, 25) - 4;
    const centre = randomBelow(random, 41) - 20;
    const spread = Math.min(60, 300 / 2 ** scale);
    const values = Array.from({ length: 300 }, () => 2 ** (centre + (random.next() - 0.5) * spread));
    values.push(2 ** centre);
    const side = seed % 2 === 0 ? 'positive' : 'negative';
    const cells = cellsOf({ count: 301n, scale, [side]: alter(aggregate(values, scale)) });
    let total = 0;
    for (const [part, count = 0] of Object.entries(cells)) {
      const [, schema, index] = new RegExp(`^(-?\\d)${side[0]}(-?\\d+)$`).exec(part) ?? [];
      if (schema === undefined) continue;
      const bound = (i: number): number => 2 ** (i / 2 ** Number(schema));
      const inside = values.filter(
        (value) => value > bound(Number(index) - 1) && value <= bound(Number(index)),
      );
      expect(count, `wrong bucket ${part}, seed ${seed}`).toBe(inside.length);
      total += count;
    }
    expect(total, `lost observations, seed ${seed}`).toBe(values.length);
  }
}

test('each observation lies within the bounds of its stored bucket, at every scale', () => {
  expect(() => checkObservations((buckets) => buckets)).not.toThrow();
});

test.each([-1, 1])('the comparison finds a planted offset of %i', (shift) => {
  const alter = (buckets: ExponentialBuckets) => ({ ...buckets, offset: (buckets.offset ?? 0) + shift });
  expect(() => checkObservations(alter)).toThrow('wrong bucket');
});
