import { resultCsvLines, type QueryData } from '@ringwatch/kernel/text';
import { expect, test } from 'vitest';
import { tableText } from './query-output.ts';

const csv = (data: QueryData): string => [...resultCsvLines(data)].join('');
const vector = (metric: Record<string, string>, value = '1'): QueryData => ({
  resultType: 'vector',
  result: [{ metric, value: [60, value] }],
});

test('a matrix has one column per label and one row per sample', () => {
  const first = {
    metric: { Zone: 'a', __name__: 'm' },
    values: [[0, '-1'] as const, [1.5, '+Inf'] as const],
  };
  const second = { metric: { constructor: 'b' }, values: [[0, '1e+21'] as const] };
  const data: QueryData = { resultType: 'matrix', result: [first, second] };
  expect(tableText(data).split('\n')).toEqual([
    '__name__  Zone  constructor  timestamp                 value',
    'm         a                  1970-01-01T00:00:00Z      -1',
    'm         a                  1970-01-01T00:00:01.500Z  +Inf',
    '                b            1970-01-01T00:00:00Z      1e+21',
    '',
  ]);
  expect(csv(data)).toBe('__name__,Zone,constructor,timestamp,value\nm,a,,0,-1\nm,a,,1.5,Inf\n,,b,0,1e+21\n');
});

test('a scalar is one row without labels', () => {
  expect(csv({ resultType: 'scalar', result: [4, '2'] })).toBe('timestamp,value\n4,2\n');
});

test('CSV escapes formulas in label names, label values and strings', () => {
  expect(csv(vector({ '=a': '@SUM(1)', b: 'x;=1', c: 'say "hi"' }))).toBe(
    `"'=a",b,c,timestamp,value\n"'@SUM(1)","x;=1","say ""hi""",60,1\n`,
  );
  expect(csv({ resultType: 'string', result: [4, '=1+1'] })).toBe(`timestamp,value\n4,"'=1+1"\n`);
});

test('a label cannot add rows or terminal commands to a table', () => {
  const [, row, rest] = tableText(vector({ a: 'x\ny\t\u001B[2J' })).split('\n');
  expect([row, rest]).toEqual([String.raw`x\ny\t\u001b[2J  1970-01-01T00:01:00Z  1`, '']);
});

test('column names are unique', () => {
  const [header] = resultCsvLines(vector({ value: 'a', label_value: 'b' }));
  expect(header).toBe('label_value,label_label_value,timestamp,value\n');
});

test('a table may have more rows than a call may have arguments', () => {
  const values = Array.from({ length: 150_000 }, (_, i) => [i, '1'] as const);
  expect(tableText({ resultType: 'matrix', result: [{ metric: {}, values }] }).split('\n')).toHaveLength(
    150_002,
  );
});

test('a histogram has its count, its sum and its buckets, in time order with the floats', () => {
  const buckets = [
    [1, '-2', '-1', '1'],
    [3, '-0.1', '0.1', '2'],
    [0, '1', '2', '3'],
  ] as const;
  const histogram = [1, { count: '6', sum: '2.5', buckets }] as const;
  const text = '{count:6, sum:2.5, [-2,-1):1, [-0.1,0.1]:2, (1,2]:3}';
  expect(tableText({ resultType: 'vector', result: [{ metric: {}, histogram }] })).toContain(`Z  ${text}\n`);
  const result = [
    { metric: {}, values: [[2, '7'] as const], histograms: [histogram] },
    { metric: {}, histograms: [[3, { count: '0', sum: '0' }] as const] },
  ];
  expect(csv({ resultType: 'matrix', result })).toBe(
    `timestamp,value\n1,"${text}"\n2,7\n3,"{count:0, sum:0}"\n`,
  );
});
