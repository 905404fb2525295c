import { declaredRows, encodeChunk, packValues, schemaOf } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import { ChunkTable, type ChunkRun } from './chunk-table.ts';
import { decodeInTypeScript, formsOf, hasPlainTimes, randomCases } from './random-chunks.suite.ts';
import { rank } from './rank.ts';

const SEED = Number(process.env['SEED'] ?? 1);

function runOf(chunks: Buffer[], width: number, more: Partial<ChunkRun> = {}): ChunkRun {
  return {
    bytes: Buffer.concat(chunks),
    sizes: chunks.map(({ length }) => length),
    rows: chunks.reduce((sum, chunk) => sum + declaredRows(chunk), 0),
    width,
    sources: Array.from({ length: width }, (_, i) => i),
    start: -Infinity,
    end: Infinity,
    now: -Number.MAX_VALUE,
    ...more,
  };
}

function chunkOf(times: number[], lifetime = 1_000): Buffer {
  const schema = schemaOf(['a', 'b']);
  const rest = { hostId: 'web-1', intervalMs: 0, labels: undefined, schema, late: false };
  const reports = times.map((timestamp) => ({
    ...rest,
    timestamp,
    values: packValues([timestamp, -timestamp]),
  }));
  return encodeChunk(reports, lifetime);
}

function rowsOf(columns: ArrayLike<number>[]): number[][] {
  return Array.from(columns[0]!, (_, row) => columns.map((column) => column[row]!));
}

test(`C++ and TypeScript agree on random chunks of every form, intact and corrupt (seed ${SEED})`, () => {
  const seen = new Set<string>();
  for (const one of randomCases(SEED, caseCount(9_000))) {
    const expected = decodeInTypeScript(one);
    if (!hasPlainTimes(expected)) continue;
    const table = new ChunkTable([runOf([one.bytes], one.columns)], one.columns);
    const { faults, isAscending } = table.decode();
    const rows = rowsOf([
      table.timestamps(),
      ...Array.from({ length: one.columns }, (_, i) => table.values(i)),
    ]);
    const expectedRows = typeof expected === 'string' ? [] : rowsOf(expected);
    for (const row of expectedRows) row[0] = Math.floor(row[0]! * 1_000 + 0.5);
    if (isAscending) expectedRows.sort((a, b) => a[0]! - b[0]!);
    const code = typeof expected === 'string' ? expected : undefined;
    expect([faults[0]?.code, rows], `chunk ${one.bytes.toString('hex')}`).toEqual([code, expectedRows]);
    for (const form of one.isIntact ? formsOf(one) : [typeof expected === 'string' ? expected : 'accepted'])
      seen.add(form);
  }
  const predictors = [0, 1, 2, 3, 4].map((predictor) => `predictor ${predictor}`);
  const forms = ['line', 'steps', 'small', 'large', 'absent', 'same', 'xor', 'raw', 'gaps', ...predictors];
  expect([...seen].sort()).toEqual([...forms, 'accepted', 'data_loss', 'unimplemented'].sort());
}, 120_000);

test('a table has the unexpired rows of its range, without the rows of a corrupt chunk', () => {
  const corrupt = chunkOf([40, 50]);
  corrupt[35]! ^= 1;
  const chunks = [chunkOf([5, 10, 20], 90), chunkOf([30]), corrupt, chunkOf([60.0004, 70, 80])];
  const rows = { cells: Float64Array.of(90, 0, 7), rows: 1, width: 3, sources: [-1, 2] };
  const table = new ChunkTable(
    [runOf(chunks, 2, { sources: [1, -1], start: 8, end: 80, now: 100 }), rows],
    2,
  );
  expect(table.decode()).toMatchObject({ isAscending: true, faults: [{ reason: 'chunk_damaged' }] });
  expect([...table.timestamps()]).toEqual([20_000, 30_000, 60_000, 70_000, 90_000]);
  expect([...table.values(0)]).toEqual([-20, -30, -60.0004, -70, Number.NaN]);
  expect([...table.values(1)]).toEqual([Number.NaN, Number.NaN, Number.NaN, Number.NaN, 7]);
});

test('a table sorts rows that are out of order, and reports rows that share a millisecond', () => {
  const tableOf = (...chunks: number[][]) =>
    new ChunkTable(
      [
        runOf(
          chunks.map((times) => chunkOf(times)),
          2,
        ),
      ],
      2,
    );
  const table = tableOf([1, 3, 5], [2, 4], [6]);
  expect(table.decode().isAscending).toBe(true);
  expect([...table.timestamps()]).toEqual([1_000, 2_000, 3_000, 4_000, 5_000, 6_000]);
  expect([...table.values(1)]).toEqual([-1, -2, -3, -4, -5, -6]);
  expect(tableOf([1, 2], [1]).decode().isAscending).toBe(false);
  expect(tableOf([1, 1.0002]).decode().isAscending).toBe(false);
});

test('a table that another caller has displaced continues with its own data', () => {
  const [first, second] = [
    [1, 2],
    [7, 8, 9],
  ].map((times) => new ChunkTable([runOf([chunkOf(times)], 2)], 2));
  const spec = { function: 'sum_over_time', steps: 1, startMs: 9_000, stepMs: 0, rangeMs: 9_000 } as const;
  const sums = [first!, second!, first!, first!].map((table, i) => {
    if (i === 3) rank(new Float64Array(100), 1);
    const result = { values: new Float64Array(1), present: new Uint8Array(1) };
    table.apply(0, spec, result, { step: 0, hasValue: false });
    return result.values[0];
  });
  expect(sums).toEqual([3, 24, 3, 3]);
});
