import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { madeUpReports } from '../fake.ts';
import { schemaOf } from '../schema.ts';
import {
  decodeDay,
  decodeDirectory,
  encodeDay,
  encodeWindow,
  hoursOf,
  summaryHead,
} from './summary-values.ts';
import { summaryOf, type Summary } from './summary.ts';

const NOW = 1_800_000_000;
const HEAD = summaryHead(7);

function summary(host: number, keys?: readonly string[]): Summary {
  const reports = madeUpReports({ host, start: NOW, rows: 3, stepSeconds: 10 });
  const narrow = keys && schemaOf(keys);
  const narrowed = reports.map((one) =>
    narrow === undefined
      ? one
      : { ...one, schema: narrow, values: one.values.subarray(0, 8 * narrow.keys.length) },
  );
  return summaryOf(narrowed) as Summary;
}

/** Yields every single-bit flip and every truncation of `bytes`. */
function* corruptionsOf(bytes: Buffer): Generator<Buffer> {
  for (let bit = 0; bit < bytes.length * 8; bit++) {
    const changed = Buffer.from(bytes);
    changed.writeUInt8(changed.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
    yield changed;
  }
  for (let end = 0; end < bytes.length; end++) yield bytes.subarray(0, end);
}

test('a window has separate tables per schema, each with at most 512 hosts', () => {
  const alike = summary(1, ['a']);
  const hosts = Array.from({ length: 600 }, (_, i) => ({ hostId: `web-${i}`, summary: alike }));
  const other = { hostId: 'wéb-\u{1f600}', summary: summary(2) };
  const { directory, bodies } = encodeWindow([other, ...hosts], HEAD, 77);
  const { index, tables } = decodeDirectory(directory);
  expect([index, bodies.length]).toEqual([77, 3]);
  expect(tables.map(({ hostIds }) => hostIds.length).sort((a, b) => a - b)).toEqual([1, 88, 512]);
  const found = tables.flatMap(({ hostIds, head }, i) => {
    const schema = hostIds.length === 1 ? other.summary.schema : alike.schema;
    const summaries = head.readAll(bodies[i] as Buffer, schema);
    return hostIds.map((hostId, row) => ({ hostId, summary: summaries[row] as Summary }));
  });
  const byName = new Map(found.map((host) => [host.hostId, host.summary]));
  expect(byName.size).toBe(601);
  for (const { hostId, summary: wanted } of [other, ...hosts]) expect(byName.get(hostId)).toEqual(wanted);
});

test('another directory as a hint gives the same result and shares equal host lists', async () => {
  const summaries = [summary(1, ['a']), summary(2, ['a', 'b'])];
  const hosts = fc.subarray(['a', 'aa', 'ab', 'b', 'c', 'cc']);
  const directoryOf = (hostIds: readonly string[]): Buffer => {
    const summarised = hostIds.map((hostId) => ({
      hostId,
      summary: summaries[hostId.length - 1] as Summary,
    }));
    return encodeWindow(summarised, HEAD, 1).directory;
  };
  await fc.assert(
    fc.property(hosts, hosts, (some, others) => {
      const [bytes, like] = [directoryOf(some), decodeDirectory(directoryOf(others))];
      expect(decodeDirectory(bytes, like)).toEqual(decodeDirectory(bytes));
      expect(decodeDirectory(directoryOf(others), like).tables[0]?.hostIds).toBe(like.tables[0]?.hostIds);
    }),
    { numRuns: 1_000 },
  );
});

test('a window without reports has an empty directory', () => {
  expect(decodeDirectory(encodeWindow([], HEAD, 5).directory)).toEqual({ index: 5, tables: [] });
});

test('the hours of a day round-trip, even with different schemas', () => {
  const hours = new Map([
    [23, summary(3)],
    [7, summary(2, ['a'])],
    [0, summary(1)],
  ]);
  const schemas = new Map(Array.from(hours.values(), ({ schema }) => [schema.hash, schema]));
  const back = hoursOf(decodeDay(encodeDay(hours)), (hash) => schemas.get(hash) as Summary['schema']);
  expect(back).toEqual(hours);
});

test('corrupt or truncated values are rejected', () => {
  const { directory } = encodeWindow([{ hostId: 'a', summary: summary(1, ['a', 'b']) }], HEAD, 1);
  for (const bytes of corruptionsOf(directory)) expect(() => decodeDirectory(bytes)).toThrow(/corrupt/);
  const day = encodeDay(new Map([[3, summary(1, ['a', 'b'])]]));
  for (const bytes of corruptionsOf(day)) expect(() => decodeDay(bytes)).toThrow(/corrupt/);
});
