import { expect, test } from 'vitest';
import { upgradeMetrics, upgradeReport, upgradeSeriesKey } from './key-upgrade.ts';
import { LIMITS_CEILING } from './limits.ts';
import { packValues, toPlain, type Report } from './report.ts';
import { checkSchemaKeys, schemaOf } from './schema.ts';
import { MetricSelection } from './select.ts';

function stored(metrics: Record<string, number>): Report {
  const schema = schemaOf(Object.keys(metrics));
  const values = packValues(schema.keys.map((key) => metrics[key] as number));
  return { hostId: 'a', timestamp: 1, intervalMs: 0, labels: undefined, schema, values, late: false };
}

test.each([
  ['up{job=""}', 'up'],
  ['up{a="",b="1",c=""}', 'up{b="1"}'],
  ['up{__name__=""}', 'up'],
  ['up{__name__="x",a="1"}', 'up{a="1",exported___name__="x"}'],
  ['up{__name__="x",exported___name__="y"}', 'up{exported___name__="y",exported_exported___name__="x"}'],
  ['up{a="\ud800"}', 'up{a="\ufffd"}'],
  ['up{a="\t\r",b=""}', 'up{a="\t\r"}'],
  ['up{a=",__name__=\\"\\""}', 'up{a=",__name__=\\"\\""}'],
  ['{"a,__name__=",b="c"}', '{"a,__name__=",b="c"}'],
])('the stored key %j is read as %j', (key, expected) => {
  expect(upgradeSeriesKey(key)).toBe(expected);
  expect(() => checkSchemaKeys([expected], LIMITS_CEILING)).not.toThrow();
});

test('values follow their keys when the order of the keys changes', () => {
  const metrics = { 'up{job=""}': 1, up_total: 2, 'x{a="",z="1"}': 3, 'x{b="1"}': 4 };
  const upgraded = upgradeReport(stored(metrics));
  expect(upgraded).toEqual(stored({ up: 1, up_total: 2, 'x{z="1"}': 3, 'x{b="1"}': 4 }));
  expect({ ...upgradeMetrics(metrics) }).toEqual({ ...toPlain(upgraded).metrics });
});

test('the canonical key wins a collision unless its value is absent', () => {
  const metrics = { 'x{a="",b="1"}': 1, 'x{b="1"}': 2 };
  expect(upgradeReport(stored(metrics))).toEqual(stored({ 'x{b="1"}': 2 }));
  expect({ ...upgradeMetrics(metrics) }).toEqual({ 'x{b="1"}': 2 });
  expect(upgradeReport(stored({ ...metrics, 'x{b="1"}': NaN }))).toEqual(stored({ 'x{b="1"}': 1 }));
});

test('a canonical report is not copied', () => {
  const report = stored({ up: 1, 'x{a="=\\""}': 2 });
  expect(upgradeReport(report)).toBe(report);
});

test('a canonical key selects the series that is stored under its old form', () => {
  const selected = new MetricSelection(['x{b="1"}']).apply(stored({ 'x{a="",b="1"}': 1, 'x{b="2"}': 2 }));
  expect(upgradeReport(selected)).toEqual(stored({ 'x{b="1"}': 1 }));
});
