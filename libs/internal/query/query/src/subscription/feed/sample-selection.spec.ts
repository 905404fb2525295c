import { SampleFilter } from '@ringwatch/contracts';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { samplePages } from '../sample-pages.ts';
import { compileSelection } from './sample-selection.ts';

const compile = (fields: Partial<SampleFilter>) =>
  compileSelection({ ...SampleFilter.decode(new Uint8Array()), scope: ['*'], ...fields }, new FakeClock());

test('a host must be in the scope and match the filter', () => {
  const { matchesHost } = compile({ scope: ['web-*'], hostGlobs: ['*-1'] });
  expect(['web-1', 'web-2', 'db-1'].filter(matchesHost)).toEqual(['web-1']);
});

test('a label of the series takes precedence over the label of its host', () => {
  const { matchesSeries } = compile({ labels: { rack: 'r7' } });
  expect(matchesSeries('m{rack="r7"}', undefined)).toBe(true);
  expect(matchesSeries('m', { rack: 'r7' })).toBe(true);
  expect(matchesSeries('m{rack="r8"}', { rack: 'r7' })).toBe(false);
});

test('an empty scope and too many patterns are refused', () => {
  expect(() => compile({ scope: [] })).toThrow('a scope of 0 globs');
  expect(() => compile({ metricGlobs: Array.from({ length: 101 }, String) })).toThrow('100 patterns');
});

test('a long series is split into pages with its staleness markers', () => {
  const values = Array.from({ length: 2_000 }, (_, at) => at);
  const stale = [0, 511, 512, 1_999];
  const pages = samplePages([{ hostId: 'a', key: 'm', timestampsMs: values, values, stale }]);
  expect(pages).toHaveLength(4);
  expect(pages.flat().flatMap((slice) => slice.values)).toEqual(values);
  expect(pages.flat().flatMap((slice) => slice.stale.map((at) => slice.timestampsMs[at]))).toEqual(stale);
});

test('a subscription has the count of a histogram, and cannot name its parts', () => {
  const part = 'm{a="1","~part"="sum"}';
  const { matchesSeries } = compile({ metricNames: ['m'] });
  expect([part, 'm{a="1"}'].filter((key) => matchesSeries(key, undefined))).toEqual(['m{a="1"}']);
  expect(() => compile({ seriesKeys: [part] })).toThrow('reserved');
  expect(() => compile({ labels: { '~part': 'sum' } })).toThrow('reserved');
});
