import { mkdtempSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import {
  packValues,
  reportOf,
  sameReport,
  schemaOf,
  type PlainReport,
  type Report,
} from '@ringwatch/metrics';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatOf } from './select-format.ts';

const folder = mkdtempSync(join(tmpdir(), 'report-files-'));

async function* pagesOf(reports: readonly Report[]): AsyncGenerator<readonly Report[]> {
  for (let at = 0; at < reports.length; at += 3) yield reports.slice(at, at + 3);
}

async function write(file: string, reports: readonly Report[]): Promise<void> {
  const parts: Buffer[] = [];
  for await (const part of formatOf(file).encode(pagesOf(reports))) parts.push(Buffer.from(part));
  await writeFile(file, Buffer.concat(parts));
}

async function read(file: string): Promise<Report[]> {
  const reports: Report[] = [];
  for await (const page of formatOf(file).decode(file))
    reports.push(...page.map((plain) => reportOf(plain as PlainReport)));
  return reports;
}

async function readText(name: string, text: string | Buffer): Promise<Report[]> {
  await writeFile(join(folder, name), text);
  return read(join(folder, name));
}

const hostId = fc.oneof(
  fc.constantFrom('web-1', 'a,b', '"', '""x"', ' ', "o'brien", 'größe', '-', '1', '漢字😀', '=1+1', '#'),
  fc.stringMatching(/^[\u0020-\u007e]{1,20}$/),
);
const key = fc.constantFrom(
  'load1',
  'cpu_seconds_total{cpu="0",mode="user"}',
  '{"disk.used",mount="/a,b"}',
  'up{job="a\\nb\\\\"}',
  'up{job="\r"}',
  'up{job="\u2028"}',
  '{"größe in %"}',
);
const value = fc.oneof(
  fc.constantFrom(0, -0, 1e300, 5e-324, -1.7976931348623157e308, 0.1 + 0.2, 2 ** 53, Number.NaN),
  fc.double({ noDefaultInfinity: true }),
);
const anyReport: fc.Arbitrary<Report> = fc
  .record({
    hostId,
    timestamp: fc.oneof(fc.nat(2e9), fc.double({ min: 1, max: 2e9, noNaN: true })),
    metrics: fc.dictionary(key, value, { minKeys: 1 }),
    intervalMs: fc.nat(86_400_000),
    labels: fc.option(fc.constant({ rack: 'r,7"' }), { nil: undefined }),
  })
  .map(({ metrics, ...report }) => {
    const schema = schemaOf(Object.keys(metrics));
    const values = packValues(schema.keys.map((name) => metrics[name as keyof typeof metrics]));
    return { ...report, schema, values, late: false };
  });
const reportsArbitrary = fc.uniqueArray(anyReport, {
  maxLength: 12,
  selector: (report) => `${report.timestamp} ${report.hostId}`,
});

test('ndjson keeps reports as they are', async () => {
  const file = join(folder, 'all.ndjson');
  await fc.assert(
    fc.property(reportsArbitrary, async (reports) => {
      await write(file, reports);
      const again = await read(file);
      expect(again.length).toBe(reports.length);
      for (const [i, report] of reports.entries()) expect(sameReport(report, again[i] as Report)).toBe(true);
    }),
  );
});

test.each(['csv', 'parquet'])('%s keeps every value with its host, time and series', async (format) => {
  const file = join(folder, `all.${format}`);
  await fc.assert(
    fc.property(reportsArbitrary, async (reports) => {
      await write(file, reports);
      const hasValues = ({ values }: Report): boolean =>
        Array.from({ length: values.length / 8 }, (_, i) => values.readDoubleLE(i * 8)).some(
          (number) => !Number.isNaN(number),
        );
      const kept = reports
        .filter(hasValues)
        .map((report) => ({ ...report, intervalMs: 0, labels: undefined }))
        .sort((a, b) => a.timestamp - b.timestamp || (a.hostId < b.hostId ? -1 : 1));
      const again = await read(file);
      expect(again.length).toBe(kept.length);
      for (const [i, report] of kept.entries()) expect(sameReport(report, again[i] as Report)).toBe(true);
    }),
  );
});

test('a Parquet file of several row groups is read in order', { tags: ['full'] }, async () => {
  const wide = schemaOf(Array.from({ length: 1_000 }, (_, i) => `m${i}`));
  const values = packValues(wide.keys.map((_, i) => i % 7));
  const reports = Array.from({ length: 120 }, (_, i): Report => {
    return { hostId: 'a', timestamp: i, intervalMs: 0, labels: undefined, schema: wide, values, late: false };
  });
  await write(join(folder, 'groups.parquet'), reports);
  const again = await read(join(folder, 'groups.parquet'));
  expect(again.map(({ timestamp }) => timestamp)).toEqual(reports.map(({ timestamp }) => timestamp));
  expect(again.every((report, i) => sameReport(report, reports[i] as Report))).toBe(true);
});

test('CSV of other programs is read: line ends of two characters, quotes around everything', async () => {
  const text = 'hostId,timestamp,metric,value\r\n"a","1","up{job=""x\ny""}","2"\r\n\r\na,1,load1,-0';
  const [report, ...others] = await readText('other.csv', text);
  expect(others).toEqual([]);
  expect(report).toMatchObject({ hostId: 'a', timestamp: 1, schema: { keys: ['load1', 'up{job="x\\ny"}'] } });
  expect(report?.values).toEqual(packValues([-0, 2]));
});

test.each([
  ['no header', 'a,1,load1,2\n', 'no header'],
  ['a field too many', 'hostId,timestamp,metric,value\na,1,load1,2,3\n', 'line 2'],
  ['no metric', 'hostId,timestamp,metric,value\na,1,,2\n', 'line 2'],
  ['text behind quotes', 'hostId,timestamp,metric,value\n"a"b,1,load1,2\n', 'line 2'],
  ['an open quote at the end', 'hostId,timestamp,metric,value\na,1,load1,2\n"a,1,load1,2\n', 'line 3'],
])('CSV with %s is refused with its place', async (_, text, place) => {
  await expect(readText('wrong.csv', text)).rejects.toThrow(place);
});

test('a line that is not JSON is refused with its number, also in a compressed file', async () => {
  const line = '{"hostId":"a","timestamp":1,"metrics":{"load1":1}}\n';
  await expect(readText('wrong.ndjson', `${line}\n{"hostId"`)).rejects.toThrow('line 3');
  expect(await readText('right.ndjson.gz', gzipSync(line + line))).toHaveLength(2);
  await expect(readText('cut.ndjson.gz', gzipSync(line).subarray(0, 30))).rejects.toThrow();
});

test('a format is named, or the name of the file ends in it', () => {
  expect(formatOf('a.csv')).not.toBe(formatOf('a.parquet'));
  expect(formatOf('-', 'ndjson')).toBe(formatOf('a.ndjson.gz'));
  expect(() => formatOf('-')).toThrow('--format');
});
