import { expect, test } from 'vitest';
import { madeUpReports } from '../fake.ts';
import { toPlain } from '../report.ts';
import { schemaOf } from '../schema.ts';
import { toWire } from '../wire.ts';
import { packResponse, unpackResponse } from './packed-response.ts';

const reports = madeUpReports({ host: 7, start: 1_800_000_000, rows: 5_000, stepSeconds: 10 });

test('reports of several schemas round-trip in a fraction of their size', () => {
  const other = schemaOf(['a', 'b']);
  const changed = reports.map((report, i) =>
    i % 2_000 < 1_900
      ? report
      : { ...report, schema: other, values: report.values.subarray(0, 16), late: true },
  );
  const packed = packResponse(changed);
  expect(packed.schemas).toHaveLength(2);
  expect(packed.chunks.length).toBeLessThan(10);
  const bytes = packed.chunks.reduce((sum, chunk) => sum + chunk.length, 0);
  expect(bytes).toBeLessThan(reports.length * 100);
  expect(unpackResponse('host-7', { ...packed, reports: [] }).map(toPlain)).toEqual(changed.map(toPlain));
});

test('a response without chunks holds plain reports', () => {
  const some = reports.slice(0, 3);
  expect(unpackResponse('host-7', { ...toWire(some), chunks: [] }).map(toPlain)).toEqual(some.map(toPlain));
});

test('a chunk with a missing schema or corrupt bytes is rejected', () => {
  const { schemas, chunks } = packResponse(reports.slice(0, 3));
  expect(() => unpackResponse('a', { schemas: [], chunks, reports: [] })).toThrow(/missing the schema/);
  const changed = Buffer.from(chunks[0] as Buffer);
  changed.writeUInt8(changed.readUInt8(99) ^ 1, 99);
  expect(() => unpackResponse('a', { schemas, chunks: [changed], reports: [] })).toThrow(/corrupt/);
});
