import { SeededRandom } from '@ringwatch/kernel/fake';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { caseCount, seedCount } from '../../../../../../tools/services/seeds.mjs';
import { madeUpReports } from '../fake.ts';
import { packValues, type Report } from '../report.ts';
import { schemaOf } from '../schema.ts';
import { encodeTable, TableHead } from './summary-table.ts';
import { STATS, summaryOf, type Summary } from './summary.ts';

const NOW = 1_800_000_000;
const schema = schemaOf(['a', 'b_total']);

function summariesOf(hosts: readonly (readonly (readonly [number, number])[])[]): Summary[] {
  return hosts.map((rows) => {
    const reports = rows.map((values, i): Report => ({
      hostId: 'a',
      timestamp: NOW + i,
      intervalMs: 1_000,
      labels: undefined,
      schema,
      values: packValues(values),
      late: false,
    }));
    return summaryOf(reports) as Summary;
  });
}

const odd = fc.constantFrom(
  Infinity,
  -Infinity,
  -0,
  Number.NaN,
  5e-324,
  Number.MAX_VALUE,
  2 ** 53 + 2,
  1e-15,
);
const value = fc.oneof(
  odd,
  fc.double(),
  fc.integer(),
  fc.nat(1_000).map((n) => n / 100),
);
const hosts = fc.array(fc.array(fc.tuple(value, value), { minLength: 1, maxLength: 6 }), {
  minLength: 1,
  maxLength: 20,
});

test('summaries round-trip through a table bit for bit', async () => {
  await fc.assert(
    fc.property(hosts, (rows) => {
      const summaries = summariesOf(rows);
      const { head, body } = encodeTable(summaries);
      const table = new TableHead(head, 0);
      expect([table.end, table.bodyBytes]).toEqual([head.length, body.length]);
      for (const [i, { reports, stats }] of table.readAll(body, schema).entries()) {
        expect(reports).toBe(summaries[i]?.reports);
        expect(stats).toEqual(summaries[i]?.stats);
      }
    }),
    { numRuns: seedCount('SUMMARY_RUNS', { quick: 500, full: 2_000 }) },
  );
});

test('one series can be decoded without the others', () => {
  const summaries = [1, 2, 3].map((host) => {
    const reports = madeUpReports({ host, start: NOW, rows: 60, stepSeconds: 10 });
    return summaryOf(reports) as Summary;
  });
  const { keys } = (summaries[0] as Summary).schema;
  const { head, body } = encodeTable(summaries);
  const table = new TableHead(head, 0);
  const wanted = [3, keys.findIndex((key) => key.startsWith('work_7_total'))];
  for (const [i, location] of table.locationsOf(wanted).entries()) {
    const series = table.readSeries(
      body.subarray(location.at, location.at + location.bytes),
      location,
      i === 1,
    );
    const at = (wanted[i] as number) * STATS;
    expect([...series]).toEqual(summaries.flatMap(({ stats }) => Array.from(stats.subarray(at, at + STATS))));
  }
});

test('a corrupt series is rejected, and a random head never crashes the parser', () => {
  const { head, body } = encodeTable(summariesOf([[[1, 2]], [[3, 4]], [[5.5, 6]]]));
  const table = new TableHead(head, 0);
  for (let bit = 0; bit < body.length * 8; bit++) {
    const changed = Buffer.from(body);
    changed.writeUInt8(changed.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
    expect(() => table.readAll(changed, schema)).toThrow(/summary is corrupt/);
  }
  const random = new SeededRandom(1);
  for (let run = 0; run < caseCount(20_000); run++) {
    const noise = Buffer.from(Array.from({ length: 40 }, () => Math.floor(random.next() * 256)));
    try {
      expect(new TableHead(noise, 0).rows).toBeGreaterThan(0);
    } catch (error) {
      expect(error).toBeInstanceOf(RangeError);
    }
  }
});
