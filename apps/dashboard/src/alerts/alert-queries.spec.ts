import { expect, test } from 'vitest';
import { alertQueries } from './alert-queries.ts';

const LABELS = { alertname: 'A', severity: 'critical', instance: 'a' };
const queriesOf = (query: string, labels = {}, annotations = {}) =>
  alertQueries({ query, labels: { severity: 'critical' }, annotations }, { ...LABELS, ...labels });
const onlyA = (expr: string): string =>
  `(${expr}) and on (instance) label_replace(vector(1), "instance", "a", "", "")`;

test.each([
  ['up{job="x"} == 0', 'up{instance="a", job="x"}', '0'],
  ['(free / size < 0.1)', 'free{instance="a"} / size{instance="a"}', '0.1'],
  ['2 * 45 < load1', 'load1{instance="a"}', '2 * 45'],
  ['used > size * 0.9', 'used{instance="a"}', 'size{instance="a"} * 0.9'],
  ['x > 1 and y > 2 unless z', 'x{instance="a"}', '1'],
  ['x / (y > 0) - time() < 5', 'x{instance="a"} / (y{instance="a"} > 0) - time()', '5'],
  ['x > scalar(avg(x))', 'x{instance="a"}', 'scalar(avg(x))'],
  ['x{p=">"} # y > 2\n >= 1', 'x{instance="a", p=">"}', '1'],
  [
    'sum by (instance) (rate(x[1m] offset 1m)) > 1',
    'sum by (instance) (rate(x{instance="a"}[1m] offset 1m))',
    '1',
  ],
  ['sum without (cpu) (x) > 1', 'sum without (cpu) (x{instance="a"})', '1'],
  ['x > 1 or y > 2', 'x{instance="a"} > 1 or y{instance="a"} > 2', undefined],
  ['x > bool 1', 'x{instance="a"} > bool 1', undefined],
  ['x > on (instance) y', 'x{instance="a"} > on (instance) y{instance="a"}', undefined],
])('%j is charted as %s with the threshold %s', (query, value, threshold) => {
  expect(queriesOf(query)).toMatchObject({ value, threshold });
});

test.each([
  'topk(3, x)',
  'label_replace(x, "instance", "$1", "host", "(.*)")',
  'x / on () group_left sum(x)',
  'x / ignoring (instance) group_left y',
])('%s is filtered after its evaluation, because a matcher would change its value', (expr) => {
  expect(queriesOf(`${expr} > 1`).value).toBe(onlyA(expr));
});

test('label values are escaped', () => {
  expect(queriesOf('x > 1', { instance: '"} or y{' }).value).toBe(String.raw`x{instance="\"} or y{"}`);
  expect(queriesOf('topk(1, x) > 1', { instance: '$1' }).value).toContain('"instance", "$$1"');
});

test('the unit comes from the annotations, or from the name of a gauge', () => {
  expect(queriesOf('x / y > 1', {}, { summary: '{{ $value | humanizePercentage }}' }).unit).toBe('percent');
  expect(queriesOf('free_bytes{a="b"} < 1').unit).toBe('bytes');
  expect(queriesOf('sent_bytes_total > 1').unit).toBe('number');
});
