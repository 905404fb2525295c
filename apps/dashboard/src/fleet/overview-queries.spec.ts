import { planOverview, type OverviewPlan } from '@ringwatch/dashboards';
import { expect, test } from 'vitest';
import { fleetMetric } from './fleet-metrics.ts';
import { groupLabels, groupQuery, hostFilter, spreadQueries } from './overview-queries.ts';

const measure = fleetMetric('free.slots');

function planOf(by: readonly string[]): OverviewPlan {
  const fleet = { hostCount: 2, importedCount: 0, isAgentOnly: true, intervalSeconds: 1 };
  return planOverview({ ...fleet, measure, worst: 'min', rangeSeconds: 900, isFixed: false, by });
}

test('hosts are selected by the shorter of the two lists, with their ids escaped', () => {
  const all = ['a.b', 'c"|', 'd', 'e', 'f'];
  expect(hostFilter(all, all, true)).toBeUndefined();
  expect(hostFilter(all.slice(0, 2), all, true)).toEqual({ operator: '=~', pattern: String.raw`a\.b|c"\|` });
  expect(hostFilter(all.slice(0, 4), all, true)).toEqual({ operator: '!~', pattern: 'f' });
});

test('a selection that exceeds the limit of a regular expression has no matcher', () => {
  const all = Array.from({ length: 10_000 }, (_, i) => `host-${i}`);
  expect(hostFilter(all.slice(0, 5_000), all, true)).toBeUndefined();
});

test('the worst value is the minimum if low values are bad', () => {
  expect(spreadQueries(measure, planOf([])).slice(1)).toMatchObject([
    { expr: 'quantile(0.05, max by (instance) ({"free.slots", job="ringwatch"}))', legend: 'p5' },
    { expr: 'min(max by (instance) ({"free.slots", job="ringwatch"}))', legend: 'worst' },
  ]);
});

test.each([
  ['rack.row', '"rack.row"'],
  ['job', 'exported_job'],
])('the host label %s is %s in PromQL', (label, name) => {
  expect(groupQuery(measure, planOf(groupLabels(label, true)), label).expr).toBe(
    `avg by (${name}) (max by (instance, ${name}) ({"free.slots", job="ringwatch"}))`,
  );
});
