import { SeededRandom } from '@ringwatch/kernel/fake';
import { encodeChunk } from '@ringwatch/metrics';
import { rollupOfSample } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import type { KeyedSeries } from '../model/rolled-series.ts';
import { reportOf } from '../query-bench.suite.ts';
import { BatchWriter, decodeBatches } from './batch-codec.ts';
import { createBatch } from './batch.ts';

const START = 1_700_000_000;
const VALUES: Record<string, (random: SeededRandom, row: number) => number> = {
  constants: () => 1,
  gauges: (random) => Math.floor(random.next() * 10_000) / 100,
  counters: (random, row) => row * 1_000 + Math.floor(random.next() * 1_000),
  floats: (random) => random.next(),
  extremes: (random) => [Number.NaN, -0, Infinity, 5e-324][Math.floor(random.next() * 5)] ?? 2 ** 60,
};

function createSeries(random: SeededRandom, kind: string, rows: number): KeyedSeries[] {
  const valueAt = VALUES[kind] ?? expect.unreachable();
  const times = Array.from(
    { length: rows },
    (_, row) => (START + row * 10) * 1_000 + Math.floor(random.next() * 20),
  );
  return ['a', 'b', 'c', 'd'].map((key) => ({
    key,
    labels: { __name__: key, instance: 'web-1', job: 'ringwatch' },
    timestamps: Float64Array.from(times),
    values: Float64Array.from(times, (_, row) => valueAt(random, row)),
  }));
}

function encode(all: readonly KeyedSeries[]): Uint8Array {
  const batch = createBatch({ host: { hostId: 'web-1' }, origin: 'reported', unit: 'ms' }, all);
  const writer = new BatchWriter();
  for (const series of all) writer.write(batch, series);
  return writer.finish();
}

test.each(Object.keys(VALUES))('%s and their rollups arrive unchanged, at any length', (kind) => {
  const random = new SeededRandom(1);
  const all = [0, 1, 2, 512, 513, 513, 1_100].flatMap((rows) => createSeries(random, kind, rows));
  const last = all.at(-1) as KeyedSeries;
  const rollups = Array.from(last.values, (value, row) => rollupOfSample(row * 3_600_000, value));
  for (const sent of [all, [{ ...last, rolled: { rollups, expired: [] } }]])
    expect([...decodeBatches(encode(sent), {})].flatMap(({ series }) => series)).toEqual(sent);
});

test.each(['constants', 'gauges', 'counters', 'floats'])(
  'a day of %s is about as large as its chunk',
  (kind) => {
    const all = createSeries(new SeededRandom(1), kind, 8_640);
    const reports = Array.from((all[0] as KeyedSeries).timestamps, (timeMs, row) =>
      reportOf(
        'web-1',
        timeMs / 1_000,
        Object.fromEntries(all.map(({ key, values }) => [key, values[row] as number])),
      ),
    );
    expect(encode(all).length / encodeChunk(reports, 86_400).length).toBeLessThan(1.2);
  },
);
