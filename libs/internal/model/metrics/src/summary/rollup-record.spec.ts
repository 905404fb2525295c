import { crc32 } from 'node:zlib';
import { Fault, randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { madeUpReports, madeUpSchema } from '../fake.ts';
import { packValues } from '../report.ts';
import { schemaOf } from '../schema.ts';
import {
  decodeRollupRecord,
  encodeRollupRecord,
  rollupRecordFromJson,
  rollupRecordToJson,
} from './rollup-record.ts';
import { summaryOf, type Summary } from './summary.ts';

const DAY = 20_000 * 86_400;

function summary(keys: readonly string[], ...rows: number[][]): Summary {
  const common = { hostId: 'a', intervalMs: 0, labels: undefined, late: false, schema: schemaOf(keys) };
  return summaryOf(rows.map((row, i) => ({ ...common, timestamp: i, values: packValues(row) }))) as Summary;
}

const hours = new Map([
  [0, summary(['load1', 'sent_total'], [0.1, 5], [1e300, 9])],
  [7, summary([], [])],
  [23, summary(['up{job="a"}'], [1])],
]);
const record = encodeRollupRecord(DAY, hours);

test('a record survives JSON with its schemas and exact values', () => {
  const json = JSON.parse(JSON.stringify(rollupRecordToJson(record))) as ReturnType<
    typeof rollupRecordToJson
  >;
  expect(decodeRollupRecord(rollupRecordFromJson(json))).toEqual(hours);
});

test('a day of a synthetic host has the size that the capacity model states', () => {
  const reports = madeUpReports({ host: 1, start: DAY, rows: 24 * 360, stepSeconds: 10 });
  const day = new Map<number, Summary>();
  for (let hour = 0; hour < 24; hour++)
    day.set(hour, summaryOf(reports.slice(hour * 360, (hour + 1) * 360)) as Summary);
  const bytesPerSeries = encodeRollupRecord(DAY, day).data.length / madeUpSchema.keys.length;
  expect(Math.round(bytesPerSeries)).toBe(131);
});

test.each([
  [{ day: DAY + 1 }, 'not the start of a UTC day'],
  [{ schemas: [] }, 'is missing'],
  [{ schemas: ['b\na'] }, 'cannot be read'],
  [{ data: record.data.subarray(1) }, 'checksum'],
])('the record with %j is refused', (change, cause) => {
  expect(() => decodeRollupRecord({ ...record, ...change })).toThrow(cause);
});

test('altered bytes with a valid checksum are read or refused with a coded fault', () => {
  const random = new SeededRandom(1);
  const outcomes = new Set<string>();
  for (let i = 0; i < 3_000; i++) {
    const data = Buffer.from(record.data);
    data[randomBelow(random, data.length - 4)] = randomBelow(random, 256);
    data.writeUInt32LE(crc32(data.subarray(0, -4)), data.length - 4);
    try {
      outcomes.add(decodeRollupRecord({ ...record, data }).size <= 24 ? 'read' : 'too many hours');
    } catch (error) {
      outcomes.add(error instanceof Fault ? error.reason : String(error));
    }
  }
  expect(outcomes).toEqual(new Set(['read', 'rollup_invalid']));
});
