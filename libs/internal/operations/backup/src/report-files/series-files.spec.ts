/** Files in which columns identify the series, and their dates and numbers. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { resultCsvLines } from '@ringwatch/kernel/text';
import { formatSeriesKey, type PlainReport } from '@ringwatch/metrics';
import * as fc from 'fast-check';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { afterAll, expect, test } from 'vitest';
import { readReports } from './select-format.ts';
import type { ReadOptions } from './text-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'series-files-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** 2027-01-08T00:00:00Z */
const T = 1_799_366_400;
const HOST = { host: 'h' };

/** Returns a line for each value: the host, the seconds after {@link T}, the series and the value. */
async function read(content: string | Buffer, options: ReadOptions = {}, name = 'a.csv'): Promise<string[]> {
  writeFileSync(join(folder, name), content);
  const pages = await Array.fromAsync(readReports(join(folder, name), options));
  return (pages.flat() as Required<PlainReport>[]).flatMap(({ hostId, timestamp, metrics }) =>
    Object.entries(metrics).map(([key, value]) => `${hostId} ${timestamp - T} ${key} ${value}`),
  );
}

test.each<[string, ReadOptions, string[]]>([
  [
    `__name__,__value__,__timestamp__,instance\nup,1,${T}000,a:1\nup,0,${T + 1}000,b:1`,
    {},
    ['a:1 0 up 1', 'b:1 1 up 0'],
  ],
  [`__name__,__value__,__timestamp__:unix_s,instance\nup,1,${T},a`, HOST, ['h 0 up{instance="a"} 1']],
  [`__name__,host,instance,name,timestamp,value\nm,x,a,n,${T},1`, {}, ['a 0 m{host="x",name="n"} 1']],
  [
    `Time,device,Value\n${T},sda,1\n${T + 1},0,2`,
    HOST,
    ['h 0 Value{device="sda"} 1', 'h 1 Value{device="0"} 2'],
  ],
  [
    `Time,code,Value\n${T},200,1\n${T},500,2`,
    { ...HOST, metric: 'm' },
    ['h 0 m{code="200"} 1', 'h 0 m{code="500"} 2'],
  ],
  [`Time,Min,Value\n${T},0.5,1`, HOST, ['h 0 Min 0.5', 'h 0 Value 1']],
  [`Time,ip,rx,tx\n${T},10.0.0.1,1,2`, HOST, ['h 0 rx{ip="10.0.0.1"} 1', 'h 0 tx{ip="10.0.0.1"} 2']],
  [
    `Time,cpu,idle\n${T},0,1\n${T},1,2`,
    { ...HOST, labels: ['cpu'] },
    ['h 0 idle{cpu="0"} 1', 'h 0 idle{cpu="1"} 2'],
  ],
  [
    `host,time,metric,cpu,value\nh,${T},m,0,1\nh,${T + 1},m,0,2`,
    {},
    ['h 0 m{cpu="0"} 1', 'h 1 m{cpu="0"} 2'],
  ],
  [`id,host,time,metric,value\n1,h,${T},m,1\n2,h,${T + 1},m,2`, { labels: [''] }, ['h 0 m 1', 'h 1 m 2']],
  [`host,timestamp,date,metric,value\nh,${T},2027-01-08,m,1`, {}, ['h 0 m 1']],
  [
    `"Time","load1{instance=""a"", job=""ringwatch""}","{instance=""b"", job=""x""}"\n${T},1,2`,
    {},
    ['a 0 load1 1', 'b 0 value{job="x"} 2'],
  ],
  [`host,time,metric,value\nh,${T},a,\nh,${T},b,null\nh,${T},c,NaN\nh,${T},d,5%`, {}, ['h 0 d 5']],
  ['Date,Time,a\n2027-01-08,0:01,1', HOST, ['h 60 a 1']],
])('%j with %j is imported', async (text, options, lines) => {
  expect(await read(text, options)).toEqual(lines);
});

test.each([
  [
    `id,host,time,metric,value\n1,h,${T},m,1\n2,h,${T + 1},m,2`,
    /line 1: .*"id" may or may not identify series; .*--labels/,
  ],
  [`host,time,cpu,idle\nh,${T},0,1\nh,${T},1,2`, /line 3: duplicate of line 2 .*--labels/],
  [
    `host,time,metric,a,value\nh,${T},"m{a=""x""}",y,1`,
    /line 2, column "metric": the column "a" contradicts/,
  ],
  [`host,time,a\nh,${T},Inf`, 'line 2, column "a": "Inf" is not a finite decimal number'],
  [`host,time,"a{b="c"}"\nh,${T},1`, /line 1, .*double each quote/],
  ['host,time,a\nh,01.02.2027,1', /line 2, .*\(2027-02-01 or 2027-01-02\); add --date-order/],
  ['host,time,a\nh,30 Feb 2027,1', 'is not Unix seconds or a valid date'],
  ['host,time,a\nh,1/8/27,1', 'is not Unix seconds or a valid date'],
  [`host;time;a\nh;${T};987\nh;${T + 1};1,520`, /line 3, .*\(1.52 or 1520\); add --decimal-separator/],
  [`host\ttime\ta\nh\t${T}\t987\nh\t${T + 1}\t1.520`, /line 3, .*\(1.52 or 1520\); add --decimal-separator/],
])('%j is refused: %s', async (text, message) => {
  await expect(read(text)).rejects.toThrow(message);
});

test.each<[string, number, ReadOptions?]>([
  ['2027/01/08', 0],
  ['2027/1/8 9:05', 32_700],
  ['8 Jan 2027', 0],
  ['08-JAN-2027 00:00:01.5', 1.5],
  ['January 8, 2027 12:30 AM', 1_800],
  ['Jan 8, 2027, 1:00:00 PM', 46_800],
  ['Fri, 08 Jan 2027 00:00:00 GMT', 0, { utcOffsetSeconds: 60 }],
  ['2027-01-08', -60, { utcOffsetSeconds: 60 }],
  ['13.01.2027', 5 * 86_400],
  ['1/13/2027', 5 * 86_400],
  ['08.01.2027', 0, { dateOrder: 'dmy' }],
  ['1/8/2027', 0, { dateOrder: 'mdy' }],
])('the date %s is %d s after the origin', async (date, seconds, options = {}) => {
  expect(await read(`host,time,a\nh,"${date}",1`, options)).toEqual([`h ${seconds} a 1`]);
});

test('a long header is read whole, or refused by its limit', async () => {
  const table = (columns: number): string => {
    const titles = Array.from({ length: columns }, (_, i) => `${'m'.repeat(500)}${i}`);
    return `${titles.join()},time\n${titles.map(() => 1).join()},${T}\n`;
  };
  expect(await read(table(400), HOST)).toHaveLength(400);
  for (const columns of [2_100, 5_000])
    await expect(read(table(columns), HOST)).rejects.toThrow('line 1: the row exceeds 1048576 bytes');
});

test('the CSV of any query result keeps its series apart', async () => {
  const text = fc.constantFrom('0', '1.5', 'a', '=1', ' x', 'a;b', '"', 'null');
  const labels = fc.dictionary(fc.constantFrom('cpu', 'id', 'note', 'host', 'le'), text);
  const series = fc.uniqueArray(labels, { minLength: 1, selector: (one) => formatSeriesKey('m', one) });
  const property = fc.property(series, fc.boolean(), async (all, isNamed) => {
    const result = all.map((one, i) => ({
      metric: { ...one, ...(isNamed && { __name__: 'm' }), instance: 'a', job: 'ringwatch' },
      values: [[T + i, '1.234'] as const],
    }));
    const file = ['\uFEFF', ...resultCsvLines({ resultType: 'matrix', result })].join('');
    expect(await read(file, { metric: 'm' })).toEqual(
      all.map((one, i) => `a ${i} ${formatSeriesKey('m', one)} 1.234`),
    );
  });
  await fc.assert(property, { numRuns: 50 });
});

test('further columns of Parquet are labels, and a row without a value is skipped', async () => {
  const columns = {
    hostId: ['h', 'h', 'h', 'h'],
    timestamp: [T, T + 1, T + 2, T + 3],
    metric: ['m', 'm', 'm', 'm'],
    device: ['sda', 'sdb', 'sda', 'sda'],
    value: [1.5, 2, null, Number.NaN],
  };
  const columnData = Object.entries(columns).map(([name, data]) => ({ name, data }));
  expect(await read(Buffer.from(parquetWriteBuffer({ columnData })), {}, 'a.parquet')).toEqual([
    'h 0 m{device="sda"} 1.5',
    'h 1 m{device="sdb"} 2',
  ]);
});
