import { readFileSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import { RollupPage, RollupPageWriter } from './rollup-page.ts';
import { pageOfRecord, recordOfPage } from './rollup-records.ts';
import { appendSamples, DAY_MS, groupByStay, HOUR_MS, roundSums, type Rollup } from './rollup.ts';

const DAY = 19_675 * DAY_MS;
const SPECIAL = [Number.NaN, Infinity, -Infinity, -0, 0, 1e308, 5e-324];

function rollupsOf(
  offsetsMs: readonly number[],
  values: readonly number[],
  stale?: readonly number[],
): Rollup[] {
  const rollups: Rollup[] = [];
  const timestamps = Float64Array.from(offsetsMs, (offsetMs) => DAY + offsetMs);
  appendSamples(rollups, {
    key: '',
    timestamps,
    values: Float64Array.from(values),
    stale: stale && Uint8Array.from(stale),
  });
  return rollups;
}

function pageOf(series: readonly Rollup[][]) {
  const writer = new RollupPageWriter(DAY);
  for (const [i, rollups] of series.entries()) writer.add(`m${i}`, rollups);
  return writer.finish([7]);
}

function randomSeries(random: SeededRandom): Rollup[][] {
  const below = (bound: number): number => Math.floor(random.next() * bound);
  const clocks = [1, 600_000].map((unit) =>
    [...new Set(Array.from({ length: 1 + below(150) }, () => unit * below(DAY_MS / unit)))].sort(
      (a, b) => a - b,
    ),
  );
  const shapes = [
    () => 0,
    () => 4.5,
    (_: number, i: number) => i * 3,
    () => random.next(),
    () => SPECIAL[below(SPECIAL.length)]!,
  ];
  return Array.from({ length: 10 }, () => {
    const clock = clocks[below(2)]!;
    const stale = below(3) === 0 ? clock.map((_, i) => Number(i > 0 && below(5) === 0)) : undefined;
    return groupByStay(rollupsOf(clock, clock.map(shapes[below(shapes.length)]!), stale))[0]!;
  });
}

function checkRoundTrips(plant: (rollup: Rollup) => Rollup): void {
  for (let seed = 1; seed <= 40; seed++) {
    const series = randomSeries(new SeededRandom(seed));
    const encoded = pageOf(series.map((rollups) => rollups.map(plant)));
    const page = new RollupPage(encoded.bytes);
    expect(
      series.map((_, column) => page.rollupsOf(column)),
      `seed ${seed}`,
    ).toEqual(series);
    expect(new RollupPage(page.project([2, 7])).rollupsOf(1), `seed ${seed}`).toEqual(series[7]);
    expect(page.describe(() => encoded.schema)).toEqual(encoded);
  }
}

test('pages and their projections keep every bit', () => {
  expect(() => checkRoundTrips((rollup) => rollup)).not.toThrow();
});

test.each<[string, (rollup: Rollup) => Rollup]>([
  ['the sign of zero', (rollup) => ({ ...rollup, min: rollup.min + 0 })],
  ['staleness markers', (rollup) => ({ ...rollup, staleMs: Number.NaN })],
  [
    'a sum that is NaN',
    (rollup) => ({ ...rollup, sum: Number.isNaN(rollup.sum) ? rollup.first * rollup.count : rollup.sum }),
  ],
])('the round trip finds an encoder that loses %s', (_, plant) => {
  expect(() => checkRoundTrips(plant)).toThrow(/seed/);
});

test('a changed byte is detected, and under a matching checksum causes nothing worse than a fault', () => {
  const random = new SeededRandom(1);
  const { bytes: intact } = pageOf(randomSeries(random));
  const errors: unknown[] = [];
  for (let round = 0; round < caseCount(1_500); round++) {
    const bytes = Buffer.from(intact);
    bytes[Math.floor(random.next() * bytes.length)]! ^= 1 + Math.floor(random.next() * 255);
    expect(() => new RollupPage(bytes)).toThrow('checksum');
    bytes.writeUInt32LE(crc32(bytes.subarray(0, -4)), bytes.length - 4);
    try {
      const page = new RollupPage(bytes);
      for (let column = 0; column < page.size; column++) page.rollupsOf(column);
    } catch (error) {
      errors.push(error);
    }
  }
  expect(errors.length).toBeGreaterThan(50);
  expect(errors.filter((error) => !(error instanceof Fault))).toEqual([]);
});

test('the documented example is the stored format', () => {
  const rollups = rollupsOf(
    [0, 15_000, 30_000, 45_000, 60_000, HOUR_MS + 15_000],
    [5, 8, 2, 4, 0, 9],
    [0, 0, 0, 0, 1, 0],
  );
  const text = readFileSync(
    new URL('../../../../../../docs/internals/formats/rollup-page.md', import.meta.url),
    'utf8',
  );
  const hex = /```text\n([\da-f\n]+)```/.exec(text)![1]!.replaceAll('\n', '');
  expect(Buffer.from(pageOf([rollups]).bytes).toString('hex')).toBe(hex);
  expect(new RollupPage(Buffer.from(hex, 'hex')).rollupsOf(0)).toMatchObject([
    { firstMs: DAY, count: 1, first: 5 },
    { count: 3, first: 8, last: 4, min: 2, max: 8, sum: 14, falls: 1, loss: 8, staleMs: DAY + 60_000 },
    { count: 1, last: 9 },
  ]);
});

test('a record is rejected with another day or other keys', () => {
  const record = recordOfPage(pageOf([rollupsOf([1], [1])]));
  expect(pageOfRecord(record).schema.keys).toEqual(['m0']);
  expect(() => pageOfRecord({ ...record, day: 0 })).toThrow('another day');
  expect(() => pageOfRecord({ ...record, schemas: ['m1'] })).toThrow('different schema');
});

test.each<[string, (random: SeededRandom, previous: number) => number]>([
  ['A constant', () => 4_096],
  [
    'A counter of up to 100 events per sample',
    (random, previous) => previous + Math.floor(100 * random.next()),
  ],
  ['A random gauge from 0 to 100 with two decimals', (random) => Math.floor(10_000 * random.next()) / 100],
  ['A random gauge with full precision', (random) => random.next()],
])('the capacity model has the bytes per day of: %s', (name, next) => {
  const random = new SeededRandom(1);
  const offsetsMs = Array.from(
    { length: DAY_MS / 15_000 },
    (_, i) => 15_000 * i + 700 + Math.floor(5 * random.next()),
  );
  const series = Array.from({ length: 200 }, () => {
    const values: number[] = [];
    while (values.length < offsetsMs.length) values.push(next(random, values.at(-1) ?? 1e6));
    return rollupsOf(offsetsMs, values);
  });
  for (const rollup of series.flat()) roundSums(rollup, name.includes('counter'));
  const guide = readFileSync(
    new URL('../../../../../../docs/internals/capacity-model.md', import.meta.url),
    'utf8',
  );
  const documented = new RegExp(`${name} \\| ([\\d,]+)`).exec(guide)?.[1];
  expect(documented).toBe(Math.round(pageOf(series).bytes.length / series.length).toLocaleString('en'));
});
