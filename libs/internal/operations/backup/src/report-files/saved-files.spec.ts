/** Report files as people, spreadsheets and older releases save them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as readAll } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { reportOf, type PlainReport } from '@ringwatch/metrics';
import { afterAll, expect, test } from 'vitest';
import { formatOf, readReports } from './select-format.ts';
import type { ReadOptions } from './text-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'saved-files-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function read(
  content: string | Buffer,
  name = 'a.csv',
  options: ReadOptions = {},
): Promise<PlainReport[]> {
  writeFileSync(join(folder, name), content);
  const reports: unknown[] = [];
  for await (const page of readReports(join(folder, name), options)) reports.push(...page);
  return reports as PlainReport[];
}

const T = 1_700_000_000;
const HEADER = 'hostId,timestamp,metric,value\n';
const SEMICOLONS = 'hostId;timestamp;metric;value\n';
const ROWS = `münchen-1,${T},load1,1.5\nmönchen-1,${T + 1},load1,2\n`;
const CSV = HEADER + ROWS;
const REPORTS = [
  { hostId: 'münchen-1', timestamp: T, metrics: { load1: 1.5 } },
  { hostId: 'mönchen-1', timestamp: T + 1, metrics: { load1: 2 } },
];
const NDJSON = REPORTS.map((report) => `${JSON.stringify(report)}\n`).join('');

test.each([
  ['a.csv', CSV],
  ['A.CSV', CSV],
  ['a.ndjson', NDJSON],
  ['a.jsonl', NDJSON],
])('%s is read in every encoding and with every line ending', async (name, text) => {
  const forms = [`\uFEFF${text}`, Buffer.from(`\uFEFF${text}`, 'utf16le'), gzipSync(text), text.trimEnd()];
  for (const form of [...forms, text.replaceAll('\n', '\r\n'), text.replaceAll('\n', '\r')])
    expect(await read(form, name)).toEqual(REPORTS);
  const windows = Buffer.from(text, 'latin1');
  await expect(read(windows, name)).rejects.toThrow(/is not valid UTF-8; .*--encoding/);
  expect(await read(windows, name, { encoding: 'windows-1252' })).toEqual(REPORTS);
  await expect(read('', name)).rejects.toThrow('is empty');
});

test.each([
  ['a header in another case, with spaces', `Host ID, TIMESTAMP ,Metric,Value\n${ROWS}`],
  [
    'other and reordered columns',
    `value,note,metric,time,host\n1.5,x,load1,${T},münchen-1\n2,,load1,${T + 1},mönchen-1`,
  ],
  ['semicolons and decimal commas', CSV.replaceAll(',', ';').replace('.', ',')],
  ['tabs and an empty column', CSV.replaceAll(',', '\t').replaceAll(/^(?=.)/gm, '\t')],
  ['empty rows', `\n,,,\n${HEADER}\n,,,\n${ROWS}  \n,,,\n`],
  ['a title', `sep=,\n"Load, 19" rack\n\n${CSV}`],
  ['trailing delimiters', HEADER + ROWS.replaceAll('\n', ',,\n')],
  ['a repeated header', HEADER + ROWS.replace('\n', `\n\uFEFF${HEADER}`)],
  ['spaces around cells', HEADER + ROWS.replaceAll(',', ' , ')],
  ['a padded host id in a file that was not exported', `${HEADER} ${ROWS.replace(',2', ', 2')}`],
  ['ISO times', CSV.replace(`${T}`, '2023-11-14T23:13:20+01:00').replace(`${T + 1}`, '2023-11-14 22:13:21')],
  ['a time with all its digits in scientific notation', CSV.replace(`${T + 1}`, '1.700000001E+09')],
])('CSV with %s gives the result of the clean file', async (_, text) => {
  expect(await read(text)).toEqual(REPORTS);
});

test('rows may be in any order', async () => {
  expect(await read(`${HEADER}h,${T + 1},a,2\nh,${T},a,1\nh,${T},b,3\nh,${T + 1},b,4\n`)).toEqual([
    { hostId: 'h', timestamp: T, metrics: { a: 1, b: 3 } },
    { hostId: 'h', timestamp: T + 1, metrics: { a: 2, b: 4 } },
  ]);
});

test.each([
  [`h,${T},a,1\nh,${T + 1},a,1\nh,${T},a,2`, 'line 4: duplicate of line 2'],
  [`h,${T},a,1\nh,${T},a{x=""},2`, 'line 3: duplicate of line 2'],
  ['h,1.79828E+09,a,1', 'line 2, column "timestamp": "1.79828E+09" has lost digits'],
  [`h,${T}000,a,1`, /line 2, column "timestamp": .*milliseconds/],
  ['h,03/04/2027,a,1', 'line 2, column "timestamp": "03/04/2027" is ambiguous'],
  ['h,2026-02-30,a,1', 'line 2, column "timestamp"'],
  ...['0x10', '0b1', 'Infinity', '1e999', '5%', '1.2.3'].map((cell) => [
    `h,${T},a,${cell}`,
    `line 2, column "value": "${cell}" is not a finite decimal number`,
  ]),
  [`h,${T},a,"1,234"`, 'line 2, column "value": "1,234" is ambiguous (1.234 or 1234)'],
  [`h,${T},a,1,5`, 'line 2: the row has 5 cells, but the header has 4'],
  [`h,${T},a`, 'line 2, column "value": the cell is missing'],
  [`\r\nh,${T},"a{x=""\r\n""}",1\r\nh,${T},a{,1`, 'line 5, column "metric"'],
  [`h,${T},a,1\nh,${T},"b,1\nh,${T},c,1`, 'line 3, column 3: a quote is never closed'],
] as [string, string | RegExp][])('the rows %j are refused: %s', async (rows, message) => {
  await expect(read(HEADER + rows)).rejects.toThrow(message);
});

test.each([
  [ROWS, 'has no header'],
  ['hostId,timestamp,metric,reading\n', 'line 1: the header has no column "value"'],
  ['hostId,timestamp,metric,value,Value\n', 'the column "value" twice'],
])('the header of %j is refused: %s', async (text, message) => {
  await expect(read(text)).rejects.toThrow(message);
});

test('an ambiguous number is a decimal only if the file agrees, or the separator is given', async () => {
  const values = async (cells: readonly string[], options?: ReadOptions): Promise<unknown> => {
    const rows = cells.map((cell, i) => `h;${T};m${i};${cell}\n`).join('');
    return Object.values((await read(SEMICOLONS + rows, 'a.csv', options))[0]?.metrics ?? {});
  };
  expect(await values(['1,234', '1.234.567,5', '1 234', '\u22122,5E+3'])).toEqual([
    1.234, 1_234_567.5, 1_234, -2_500,
  ]);
  expect(await values(['1.234', '0.5'])).toEqual([1.234, 0.5]);
  await expect(values(['1,234'])).rejects.toThrow('--decimal-separator');
  await expect(values(['1.234'])).rejects.toThrow('--decimal-separator');
  await expect(values(['0,5', '1.234'])).rejects.toThrow('line 3, column "value"');
  await expect(values(['1,234', '0.5'])).rejects.toThrow('line 2, column "value"');
  expect(await values(['1.234', '0,5'], { decimalSeparator: ',' })).toEqual([1_234, 0.5]);
});

const AWKWARD_HOSTS = [
  '=1+1',
  '+1',
  '-1',
  '@a',
  ' =a',
  "'=a",
  "''=a",
  "'=a,b",
  "'a",
  ' a ',
  ' ',
  'a;=b',
  '\u00A0a',
];
const awkward = AWKWARD_HOSTS.map((hostId, i) => ({
  hostId,
  timestamp: T + i,
  metrics: { 'up{a="\u001B"}': -1.234 },
}));

test('an export has no formula, and imports to equal data also with other line endings', async () => {
  const text = await readAll(formatOf('a.csv').encode([awkward.map(reportOf)]));
  expect(text).not.toMatch(/^"?\s*[=+\-@]/m);
  expect(await read(text)).toEqual(awkward);
  expect(await read(text.replaceAll('\n', '\r\n'))).toEqual(awkward);
});

test('an export without escaping, as older releases wrote it, imports to equal data', async () => {
  const rows = awkward.map(({ hostId, timestamp }) => {
    return `${hostId.includes(',') ? `"${hostId}"` : hostId},${timestamp},"up{a=""\u001B""}",-1.234\n`;
  });
  expect(await read(HEADER + rows.join(''))).toEqual(awkward);
  expect(await read(HEADER)).toEqual([]);
});

test.each([
  [`${NDJSON}{"hostId":"a",}`, 'line 3, column 14: remove the trailing comma'],
  [JSON.stringify(REPORTS, undefined, 2), 'line 1: NDJSON has one complete report on each line'],
  ['{"a":'.repeat(1_000), 'levels of nesting at line 1'],
])('invalid NDJSON is refused with its cause: %#', async (text, message) => {
  await expect(read(text, 'a.ndjson')).rejects.toThrow(message);
});
