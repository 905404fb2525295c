import { expect, test } from 'vitest';
import { fleetMetric } from './fleet-metrics.ts';
import { parseThresholds, severityOf } from './thresholds.ts';

test.each([
  ['cpu', '', { warning: 0.75, critical: 0.9 }],
  ['cpu', '50 %, 60%', { warning: 0.5, critical: 0.6 }],
  ['cpu', 'off', 'off'],
  ['load', '', 'off'],
  ['load', '4', { warning: 4, critical: 4 }],
  ['load', '4,', { warning: 4, critical: 4 }],
  ['network', '1M 2 MiB/s', { warning: 1e6, critical: 2 ** 21 }],
  ['load', '1, 2, 3', 'invalid'],
  ['load', '1, high', 'invalid'],
  ['load', ',', 'invalid'],
])('the thresholds of %s from “%s” are %j', (metric, text, thresholds) => {
  expect(parseThresholds(text, fleetMetric(metric))).toEqual(thresholds);
});

test('a value that reaches a threshold has its severity, in either direction', () => {
  const severities = (warning: number, critical: number): unknown[] =>
    [1, 2, 3, 4, 5, undefined].map((value) => severityOf(value, { warning, critical }));
  expect(severities(2, 4)).toEqual([undefined, 'warning', 'warning', 'critical', 'critical', undefined]);
  expect(severities(4, 2)).toEqual(['critical', 'critical', 'warning', 'warning', undefined, undefined]);
});
