import { expect, test } from 'vitest';
import { describeMetric } from './metric-catalogue.ts';
import { findChoices } from './query-choices.ts';

const FAMILIES = {
  latency: [{ type: 'histogram', help: 'Request duration' }],
  requests: [{ type: 'counter', help: 'Handled requests' }],
  thread_count: [{ type: 'gauge', help: 'Threads' }],
  load1: [{ type: 'gauge', help: '' }],
};

test.each([
  ['latency_bucket', 'Request duration', 'histogram_quantile(0.95, sum by (le) (rate(latency_bucket[5m])))'],
  ['latency', 'Request duration', 'histogram_quantile(0.95, sum(rate(latency[5m])))'],
  ['latency_count', 'Request duration', 'rate(latency_count[5m])'],
  ['requests_total', 'Handled requests', 'rate(requests_total[5m])'],
  ['thread_count', 'Threads', 'thread_count'],
  ['load1', 'Load average over 1 minute.', 'load1'],
  ['disk.used', '', '{"disk.used"}'],
  ['constructor', '', 'constructor'],
])('%s has the help text of its family, and a query that suits its type', (name, help, query) => {
  expect(describeMetric(name, FAMILIES)).toMatchObject({ help, query });
});

test('a search lists an equal name first, and matches in the help text last', () => {
  const names = ['latency_sum', 'load1', 'bad_requests', 'request'];
  const metrics = names.map((name) => describeMetric(name, FAMILIES));
  const find = (text: string): string[] => findChoices(metrics, text).map(({ name }) => name);
  expect(find('request')).toEqual(['request', 'bad_requests', 'latency_sum']);
  expect(find(' MINUTE gauge')).toEqual(['load1']);
});
