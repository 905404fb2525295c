import { expect, test } from 'vitest';
import { hostMatchers, instancePattern } from './host-series.ts';
import { SeriesQueries } from './series-queries.ts';

test.each([
  ['db.1', ['db.1', 'db.1:9100'], ['dbx1', 'db.10:9100', 'db.1:primary']],
  ['2001:db8::1', ['2001:db8::1', '[2001:db8::1]:9100'], ['2001:db8::1:9100']],
  ['a|b("\\', ['a|b("\\:1'], ['a']],
])('the instances of the host %s', (hostId, own, others) => {
  const pattern = new RegExp(`^(?:${instancePattern(hostId)})$`);
  expect([...own, ...others].filter((instance) => pattern.test(instance))).toEqual(own);
});

test('a label selects a host only if the labels of higher precedence are absent', () => {
  expect(hostMatchers('job:"x', ['a:1']).map((matchers) => matchers.join(' '))).toEqual([
    String.raw`host_name="job:\"x"`,
    'host_name="" instance=~"a:1"',
    String.raw`host_name="" instance="" host="job:\"x"`,
    String.raw`host_name="" instance="" host="" job="\"x"`,
  ]);
});

const names = [
  'queue_count',
  'io_bytes_total',
  'wait_seconds_bucket',
  'wait_seconds_count',
  'wait_seconds_sum',
];
const metrics = new Map([...names, 'node_load1'].map((name) => [name, [['h="1"']]]));
const queries = new SeriesQueries(metrics.set('a.b', [['h="1"'], ['i="2"']]), '120s');

test.each([
  ['queue_count', 'number', 'queue_count{h="1"}'],
  ['io_bytes_total', 'bytes-per-second', 'rate(io_bytes_total{h="1"}[120s])'],
  ['wait_seconds_count', 'per-second', 'rate(wait_seconds_count{h="1"}[120s])'],
  [
    'wait_seconds_bucket',
    'seconds',
    'histogram_quantile(0.5, sum by (le) (rate(wait_seconds_bucket{h="1"}[120s])))',
  ],
  ['a.b', 'number', '({"a.b", h="1"} or {"a.b", i="2"})'],
])('%s is charted in the unit %s', (name, unit, expr) => {
  const chart = queries.chartOf(name);
  expect([chart.unit, chart.queries[0]?.expr]).toEqual([unit, expr]);
});

test.each([
  ['histogram', 'seconds', 'histogram_quantile(0.5, sum(rate(io_seconds{h="1"}[120s])))'],
  ['delta', 'percent', 'rate(io_seconds{h="1"}[120s])'],
  ['float', 'seconds', 'io_seconds{h="1"}'],
] as const)('a metric of the kind %s is charted in the unit %s', (kind, unit, expr) => {
  const own = new SeriesQueries(
    new Map([['io_seconds', [['h="1"']]]]),
    '120s',
    new Map([['io_seconds', kind]]),
  );
  const chart = own.chartOf('io_seconds');
  expect(chart.unit).toBe(unit);
  expect(chart.queries[0]?.expr).toBe(expr);
});

test('the overview has only the charts whose metrics the host has', () => {
  expect(queries.overview().map(({ title }) => title)).toEqual(['Load']);
});
