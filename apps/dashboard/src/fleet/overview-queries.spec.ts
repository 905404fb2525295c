import { expect, test } from 'vitest';
import { fleetMetric } from './fleet-metrics.ts';
import { groupQuery, hostMatchers, spreadQueries } from './overview-queries.ts';

const scope = { metric: fleetMetric('free.slots'), matchers: [], window: '60s', isLarge: false };

test('hosts are selected by the shorter of the two lists, with their ids escaped', () => {
  const all = ['a.b', 'c"|', 'd', 'e', 'f'];
  expect(hostMatchers(all, all)).toEqual([]);
  expect(hostMatchers(all.slice(0, 2), all)).toEqual([String.raw`instance=~"a\\.b|c\"\\|"`]);
  expect(hostMatchers(all.slice(0, 4), all)).toEqual(['instance!~"f"']);
});

test('a selection that exceeds the limit of a regular expression has no matcher', () => {
  const all = Array.from({ length: 10_000 }, (_, i) => `host-${i}`);
  expect(hostMatchers(all.slice(0, 5_000), all)).toBeUndefined();
});

test('the worst value is the minimum if low values are bad', () => {
  expect(spreadQueries(scope, 'min').slice(1)).toMatchObject([
    { expr: 'quantile(0.05, max by (instance) ({"free.slots"}))', legend: 'p5' },
    { expr: 'min(max by (instance) ({"free.slots"}))', legend: 'worst' },
  ]);
});

test.each([
  ['rack.row', '"rack.row"'],
  ['job', 'exported_job'],
])('the host label %s is %s in PromQL', (label, name) => {
  expect(groupQuery(scope, label).expr).toBe(
    `avg by (${name}) (max by (instance, ${name}) ({"free.slots"}))`,
  );
});
