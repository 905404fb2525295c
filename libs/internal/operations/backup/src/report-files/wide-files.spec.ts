/** CSV files with a column per metric. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { PlainReport } from '@ringwatch/metrics';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { readReports } from './select-format.ts';
import type { ReadOptions } from './text-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'wide-files-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function read(content: string | Buffer, options: ReadOptions = { host: 'h' }): Promise<PlainReport[]> {
  writeFileSync(join(folder, 'a.csv'), content);
  const reports: unknown[] = [];
  for await (const page of readReports(join(folder, 'a.csv'), options)) reports.push(...page);
  return reports as PlainReport[];
}

const T = 1_700_000_000;
const DATE = '2023-11-14 22:13:20';

test.each([
  ['dates', `"Time","a","b"\r\n${DATE},1.5,\r\n2023-11-14 22:13:21,2,3`],
  ['milliseconds', `"Time","a","b"\n${T}000,1.5,undefined\n${T + 1}000,2,3\n`],
  ['the hint for Excel', `\uFEFFsep=;\r\n"Time";"a";"b"\r\n${T};1,5;null\r\n${T + 1};2;3`],
  ['a section per series', `"Time","a"\n${T},1.5\n${T + 1},2\n\n"Time","b"\n${T + 1},3\n`],
  ['a row without values', `time,a,b\n${T - 1},,\n${T},1.5,NaN\n${T + 1},2,3\n`],
  ['a column of hosts', `a,host,b,timestamp\n1.5,h,,${T}\n2,,3,${T + 1}\n`],
  ['a column of notes', `time,a,note,b\n${T},1.5,rack 7,\n${T + 1},2,,3\n`],
  ['a row per value', `Series;Time;Value\na;${T};1,5\na;${T + 1};2\nb;${T + 1};3\n`],
])('a file with %s imports for the given host', async (_, text) => {
  expect(await read(text)).toEqual([
    { hostId: 'h', timestamp: T, metrics: { a: 1.5 } },
    { hostId: 'h', timestamp: T + 1, metrics: { a: 2, b: 3 } },
  ]);
});

test('a title is a series key, or else the name of the metric', async () => {
  const titles = ['"{__name__=""up"", job=""a""}"', 'Load 1m', '"{job=""a""}"'];
  const [report] = await read(`Time,${titles.join(',')}\n${T},1,2,3`);
  expect(report?.metrics).toEqual({ 'up{job="a"}': 1, '{"Load 1m"}': 2, 'value{job="a"}': 3 });
});

test.each([
  ['12.5%', 12.5, 'in %'],
  ['1.50 GiB', 1.5 * 2 ** 30, 'in bytes'],
  ['1.1 kB/s', 1_100, 'in bytes per second'],
  ['8 Mb/s', 8e6, 'in bits per second'],
  ['350 ms', 0.35, 'in seconds'],
  ['2 hours', 7_200, 'in seconds'],
  ['-1.2 Mil', -1.2e6, 'as plain numbers'],
])('the formatted value %s is %d, with a notice', async (cell, value, result) => {
  const notices: string[] = [];
  const [report] = await read(`Time,a\n${T},${cell}`, { host: 'h', warn: (notice) => notices.push(notice) });
  expect(report?.metrics).toEqual({ a: value });
  expect(notices).toEqual([expect.stringMatching(`"a" have units, and are imported ${result}$`)]);
});

test('an offset applies only to the times that have none', async () => {
  const reports = await read(`Time,a\n${DATE},1\n${DATE}Z,2`, { host: 'h', utcOffsetSeconds: 7_200 });
  expect(reports.map(({ timestamp }) => timestamp)).toEqual([T - 7_200, T]);
});

test('the output of sadf -d imports with its devices as labels', async () => {
  const text = [
    'db;-1;2023-11-14 22:00:00 UTC;LINUX-RESTART\t(2 CPU)',
    '# hostname;interval;timestamp;CPU;%user',
    `db;600;${DATE} UTC;-1;1.25`,
    `db;600;${DATE} UTC;0;2.50`,
    `db;-1;${DATE} UTC;COM upgrade; then reboot`,
    '# hostname;interval;timestamp;INTR;CPU*',
    `db;600;${DATE} UTC;sum;9.00;4.00;5.00`,
    '# hostname;interval;timestamp;runq-sz;ldavg-1',
    `db;600;${DATE} UTC;3;0.10`,
    '# hostname;interval;timestamp;IFACE;rxkB/s',
    `db;600;${DATE} UTC;eth0;0.13`,
    '# hostname;interval;timestamp;retrans/s',
    `db;600;${DATE} UTC;1.00`,
    '# hostname;interval;timestamp;atmptf/s;retrans/s',
    `db;600;${DATE} UTC;;2.00`,
  ].join('\n');
  const metrics = {
    'sar_user_percent{cpu="all"}': 1.25,
    'sar_user_percent{cpu="0"}': 2.5,
    sar_runq_sz: 3,
    sar_retrans_per_second: 1,
    sar_retrseg_per_second: 2,
    sar_ldavg_1: 0.1,
    'sar_rxkB_per_second{iface="eth0"}': 0.13,
  };
  expect(await read(text, {})).toEqual([{ hostId: 'db', timestamp: T, metrics }]);
});

test.each([
  [`Time,a\n${T},1`, 'line 1: the header has no column "hostId"; name the host with --host'],
  [`time,metric,value\n${T},a,1`, 'line 1: the header has no column "hostId"; name the host with --host'],
  [`host,time,name,value\nh,${T},a,1`, 'line 1: the header has no column "metric"'],
  [`host,time,a,a\nh,${T},1,2`, 'line 1: the header has the column "a" twice'],
  [`host,time,a\nh,${T},x\nh,${T + 1},1`, 'line 2, column "a": "x" is not a finite decimal number'],
  ['host,time,a\nh,46391.41,1', 'line 2, column "timestamp": "46391.41" is before 1973'],
  [`host,time,a\nh,${T},3 apples`, 'turn off "Formatted data"'],
  [`host,time,a,b\nh,${T},1`, 'line 2, column "b": the cell is missing'],
  [`host,time,a\nh,${T},1,5`, 'line 2: the row has 4 cells, but the header has 3'],
  [`host,time,a\nh,,1`, 'line 2, column "timestamp"'],
  [`host,time,a\nh,${T},1\nh,${T},2`, 'line 3: duplicate of line 2'],
])('%j is refused: %s', async (text, message) => {
  await expect(read(text, {})).rejects.toThrow(message);
});

test('any table gives the result of its file with a row per value', async () => {
  const cell = fc.option(fc.double({ noNaN: true, noDefaultInfinity: true }).map(String), { nil: '' });
  const tables = fc.array(fc.tuple(cell, cell, cell), { maxLength: 8 });
  const property = fc.property(tables, fc.constantFrom(',', '\t', '|'), async (table, delimiter) => {
    const wide = [['time', 'm0', 'm1', 'm2'], ...table.map((cells, row) => [T + row, ...cells])];
    const long = table.flatMap((cells, row) => cells.map((value, i) => ['h', T + row, `m${i}`, value]));
    const toText = (rows: unknown[][]): string => rows.map((cells) => cells.join(delimiter)).join('\n');
    const rows = [['host', 'time', 'metric', 'value'], ...long.filter(([, , , value]) => value !== '')];
    expect(await read(toText(wide), { host: 'h', decimalSeparator: '.' })).toEqual(
      await read(toText(rows), { decimalSeparator: '.' }),
    );
  });
  await fc.assert(property, { numRuns: 30 });
});
