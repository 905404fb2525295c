import { expect, test } from 'vitest';
import { compileFind } from './find-hosts.ts';
import { fleetMetric } from './fleet-metrics.ts';

const keys = ['cpu_seconds_total{mode="idle"}', 'cpu_seconds_total{mode="user"}', 'load1', 'Jobs'];
/** 60 % busy, with a load of 2. */
const web = {
  id: 'demo-web-0005',
  labels: { role: 'web', Zone: 'eu-a' },
  before: { timestamp: 0, keys, values: [0, 0, 1, 1] },
  now: { timestamp: 10, keys, values: [4, 6, 2, 1_500] },
};
const colon = { id: 'db:1', labels: {}, now: undefined };

function finds(find: string, host: typeof web | typeof colon): boolean {
  const { matchesIdentity, matchesValues } = compileFind(find, fleetMetric('load'));
  return matchesIdentity(host) && matchesValues(host);
}

test.each([
  ['', true],
  ['  ', true],
  ['web', true],
  ['WEB-0005', true],
  ['web-*', true],
  ['demo*5', true],
  ['db', false],
  ['web-*-5', false],
  ['role:web', true],
  ['role=w', true],
  ['role:*b', true],
  ['role:eb', false],
  ['zone:EU', true],
  ['zone:', true],
  ['rack:', false],
  ['web zone=eu-a', true],
  ['web zone=us', false],
  ['-role:db', true],
  ['-role:web', false],
  ['!web', false],
  ['role!=db', true],
  ['role != web', false],
  ['-rack:', true],
  ['-', true],
  ['cpu>50', true],
  ['CPU > 50%', true],
  ['cpu>70', false],
  ['-cpu>70', true],
  ['cpu>', true],
  ['cpu>high', false],
  ['load>=2', true],
  ['load<2', false],
  ['value<=2', true],
  ['Jobs>1k load1>-1', true],
  ['memory<100', false],
  ['cpu>50 -role:web', false],
])('“%s” finds demo-web-0005 with its labels: %s', (find, found) => {
  expect(finds(find, web)).toBe(found);
});

test('a name with a colon is found by it', () => {
  expect(finds('db:1', colon)).toBe(true);
});

test('a search lists the metrics that its comparisons need', () => {
  const { metrics } = compileFind('web cpu>1 -Jobs<2 cpu<9', fleetMetric('load'));
  expect(metrics.flatMap(({ names }) => names)).toEqual(['cpu_seconds_total', 'Jobs']);
});

test.each([
  ['memory>2GiB', 'Memory used cannot be compared with “2GiB”. Enter a word such as memory>90%.'],
  ['web -network<50%', 'Network cannot be compared with “50%”. Enter a word such as network<20MiB/s.'],
  ['cpu=50', 'To compare CPU busy, use <, <=, > or >=. With =, the word matches a label.'],
  ['memory>50 role=5', undefined],
])('%j has the hint %j', (find, hint) => {
  expect(compileFind(find, fleetMetric('load')).hint).toBe(hint);
});
