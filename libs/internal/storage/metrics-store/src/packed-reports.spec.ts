import { openChunk, packValues, schemaOf, type Report } from '@ringwatch/metrics';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PackedWindow, packReports } from './packed-reports.ts';

const schemas = ['x', 'y'].map((key) => schemaOf([key]));
const NOW_MS = 1_000_000;

function report(timestamp: number): Report {
  const common = { hostId: 'a', intervalMs: 1_000, labels: undefined, late: false };
  const schema = schemas[timestamp % 2] as Report['schema'];
  return { ...common, timestamp, schema, values: packValues([timestamp * 7]) };
}

function windowOf(stored: readonly Uint8Array[]): PackedWindow {
  return new PackedWindow(
    'a',
    stored,
    (hash) => schemas.find((one) => one.hash === hash) as Report['schema'],
  );
}

test('merging the same reports yields the same bytes, however they were split', async () => {
  const parts = fc.array(fc.array(fc.nat(39), { minLength: 1 }), { minLength: 1 });
  await fc.assert(
    fc.property(parts, (times) => {
      const all = packReports([...new Set(times.flat())].map(report), 2_000);
      const stored = times.flatMap((part) => packReports([...new Set(part)].map(report), 2_000));
      const merged = windowOf(stored.map(({ bytes }) => bytes)).merged(NOW_MS) ?? stored;
      const found = windowOf(merged.map(({ bytes }) => bytes)).reports(0, Infinity, NOW_MS);
      expect(found.map(({ timestamp }) => timestamp)).toEqual(
        [...new Set(times.flat())].sort((a, b) => a - b),
      );
      expect(Buffer.concat(merged.map(({ bytes }) => bytes))).toEqual(
        Buffer.concat(all.map(({ bytes }) => bytes)),
      );
    }),
  );
});

test('a merged report keeps its own lifetime and expires with it', () => {
  const stored = [
    ...packReports([report(2), report(6)], 2_000),
    ...packReports([report(4)], 3_000),
    ...packReports([report(8)], 900),
  ];
  const merged = windowOf(stored.map(({ bytes }) => bytes)).merged(NOW_MS) ?? [];
  const lifetimes = merged.map(({ bytes }) => {
    const chunk = openChunk(bytes);
    return [chunk.lifetimeSeconds, ...chunk.timestamps()];
  });
  expect(lifetimes).toEqual([
    [2_000, 2, 6],
    [3_000, 4],
  ]);
});
