import { expect, test } from 'vitest';
import type { QueryResult } from '../chart/prometheus-api.ts';
import { EXPLORE, formatRoute, parseRoute } from '../route.ts';
import { excerptOf } from './error-position.ts';
import { csvFileOf } from './result-file.ts';

test('the URL holds all options, and invalid ones fall back to their defaults', () => {
  const search = '?query=a+%2B+b%0A%23&query=c&view=table&unit=bytes&step=15&range=6h&from=10&to=20';
  expect(formatRoute(parseRoute('/explore', search))).toBe(`/explore${search}`);
  expect(parseRoute('/explore', '?query=+&view=pie&unit=toString&step=0.5')).toEqual(EXPLORE);
});

test('an error position in UTF-8 bytes marks the right token', () => {
  const excerpt = excerptOf(
    'a +\nb{c="é😀"} oops(1)',
    'invalid parameter "query": 2:15: parse error: unexpected',
  );
  expect(excerpt).toEqual({
    message: 'unexpected',
    line: 2,
    column: 11,
    before: 'b{c="é😀"} ',
    token: 'oops',
    after: '(1)',
  });
  expect(excerptOf('sum(', '1:5: parse error: unclosed')).toMatchObject({ before: 'sum(', token: '' });
  expect(excerptOf('a', '3:1: parse error: elsewhere')).toBeUndefined();
  expect(excerptOf('a', 'too many series')).toBeUndefined();
});

const result = (host: string, value: string, more: Partial<QueryResult> = {}): QueryResult => ({
  series: [{ metric: { host }, values: [[10, value]] }],
  truncated: false,
  warnings: [],
  ...more,
});

test('labels and string results stay text in a spreadsheet, and numbers stay numbers', async () => {
  const file = csvFileOf([result('=1+1', '-1e-07'), result('a,"b', '+Inf'), result('é', '-2+cmd')], 20.5);
  expect(file.name).toBe('ringwatch-20.csv');
  expect((await file.text()).split('\n')).toEqual([
    '__query__,host,timestamp,value',
    `A,"'=1+1",10,-1e-07`,
    'B,"a,""b",10,Inf',
    `C,é,10,"'-2+cmd"`,
    '',
  ]);
});

test('the file has the buckets of a histogram', async () => {
  const histogram = { count: '3', sum: '2', buckets: [[0, '0.5', '1', '3']] } as const;
  const series = [{ metric: { host: 'b' }, values: [], histograms: [[10, histogram] as const] }];
  const file = csvFileOf([result('a', '1'), result('', '', { series })], 20);
  expect(await file.text()).toContain('B,b,10,"{count:3, sum:2, (0.5,1]:3}"');
});

test.each([{ truncated: true }, { warnings: ['partial response: no Redis'] }])(
  'the file name marks %j',
  (more) => {
    expect(csvFileOf([result('a', '1', more)], 20).name).toBe('ringwatch-20-partial.csv');
  },
);
