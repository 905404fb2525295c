import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { MemoryLogger } from '@ringwatch/kernel/fake';
import { writeTree } from '../fixture-tree.suite.ts';
import { FILE_BYTES_MAX, FILES_MAX, SERIES_MAX, TextfileSource } from './textfile-source.ts';

const seriesOf = async (source: TextfileSource): Promise<Record<string, number>> =>
  Object.fromEntries([...(await source.read()).values].filter(([key]) => !key.startsWith('textfile_')));

test.each([
  ['a syntax error', 'ok 1\nbad{ 2\n', 'line 2: a closing brace is missing'],
  ['a decimal comma', 'bad 1,5\n', 'line 1: the value "1,5" is not a 64-bit float; write it like 1234.5'],
  ['a timestamp', 'bad 1 1700000000000\n', 'timestamps are not supported'],
  ['an incomplete last line', 'bad 12', 'end it with a line feed'],
  ['a repeated series', 'bad{x="1",y="2"} 1\nbad{y="2",x="1"} 1\n', 'occurs twice'],
  ['UTF-16', Buffer.from('bad 1\n', 'utf16le'), 'not UTF-8'],
  ['a long key', `bad{x="${'y'.repeat(600)}"} 1\n`, 'longer than 512 bytes'],
  ['a series of another file', 'ok 1\nfirst 5\n', 'an earlier file also has the series first'],
  ['a base metric', 'load1{x="y"} 99\n', 'the agent itself reports load1'],
  ['too many bytes', '#'.repeat(FILE_BYTES_MAX + 1), `limit ${FILE_BYTES_MAX}`],
  ['too many series', Array.from({ length: SERIES_MAX }, (_, i) => `s${i} 1\n`).join(''), 'limit of 1000'],
])('a file with %s loses only its own series and is logged once', async (_, content, problem) => {
  const folder = writeTree({ 'a.prom': 'first 1\n', 'b.prom': content, 'c.prom': 'last 3\n' });
  const logger = new MemoryLogger();
  const source = new TextfileSource(folder, logger);
  for (let i = 0; i < 3; i++) {
    writeTree({ 'b.prom': content }, folder);
    expect(await seriesOf(source)).toEqual({ first: 1, last: 3 });
  }
  expect((await source.read()).problems).toEqual([expect.stringContaining(problem)]);
  expect((await source.read()).values.get('textfile_skipped_files')).toBe(1);
  expect(logger.lines.map((line) => JSON.stringify(line))).toEqual([expect.stringContaining('b.prom')]);
  writeTree({ 'b.prom': 'repaired 2\n' }, folder);
  expect(await seriesOf(source)).toEqual({ first: 1, repaired: 2, last: 3 });
});

test('pipes, folders, hidden and temporary files are skipped, and a deleted file has no series', async () => {
  const folder = writeTree({ 'a.prom': 'a 1\n', 'b.prom.tmp': 'b 1\n', '.c.prom': 'c 1\n', 'd.prom/e': '' });
  execFileSync('mkfifo', [`${folder}/pipe.prom`]);
  const source = new TextfileSource(folder, new MemoryLogger());
  const { values } = await source.read();
  expect([...values.keys()]).toEqual([
    'a',
    'textfile_timestamp_seconds{file="a.prom"}',
    'textfile_skipped_files',
  ]);
  rmSync(`${folder}/a.prom`);
  expect(await seriesOf(source)).toEqual({});
});

test('files beyond the limit are reported', async () => {
  const files = Array.from({ length: FILES_MAX + 5 }, (_, i) => [`${1_000 + i}.prom`, `s${i} 1\n`]);
  const source = new TextfileSource(writeTree(Object.fromEntries(files)), new MemoryLogger());
  expect(Object.keys(await seriesOf(source))).toHaveLength(FILES_MAX);
  expect((await source.read()).problems).toEqual([expect.stringContaining('1100.prom: this file and later')]);
});
