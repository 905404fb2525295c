import { expect, test } from 'vitest';
import { formatBound } from './attributes.ts';
import { labelNameOf, metricNameOf } from './names.ts';

test.each([
  ['http.server.request.duration', 's', undefined, 'http_server_request_duration_seconds'],
  ['queue.size', '{job}', undefined, 'queue_size'],
  ['net.io', 'By', 'total', 'net_io_bytes_total'],
  ['net.bytes.sent', 'By', 'total', 'net_bytes_sent_total'],
  ['total.cpu.time_total', 'ms', 'total', 'cpu_time_milliseconds_total'],
  ['total.jobs', '', undefined, 'total_jobs'],
  ['ratio.cache.hit', '1', 'ratio', 'cache_hit_ratio'],
  ['requests', '1', 'total', 'requests_total'],
  ['speed', 'm/s', undefined, 'speed_meters_per_second'],
  ['arrivals', '{packet}/m', undefined, 'arrivals_per_minute'],
  ['flow', 'foo bar/baz.', undefined, 'flow_foo_bar_per_baz'],
  ['load', '%', undefined, 'load_percent'],
  ['size', 'constructor', undefined, 'size_constructor'],
  ['_2xx..a__b-é:c', '', undefined, '_2xx_a_b_:c'],
  ['日本', 's', 'total', ''],
] as const)('the metric %s with unit "%s" and suffix %s is named "%s"', (name, unit, suffix, expected) => {
  expect(metricNameOf(name, unit, suffix)).toBe(expected);
});

test('label names keep repeated underscores, and get a prefix before a digit or a single underscore', () => {
  expect(['http.route', 'a..b', '9p', '_x', '__x', 'a:😀'].map(labelNameOf)).toEqual([
    'http_route',
    'a__b',
    'key_9p',
    'key_x',
    '__x',
    'a__',
  ]);
});

test('bounds have no exponent', () => {
  expect([0, 5, 0.25, -1.5e-7, 1.25e22, -Infinity].map(formatBound)).toEqual([
    '0',
    '5',
    '0.25',
    '-0.00000015',
    '12500000000000000000000',
    '-Inf',
  ]);
});
