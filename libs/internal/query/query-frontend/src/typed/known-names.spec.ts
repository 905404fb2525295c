import { LatestTable, type SourceStatus } from '@ringwatch/live';
import { expect, test } from 'vitest';
import { checkQuery } from './check-query.ts';
import { KnownNames } from './known-names.ts';
import { labelsQuery, metricNamesQuery } from './rest-schemas.ts';

const live: SourceStatus = { state: 'live', partial: false, missing: [], sinceMs: 0 };

function namesOf(feed: { ageMs?: number; isReloaded?: boolean; status?: SourceStatus } = {}): KnownNames {
  const latest = new LatestTable();
  for (const [hostId, keys] of [
    ['a', ['cpu_seconds_total{cpu="0"}', 'cpu_seconds_total{cpu="1"}', 'load1']],
    ['b', ['load1', 'queue_depth']],
  ] as const) {
    const schema = { hash: keys.join(), keys };
    const labels = { rack: hostId, os: 'linux' };
    latest.offer({ hostId, timestamp: 1, intervalMs: 0, labels, schema, values: keys.map(() => 1) });
  }
  return new KnownNames(latest, { ageMs: 5, isReloaded: true, status: live, ...feed });
}

const metrics = (names: KnownNames, query: object) => names.metrics(checkQuery(metricNamesQuery, query));

test('names are paginated, have host counts and are marked as complete', () => {
  const complete = { partial: false, missing: [], stalenessMs: 5 };
  expect(metrics(namesOf(), { limit: '2' })).toEqual({
    metrics: [
      { name: 'cpu_seconds_total', hosts: 1 },
      { name: 'load1', hosts: 2 },
    ],
    nextAfter: 'load1',
    ...complete,
  });
  expect(metrics(namesOf(), { after: 'load1' })).toEqual({
    metrics: [{ name: 'queue_depth', hosts: 1 }],
    ...complete,
  });
  expect(namesOf().labels(checkQuery(labelsQuery, {}))).toEqual({
    labels: [
      { name: 'os', values: 1, hosts: 2 },
      { name: 'rack', values: 2, hosts: 2 },
    ],
    ...complete,
  });
});

test('a prefix narrows them', () => {
  expect(metrics(namesOf(), { prefix: 'cpu_' })).toMatchObject({ metrics: [{ name: 'cpu_seconds_total' }] });
});

test('an incomplete feed makes the response partial and describes the gap', () => {
  const status: SourceStatus = { ...live, state: 'stale', partial: true, missing: ['silence'] };
  expect(metrics(namesOf({ status, ageMs: 4_000 }), {})).toMatchObject({
    partial: true,
    missing: ['silence'],
    gaps: [{ cause: 'behind' }],
    stalenessMs: 4_000,
  });
  expect(metrics(namesOf({ isReloaded: false }), {})).toMatchObject({ partial: true, stalenessMs: 5 });
});

test('a request fails until a broker has responded, instead of returning an empty list', () => {
  const names = namesOf({ ageMs: Infinity, isReloaded: false });
  expect(() => metrics(names, {})).toThrow(expect.objectContaining({ reason: 'no_broker_yet' }));
});

test.each([
  ['0', {}],
  ['1001', {}],
  ['10', { prefixes: 'a' }],
])('limit %s with %j is refused', (limit, more) => {
  expect(() => metrics(namesOf(), { limit, ...more })).toThrow(
    expect.objectContaining({ reason: 'invalid_query' }),
  );
});
