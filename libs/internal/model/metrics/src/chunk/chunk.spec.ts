import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import * as fc from 'fast-check';
import { describe, expect, onTestFinished, test } from 'vitest';
import { seedCount } from '../../../../../../tools/services/seeds.mjs';
import type { Labels } from '../labels.ts';
import { packValues, type Report } from '../report.ts';
import { schemaOf } from '../schema.ts';
import { MetricSelection } from '../select.ts';
import { crc32 as portableCrc32 } from './checksum.ts';
import { Chunk, splitChunks } from './chunk.ts';
import { openChunk, unpackReports } from './unpack-chunk.ts';
import { rowsMaxOf } from './chunk-table.ts';
import { encodeChunk } from './write-chunk.ts';

const NOW = 1_800_000_000;
const LIFETIME = 1_296_000;
const FUZZED = seedCount('CHUNK_FUZZ_CASES', { quick: 50_000, full: 2_000_000 });

function reportsOf(columns: readonly (readonly number[])[], step = 10): Report[] {
  const schema = schemaOf(columns.map((_, i) => `m${String(i).padStart(4, '0')}`));
  return (columns[0] ?? []).map((_, row) => ({
    hostId: 'web-1',
    timestamp: NOW + row * step,
    intervalMs: step * 1_000,
    labels: undefined,
    schema,
    values: packValues(columns.map((column) => column[row] as number)),
    late: false,
  }));
}

function packed(reports: readonly Report[]): Report[] {
  const chunk = openChunk(encodeChunk(reports, LIFETIME));
  return unpackReports('web-1', chunk, (reports[0] as Report).schema);
}

const odd = fc.constantFrom(
  Infinity,
  -Infinity,
  -0,
  0,
  Number.NaN,
  5e-324,
  -5e-324,
  2.2250738585072014e-308,
  Number.MAX_VALUE,
  2 ** 53 - 1,
  2 ** 53,
  2 ** 53 + 2,
  -(2 ** 53) + 1,
  2 ** 52,
  2 ** 49 + 1,
  0.1 + 0.2,
  1e-15,
);
const anyColumn = (rows: number): fc.Arbitrary<number[]> => {
  const column = (value: fc.Arbitrary<number>): fc.Arbitrary<number[]> =>
    fc.array(value, { minLength: rows, maxLength: rows });
  const summed = (steps: readonly number[], unit: number): number[] => {
    let sum = 0;
    return steps.map((step) => (sum += step) / unit);
  };
  return fc.oneof(
    column(odd),
    column(fc.double()),
    column(
      fc
        .tuple(fc.double({ min: 1e4, max: 1e5, noNaN: true }), fc.nat(12))
        .map(([value, decimals]) => Number(value.toFixed(decimals))),
    ),
    column(fc.oneof({ weight: 20, arbitrary: fc.nat(100) }, odd)),
    fc
      .tuple(column(fc.integer({ min: -3, max: 1_000 })), fc.constantFrom(1, 100, 4, 1e6))
      .map(([steps, unit]) => summed(steps, unit)),
    column(fc.constantFrom(0, 0, 0, 0, 4_096)).map((steps) => summed(steps, 1)),
    column(fc.integer({ min: -(2 ** 40), max: 2 ** 40 })).map((steps) => summed(steps, 1)),
    fc
      .tuple(fc.double(), fc.double())
      .map(([a, b]) => Array.from({ length: rows }, (_, i) => (i % 2 ? a : b))),
    fc.nat(1e9).map((level) => Array.from({ length: rows }, (_, i) => (i % 2 ? -1 : 1) * (level + i))),
  );
};
const anyReports: fc.Arbitrary<Report[]> = fc
  .tuple(fc.integer({ min: 1, max: 40 }), fc.nat(6))
  .chain(([rows, columns]) =>
    fc.record({
      columns: fc.array(anyColumn(rows), { minLength: columns, maxLength: columns }),
      times: fc.uniqueArray(
        fc.oneof(
          fc.nat(600),
          fc.nat(600_000).map((ms) => ms / 1_000),
          fc.double({ min: 0, max: 600, noNaN: true }),
        ),
        { minLength: rows, maxLength: rows },
      ),
      rest: fc.array(
        fc.record({
          intervalMs: fc.constantFrom(0, 1_000, 10_000, 86_400_000),
          labels: fc.constantFrom<Labels | undefined>(undefined, { rack: 'r7' }, {}, { os: 'ä"\\\n', a: '' }),
          late: fc.boolean(),
        }),
        { minLength: rows, maxLength: rows },
      ),
    }),
  )
  .map(({ columns, times, rest }) => {
    const sorted = [...new Set(times.map((time) => NOW + time))].sort((a, b) => a - b);
    const schema = schemaOf(columns.map((_, i) => `m${i}`));
    return sorted.map((timestamp, row) => ({
      hostId: 'web-1',
      timestamp,
      schema,
      values: packValues(columns.map((column) => column[row] as number)),
      ...(rest[row] as (typeof rest)[number]),
    }));
  });

describe('a chunk', () => {
  test('round-trips reports bit for bit', async () => {
    await fc.assert(
      fc.property(anyReports, (reports) => {
        const back = packed(reports);
        expect(back).toHaveLength(reports.length);
        for (const [i, report] of reports.entries()) {
          const same = back[i] as Report;
          expect(same.values.equals(report.values)).toBe(true);
          expect({ ...same, labels: same.labels && { ...same.labels } }).toEqual(report);
        }
      }),
      { numRuns: seedCount('CHUNK_RUNS', { quick: 200, full: 2_000 }) },
    );
  });

  test.each([1, 2, 3, 16_384])('holds %d reports', (rows) => {
    const values = Array.from({ length: rows }, (_, i) => Math.round(Math.sin(i) * 1_000) / 100);
    const reports = reportsOf([values, values.map((_, i) => i * 7), values.map(() => 8)], 0.001);
    expect(packed(reports)).toEqual(reports);
  });

  test('limits its row count according to the number of keys', () => {
    expect([0, 1, 50, 2_000, 20_000].map(rowsMaxOf)).toEqual([16_384, 16_384, 2_621, 65, 6]);
    const wide = reportsOf(Array.from({ length: 20_000 }, (_, i) => [i, i + 1]));
    expect(packed(wide)).toEqual(wide);
    expect(() => encodeChunk(reportsOf([Array.from({ length: 16_385 }, () => 1)]), 1)).toThrow(
      /16385 reports/,
    );
  });

  test('returns the reports in a time range', () => {
    const reports = reportsOf([[1, 2, 3, 4, 5]]);
    const chunk = openChunk(encodeChunk(reports, LIFETIME));
    const { schema } = reports[0] as Report;
    const range = (start: number, end: number): Report[] =>
      unpackReports('web-1', chunk, schema, { start: NOW + start, end: NOW + end });
    expect(range(10, 30)).toEqual(reports.slice(1, 3));
    expect(range(0.5, 10)).toEqual([]);
    expect(range(-1, 1_000)).toEqual(reports);
    // The expiry time can move `start` past the end of the requested range.
    expect(range(2, 0)).toEqual([]);
    expect(() => unpackReports('web-1', chunk, schemaOf(['other']))).toThrow(/different schema/);
  });

  test('is read one column at a time, including deduplicated columns', () => {
    const noise = [5.5, 1.25, 9.75, 3, 8.125, 2, 7, 6];
    const chunk = openChunk(encodeChunk(reportsOf([noise, [1, 2, 3, 4, 5, 6, 7, 8], noise]), LIFETIME));
    expect([...chunk.column(2)]).toEqual(noise);
    expect([...chunk.column(1)]).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
    expect(chunk).toMatchObject({ rows: 8, columns: 3, lifetimeSeconds: LIFETIME });
  });

  test('returns only the selected metrics', () => {
    const reports = reportsOf([
      [1, 2],
      [3, 4],
      [5, 6],
    ]);
    const select = new MetricSelection(['m0002', 'm0000']);
    const { schema } = reports[0] as Report;
    const some = unpackReports('web-1', openChunk(encodeChunk(reports, LIFETIME)), schema, { select });
    expect(some).toEqual(reports.map((report) => select.apply(report)));
  });

  test('can be concatenated with other chunks and split again', () => {
    const [a, b] = [reportsOf([[1, 2]]), reportsOf([[3], [4]])].map((reports) =>
      encodeChunk(reports, LIFETIME),
    );
    const value = Buffer.concat([a as Buffer, b as Buffer]);
    expect(splitChunks(value).map((chunk) => openChunk(chunk).rows)).toEqual([2, 1]);
    const [whole, rest] = splitChunks(value.subarray(0, -1));
    expect(openChunk(whole as Uint8Array).rows).toBe(2);
    expect(() => openChunk(rest as Uint8Array)).toThrow(/truncated|length|checksum/);
  });
});

describe('corrupt chunks', () => {
  const reports = reportsOf([
    [8, 9, 7, 3, 5, 6],
    [0.25, 0.5, 0.5, 0.5, 0.5, 0.75],
    [1, 1, 1, 1, 1, 1],
  ]);
  const chunk = encodeChunk([{ ...(reports[0] as Report), labels: { rack: 'r7' } }, ...reports.slice(1)], 60);

  test('are rejected after any single bit flip', () => {
    for (let bit = 0; bit < chunk.length * 8; bit++) {
      const bytes = Buffer.from(chunk);
      bytes[bit >> 3] = (bytes[bit >> 3] as number) ^ (1 << (bit & 7));
      expect(() => new Chunk(bytes, crc32)).toThrow(Fault);
    }
  });

  test('are rejected after any truncation', () => {
    for (let length = 0; length < chunk.length; length++)
      expect(() => new Chunk(chunk.subarray(0, length), crc32)).toThrow(Fault);
    expect(() => new Chunk(Buffer.concat([chunk, Buffer.alloc(1)]), crc32)).toThrow(Fault);
  });

  test('with a valid checksum yield values or a fault, in bounded memory', { timeout: 120_000 }, () => {
    // Capturing stack traces would dominate the run time.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    onTestFinished(() => void (Error.stackTraceLimit = stackTraceLimit));
    const random = new SeededRandom(7);
    const wide = encodeChunk(reportsOf(Array.from({ length: 9 }, () => [1.5, random.next(), 4_096, -0])), 60);
    const [start, into] = [process.memoryUsage().arrayBuffers, new Float64Array(16_384)];
    let opened = 0;
    for (let i = 0; i < FUZZED; i++) {
      const bytes = Buffer.from(i % 2 === 0 ? chunk : wide);
      for (let n = random.next() * 4; n >= 0; n--)
        bytes[Math.floor(random.next() * (bytes.length - 4))] = random.next() * 256;
      bytes.writeUInt32LE(crc32(bytes.subarray(0, -4)), bytes.length - 4);
      try {
        const changed = new Chunk(bytes, crc32);
        opened++;
        changed.timestamps(into);
        changed.column(Math.floor(random.next() * changed.columns), into);
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
      }
    }
    expect(opened).toBeGreaterThan(FUZZED / 4);
    expect(process.memoryUsage().arrayBuffers - start).toBeLessThan(256 * 1024 * 1024);
  });
});

test('the encoding matches docs/internals/formats/chunk.md byte for byte', () => {
  const columns = [
    [0.5, 0.25, 0.75, 0.5],
    [100, 107, 113, 121],
    [8, 8, 8, 8],
    [Number.NaN, 4_096, 4_096, 8_192],
  ];
  const reports = Array.from({ length: 4 }, (_, row) => ({
    hostId: 'web-1',
    timestamp: 1_700_000_000 + row * 10,
    intervalMs: 10_000,
    labels: { rack: 'r7' },
    schema: schemaOf(['a', 'b_total', 'c', 'd']),
    values: packValues(columns.map((column) => column[row] as number)),
    late: row === 3,
  }));
  expect(
    encodeChunk(reports, LIFETIME)
      .toString('hex')
      .match(/.{1,64}/g),
  ).toEqual([
    '010004005e00000080c61300040062d42cca53d147631eee95f7c3a0dae90704',
    '04060602084080c49fd50c1400a09c01020400304a641920b00002c80140580e',
    '0010c20e8040802000600f5b5b227261636b222c227237225d5d16d88abd',
  ]);
});

test('the portable checksum equals the CRC-32 of zlib', async () => {
  const alike = fc.property(fc.uint8Array(), (bytes) => portableCrc32(bytes) === crc32(bytes));
  await expect(fc.assert(alike)).resolves.toBeUndefined();
});
