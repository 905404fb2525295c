import { Fault } from '@ringwatch/kernel';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import type { Labels } from '../labels.ts';
import { DEFAULT_LIMITS } from '../limits.ts';
import { packValues, sameReport, type Report } from '../report.ts';
import { schemaHash, schemaOf, SchemaTable, type Schema } from '../schema.ts';
import { validateReport } from '../validate.ts';
import { resolveSchemas } from '../wire.ts';
import { Block } from './block.ts';
import { checkRecords, RecordCheck, recordFault } from './check-block.ts';
import { decodeBlock } from './decode-block.ts';
import { gatherBlock, selectRecords } from './gather-block.ts';
import { encodeBlock } from './write-block.ts';

const NOW_MS = 1_700_000_000_000;
const limits = { ...DEFAULT_LIMITS, hostIdBytesMax: 40, labelsPerReportMax: 4, labelBytesMax: 40 };

const schemas = [[], ['up'], ['load1', 'load5', '{"disk.used"}'], ['a_total']].map((keys) => schemaOf(keys));
const text = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 12 }),
  fc.string({
    unit: fc.constantFrom('a', 'ä', '€', '😀', '\u2028', '\u0085', '\u007f', '\0'),
    maxLength: 14,
  }),
  fc.string({ minLength: 30, maxLength: 50 }),
);
const name = fc.oneof(
  fc.stringMatching(/^[a-z_][a-z0-9_]{0,6}$/),
  fc.constantFrom('__proto__', '', '0a', 'a-b'),
);
const anyLabels: fc.Arbitrary<Labels | undefined> = fc.option(
  fc.array(fc.tuple(name, text), { maxLength: 5 }).map((pairs) => {
    const labels: Record<string, string> = Object.create(null);
    for (const [key, value] of pairs) labels[key] = value;
    return labels;
  }),
  { nil: undefined },
);
const seconds = fc.oneof(
  fc.double({ min: -86_500, max: 400, noNaN: true }).map((age) => NOW_MS / 1_000 + age),
  fc.constantFrom(Number.NaN, Infinity, -1, 0, NOW_MS, NOW_MS / 1_000 - 86_400, NOW_MS / 1_000 + 300),
);

/** A mix of valid and invalid reports. */
const anyReport: fc.Arbitrary<Report> = fc
  .record({
    hostId: fc.oneof({ weight: 3, arbitrary: fc.stringMatching(/^[a-z]{1,9}-[0-9]$/) }, text),
    timestamp: seconds,
    intervalMs: fc.oneof(fc.nat(86_400_000), fc.constantFrom(86_400_001, 2 ** 32 - 1)),
    labels: anyLabels,
    schema: fc.constantFrom(...schemas),
    late: fc.boolean(),
    value: fc.oneof(fc.double(), fc.constantFrom(Number.NaN, Infinity, -Infinity, -0, 5e-324)),
  })
  .map(({ value, ...report }) => ({ ...report, values: packValues(report.schema.keys.map(() => value)) }));

function tableOf(block: Block): readonly (Schema | Fault)[] {
  return resolveSchemas(block.schemas, new SchemaTable(), DEFAULT_LIMITS);
}

function reportsOf(block: Block): Report[] {
  const table = tableOf(block) as readonly Schema[];
  const reports: Report[] = [];
  for (let at = block.start; at < block.end; at = block.next(at)) reports.push(block.reportAt(at, table));
  return reports;
}

/** Copies a block to an unaligned address, like bytes received from the network. */
function received(bytes: Buffer): Buffer {
  const memory = Buffer.alloc(bytes.length + 11, 0xff);
  bytes.copy(memory, 3);
  return memory.subarray(3, 3 + bytes.length);
}

test('reports round-trip through a block', async () => {
  await fc.assert(
    fc.property(fc.array(anyReport, { maxLength: 6 }), (reports) => {
      const back = reportsOf(new Block(received(encodeBlock(reports))));
      expect(back).toHaveLength(reports.length);
      for (const [i, report] of reports.entries()) {
        const same = back[i] as Report;
        expect(same.hostId).toBe(report.hostId);
        expect({ ...same.labels }).toEqual({ ...report.labels });
        expect(Object.is(same.timestamp, report.timestamp) && same.late === report.late).toBe(true);
        if (validateReport(report, limits, NOW_MS) === undefined) expect(sameReport(same, report)).toBe(true);
      }
    }),
  );
});

test('a record passes exactly when its report is valid, and a rejection has the same reason', async () => {
  const seen = new Set<string>();
  await fc.assert(
    fc.property(fc.array(anyReport, { minLength: 1, maxLength: 6 }), (reports) => {
      const block = new Block(received(encodeBlock(reports)));
      const table = tableOf(block);
      const checks = checkRecords(block, table, limits, NOW_MS);
      let at = block.start;
      for (const [i, report] of reports.entries()) {
        const fault = validateReport(report, limits, NOW_MS);
        const isGood = fault === undefined && !report.late;
        expect(checks[i]).toBe(isGood ? RecordCheck.good : RecordCheck.refused);
        const reason = isGood ? 'good' : recordFault(block, at, table, limits, NOW_MS).reason;
        expect(reason).toBe(isGood ? 'good' : (fault?.reason ?? 'record_not_canonical'));
        seen.add(reason ?? '');
        at = block.next(at);
      }
    }),
    { numRuns: caseCount(1_000) },
  );
  expect(seen).toEqual(
    new Set([
      'good',
      'record_not_canonical',
      'host_id_invalid',
      'timestamp_invalid',
      'timestamp_too_old',
      'timestamp_in_future',
      'interval_invalid',
      'labels_invalid',
      'value_not_finite',
    ]),
  );
});

describe('untrusted blocks', () => {
  const block = encodeBlock([
    reportOf('web-1', { rack: 'r7', zone: 'ä' }, 2),
    reportOf('db-2', undefined, 1),
    reportOf('web-1', {}, 3),
  ]);

  test('are either rejected, or every accepted record is the canonical encoding of its report', async () => {
    let opened = 0;
    const change = fc.record({ at: fc.nat(block.length - 1), to: fc.nat(255) });
    await fc.assert(
      fc.property(fc.array(change, { minLength: 1, maxLength: 3 }), (changes) => {
        const bytes = received(block);
        for (const { at, to } of changes) bytes[at] = to;
        let changed: Block;
        try {
          changed = new Block(bytes);
        } catch (error) {
          expect(error).toBeInstanceOf(Fault);
          return;
        }
        opened++;
        const table = tableOf(changed);
        const checks = checkRecords(changed, table, limits, NOW_MS);
        for (let at = changed.start, i = 0; at < changed.end; at = changed.next(at), i++) {
          if (checks[i] !== RecordCheck.good) {
            expect(recordFault(changed, at, table, limits, NOW_MS)).toBeInstanceOf(Fault);
            continue;
          }
          const again = new Block(encodeBlock([changed.reportAt(at, table as readonly Schema[])]));
          const record = Buffer.from(changed.bytes.subarray(at, changed.next(at)));
          record.writeUInt16LE(0, 4); // The schema index differs in the new block.
          expect(again.bytes.subarray(again.start)).toEqual(record);
        }
      }),
      { numRuns: caseCount(3_000) },
    );
    expect(opened).toBeGreaterThan(caseCount(500));
  });

  test('are rejected when truncated or extended by one byte', () => {
    for (let length = 0; length < block.length; length++)
      expect(() => new Block(block.subarray(0, length))).toThrow(Fault);
    expect(() => new Block(Buffer.concat([block, Buffer.alloc(1)]))).toThrow(/do not add up/);
  });

  test('of an unknown version are rejected with the supported version', () => {
    const other = Buffer.from(block);
    other[0] = 2;
    expect(() => new Block(other)).toThrow(/version 2: this build reads version 1/);
    expect(() => new Block(other)).toThrow(expect.objectContaining({ code: 'unimplemented' }));
  });

  test('lose only the records of a schema whose column count differs from its key count', () => {
    const keys = schemaOf(['up']);
    const lying = { hash: keys.hash, keys: ['up', 'down'] };
    const bytes = encodeBlock(
      [
        { ...reportOf('a', undefined, 1), schema: lying, values: packValues([1, 2]) },
        reportOf('b', undefined, 3),
      ],
      (hash) => hash === keys.hash,
    );
    const changed = new Block(bytes);
    const table = new SchemaTable();
    table.intern(keys);
    const resolved = resolveSchemas(changed.schemas, table, DEFAULT_LIMITS);
    expect([...checkRecords(changed, resolved, limits, NOW_MS)]).toEqual([
      RecordCheck.schema,
      RecordCheck.good,
    ]);
    expect(recordFault(changed, changed.start, resolved, limits, NOW_MS).reason).toBe('schema_columns');
  });
});

test('every NaN bit pattern means absent and is encoded canonically', () => {
  const values = Buffer.alloc(16);
  values.writeBigUInt64LE(0xfff8000000000000n, 0); // The result of 0 / 0 on x86.
  values.writeBigUInt64LE(0x7ff8000000000001n, 8); // The NaN of Go.
  const schema = schemaOf(['a', 'b']);
  const block = encodeBlock([{ ...reportOf('h', undefined, 0), schema, values }]);
  expect(block.subarray(-16).toString('hex')).toBe('000000000000f87f'.repeat(2));
});

test('records selected from several blocks form one block with only the schemas that they use', async () => {
  const sent = fc.array(fc.tuple(anyReport, fc.option(fc.nat(2), { nil: undefined })), { maxLength: 8 });
  await fc.assert(
    fc.property(fc.array(sent, { maxLength: 4 }), (batches) => {
      const selected = batches.map((batch) => {
        const block = new Block(received(encodeBlock(batch.map(([report]) => report))));
        return selectRecords({ block, schemas: tableOf(block) }, (_at, i) => batch[i]?.[1]);
      });
      for (let part = 0; part <= 2; part++) {
        const gathered = gatherBlock(selected.flatMap((parts) => parts.get(part) ?? []));
        const own = batches.flat().flatMap(([report, to]) => (to === part ? [report] : []));
        expect(gathered).toEqual(encodeBlock(own));
      }
    }),
  );
});

test('a gathered block flags late records and is decoded with the schema table of the reader', () => {
  const reports = [reportOf('a', { x: 'y' }, 1), reportOf('b', undefined, 2), reportOf('c', undefined, 1)];
  const block = new Block(encodeBlock(reports));
  const records = [...selectRecords({ block, schemas: tableOf(block) }, () => 0).values()];
  const table = new SchemaTable();
  for (const { schema } of reports) table.intern(schema);
  const gathered = gatherBlock(records, { knows: () => true, late: [1] });
  const expected = reports.map((report, i) => ({ ...report, late: i === 1 }));
  expect(decodeBlock(gathered, table, DEFAULT_LIMITS)).toEqual(expected);
  expect(() => decodeBlock(gathered, new SchemaTable(), DEFAULT_LIMITS)).toThrow(/send its keys/);
});

test('the encoding matches docs/internals/formats/block.md byte for byte', () => {
  const block = encodeBlock([{ ...reportOf('web-1', { rack: 'r7' }, 1), intervalMs: 10_000 }]);
  const lines = block.toString('hex').match(/.{1,32}/g);
  expect(lines).toEqual([
    '01000100010000002000000030000000',
    schemaHash(['up']),
    '01000000020000007570000000000000',
    '30000000000005000a00010010270000',
    '00000040fc54d9417765622d31040002',
    '007261636b723700000000000000f03f',
  ]);
});

/** A valid report with `count` values. */
function reportOf(hostId: string, labels: Labels | undefined, count: number): Report {
  const schema = schemaOf(['up', 'load1', 'load5'].slice(0, count));
  const values = packValues(schema.keys.map((_key, i) => i + 1));
  return { hostId, timestamp: NOW_MS / 1_000, intervalMs: 0, labels, schema, values, late: false };
}
