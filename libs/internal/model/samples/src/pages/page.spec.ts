import { readFileSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import { Fault, randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { mergeSeries, type SampleSeries } from '../sample-series.ts';
import { decodePageDirectory, decodePageSchema, encodeDirectory, withPages } from './page-directory.ts';
import { layOutPages } from './page-layout.ts';
import { encodePage, PAGE_SERIES_MAX, readPage, type EncodedPage } from './page.ts';

const T = 1_700_000_000_000;
const VALUES = [0, -0, 1, 0.1, 1e300, 5e-324, Infinity, -Infinity, Number.NaN, 'stale'] as const;

function seriesOf(
  key: string,
  timesMs: readonly number[],
  values: readonly (number | 'stale')[] = [],
): SampleSeries {
  return {
    key,
    timestamps: Float64Array.from(timesMs, (timeMs) => T + timeMs),
    values: Float64Array.from(timesMs, (_, i) => Number(values[i] ?? i)),
    stale: values.includes('stale')
      ? Uint8Array.from(values, (value) => Number(value === 'stale'))
      : undefined,
  };
}

const pagesOf = (series: readonly SampleSeries[]): EncodedPage[] =>
  Array.from(layOutPages(series), (table) => encodePage(table, 1_296_000));
const every = (count: number, stepMs: number, fromMs = 0): number[] =>
  Array.from({ length: count }, (_, i) => fromMs + i * stepMs);
const target = (name: string, count: number, timesMs: readonly number[]): SampleSeries[] =>
  Array.from({ length: count }, (_, i) => seriesOf(`${name}{n="${i}"}`, timesMs));

function decode(pages: readonly EncodedPage[]): Map<string, SampleSeries> {
  const parts = new Map<string, SampleSeries[]>();
  for (const one of pages.flatMap((page) => readPage(page, undefined, T)))
    parts.set(one.key, [...(parts.get(one.key) ?? []), one]);
  return new Map(Array.from(parts, ([key, some]) => [key, mergeSeries(some)]));
}

/** A comparable text, in which NaN, -0 and staleness markers differ. */
function textOf({ timestamps, values, stale }: SampleSeries): string {
  const bits = Array.from(values, (value, i) => (stale?.[i] ? 'stale' : Object.is(value, -0) ? '-0' : value));
  return `${timestamps.join()} ${bits.join()}`;
}

function randomSeries(random: SeededRandom): SampleSeries[] {
  const below = (limit: number): number => randomBelow(random, limit);
  const [rows, clocks] = [1 + below(below(8) === 0 ? 700 : 20), 1 + below(below(3) === 0 ? 300 : 3)];
  return Array.from({ length: 1 + below(300) }, (_, n) => {
    const times = every(rows, 500, below(clocks)).filter(
      (_, i) => i === n % rows || n % 4 > 0 || below(3) > 0,
    );
    return seriesOf(
      `s${n}`,
      times,
      times.map((_, i) => (n % 3 === 0 ? VALUES[below(VALUES.length)]! : n * i)),
    );
  });
}

const EXAMPLE = [
  seriesOf('a', [0, 15_000, 30_000], [1, 2, 3]),
  seriesOf('b', [0, 15_000, 30_000], [Number.NaN, Number.NaN, 0.5]),
  seriesOf('c', [0, 15_000], [7, 'stale']),
];

test('the documented page, directory and schema are those that the code writes and reads', () => {
  const pages = pagesOf(EXAMPLE);
  const { schema } = pages[0]!;
  const directory = { entries: withPages([], pages), isFragmented: false, hasLoss: false };
  const text = readFileSync(
    new URL('../../../../../../docs/internals/formats/page.md', import.meta.url),
    'utf8',
  );
  const [page, listed, keys] = Array.from(text.matchAll(/```text\n([\da-f\n]+)```/g), ([, hex]) =>
    Buffer.from(hex!.replaceAll('\n', ''), 'hex'),
  ) as [Buffer, Buffer, Buffer];
  expect([pages[0]?.bytes, encodeDirectory(directory)]).toEqual([page, listed]);
  expect(readPage({ schema, bytes: page }, undefined, T)).toEqual(EXAMPLE);
  expect(decodePageDirectory(listed)).toEqual(directory);
  expect(decodePageSchema(schema.hash, keys)).toEqual(schema);
});

test('a read returns the requested columns without their expired samples', () => {
  const [page] = pagesOf(EXAMPLE) as [EncodedPage];
  expect(readPage(page, [2, 1], T + 1_296_000_000)).toEqual([
    seriesOf('c', [15_000], ['stale']),
    seriesOf('b', [15_000, 30_000], [Number.NaN, 0.5]),
  ]);
  expect(readPage(page, [2], T + 1_296_015_000)).toEqual([]);
});

test.each(every(30, 1, 1))(
  'random series survive the round trip with seed %i',
  { timeout: 60_000 },
  (seed) => {
    const series = randomSeries(new SeededRandom(seed));
    const pages = pagesOf(series);
    const decoded = decode(pages);
    expect(series.map(({ key }) => textOf(decoded.get(key)!))).toEqual(series.map(textOf));
    expect(pages.every(({ schema }) => schema.keys.length <= PAGE_SERIES_MAX)).toBe(true);
    const checksums = (some: EncodedPage[]): number[] => some.map(({ bytes }) => crc32(bytes));
    expect(checksums(pagesOf(series.toReversed()))).toEqual(checksums(pages));
  },
);

test('targets get their own pages, which include series that begin or end', () => {
  const changing = [
    seriesOf('a{n="new"}', every(5, 15_000, 525_000)),
    seriesOf('a{n="old"}', every(3, 15_000)),
  ];
  const pages = pagesOf([
    ...target('a', 50, every(40, 15_000)),
    ...target('b', 20, every(40, 15_000, 7)),
    ...changing,
  ]);
  expect(pages.map(({ schema }) => schema.keys.length)).toEqual([52, 20]);
});

test('series with a clock each share pages', () => {
  const series = every(1_000, 1).map((n) => seriesOf(`s${n}`, every(10, 60_000, n)));
  expect(pagesOf(series).length).toBeLessThanOrEqual(20);
});

test('a new series changes few of the schemas of a large target', () => {
  const series = target('m', 10_000, [0]);
  const before = new Set(pagesOf(series).map(({ schema }) => schema.hash));
  const changed = pagesOf([seriesOf('a', [0]), ...series]).filter(({ schema }) => !before.has(schema.hash));
  expect(changed.length).toBeLessThanOrEqual(3);
});

test('every changed or truncated page and directory is detected', () => {
  const [page] = pagesOf(EXAMPLE) as [EncodedPage];
  const directory = encodeDirectory({ entries: withPages([], [page]), isFragmented: true, hasLoss: false });
  const variants = (bytes: Uint8Array): Uint8Array[] =>
    Array.from(bytes).flatMap((_, at) => [
      bytes.subarray(0, at),
      ...[1, 128, 255].map((mask) => Uint8Array.from(bytes, (byte, i) => (i === at ? byte ^ mask : byte))),
    ]);
  for (const bytes of variants(page.bytes))
    expect(() => readPage({ ...page, bytes }, undefined, T)).toThrow(Fault);
  for (const bytes of variants(directory)) expect(decodePageDirectory(bytes).hasLoss).toBe(true);
});

test('a mutated page with valid checksums yields ordered samples or a fault', { timeout: 60_000 }, () => {
  const random = new SeededRandom(1);
  const pages = [...pagesOf(EXAMPLE), ...pagesOf(randomSeries(random).slice(0, 12))];
  const outcomes = new Set<string>();
  for (let run = 0; run < 5_000; run++) {
    const page = pages[run % pages.length]!;
    const bytes = Buffer.from(page.bytes);
    const [runsAt, end] = [1 + bytes.readUInt32LE(5), bytes.length - 4];
    for (let i = 0; i <= run % 3; i++) bytes[randomBelow(random, end)] = randomBelow(random, 256);
    bytes.writeUInt32LE(crc32(bytes.subarray(1, runsAt - 4)), runsAt - 4);
    bytes.writeUInt32LE(crc32(bytes.subarray(runsAt - 4, end)), end);
    try {
      const isOrdered = readPage({ ...page, bytes }, undefined, 0).every(
        ({ timestamps: times, values }) =>
          times.length === values.length && times.every((time, i) => i === 0 || time > times[i - 1]!),
      );
      outcomes.add(isOrdered ? 'samples' : `disorder in run ${run}`);
    } catch (error) {
      outcomes.add(error instanceof Fault ? 'fault' : `${String(error)} in run ${run}`);
    }
  }
  expect([...outcomes].sort()).toEqual(['fault', 'samples']);
});
