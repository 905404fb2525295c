import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  CLUSTER,
  FLEET,
  formatRoute,
  hostRoute,
  parseRoute,
  rangeOfSeconds,
  secondsOfRange,
  type HostRoute,
  type Route,
} from './route.ts';

const reread = (route: Route): Route => {
  const url = new URL(formatRoute(route), 'http://x');
  return parseRoute(url.pathname, url.search);
};

test.each([
  '/',
  '/?metric=memory&view=table&find=web&status=offline',
  '/?group=rack&group=role&sort=value&hosts=with',
  '/?view=table&sort=age&page=3',
  '/?from=1764398000&to=1764398060.5',
  '/hosts/web-1',
  '/hosts/web-1?range=15m',
  '/hosts/web-1?range=15d&from=1764398000&to=1764484400',
  '/hosts/web-1?from=1764398000&to=1764398060&details=open&table=cpu&table=load',
  '/hosts/%C3%BC',
  '/hosts/?id=%C3%BC%2F1',
  '/hosts/?id=..',
  '/?view=table&sort=age&reverse=age&retired=true',
  '/hosts/web-1?sort=memory&reverse=memory&all.programs=true',
  '/targets?find=db&state=Down',
  '/alerts?costliest=true&open.firing.HostOffline.critical=false',
  '/dashboards?search=node&tag=a&tag=b',
  '/dashboards/a?sort.0.1=desc%3Amax&series.0.1=web-1&series.0.1=web-2',
  '/cluster?broker=b1',
  '/cluster',
  '/dashboards',
  '/dashboards/node%20full?range=1h&var-job=a&var-job=b&var-__proto__=&from=1764398000&to=1764398060',
])('%s round-trips through parsing and formatting', (address) => {
  const url = new URL(address, 'http://x');
  expect(formatRoute(parseRoute(url.pathname, url.search))).toBe(address);
});

test('every route round-trips through its URL', async () => {
  const text = fc.string({ unit: 'binary-ascii', minLength: 1 }).map((each) => each.trim() || 'x');
  const span = fc
    .tuple(fc.integer({ min: 0, max: 2e12 }), fc.integer({ min: 1, max: 1e9 }))
    .map(([startMs, lengthMs]) => ({ start: startMs / 1000, end: (startMs + lengthMs) / 1000 }));
  const frozen = fc.option(span, { nil: undefined });
  const range = fc.integer({ min: 1, max: 3e8 }).map(rangeOfSeconds);
  const fleet = fc.record({
    page: fc.constant('fleet' as const),
    range: fc.option(range, { nil: undefined }),
    metric: text,
    view: fc.constantFrom('map', 'table'),
    find: fc.oneof(text, fc.constant('')),
    thresholds: fc.oneof(text, fc.constant('')),
    status: fc.constantFrom('offline', 'late', 'unknown', 'online', undefined),
    groups: fc.array(text, { maxLength: 2 }),
    sort: fc.constantFrom('name', 'value', 'status', 'age'),
    hosts: fc.constantFrom('all', 'with', undefined),
    tablePage: fc.integer({ min: 1, max: 1_000 }),
    frozen,
    refusedTime: fc.constant(undefined),
    tables: fc.array(text, { maxLength: 3 }),
  });
  const host = fc.record({
    page: fc.constant('host' as const),
    hostId: text,
    range,
    compare: fc.option(range, { nil: undefined }),
    frozen,
    refusedTime: fc.constant(undefined),
    details: fc.boolean(),
    tables: fc.array(text, { maxLength: 3 }),
  });
  await fc.assert(
    fc.property(fc.oneof(fleet, host, fc.constant(CLUSTER)), (route) => {
      expect(reread(route as Route)).toEqual(route);
    }),
  );
});

test.each([
  ['an unknown path', '/nowhere', ''],
  ['a malformed escape', '/hosts/%E0%A4%A', ''],
  ['no host', '/hosts/', ''],
  ['something below the brokers', '/cluster/x', ''],
])('%s is the fleet', (_what, path, search) => {
  expect(parseRoute(path, search).page).toBe('fleet');
});

test.each(['status=broken', 'sort=toString', 'hosts=some', 'page=-1', 'page=x', 'group='])(
  'an invalid parameter falls back to its default: %s',
  (search) => {
    expect(parseRoute('/', `?${search}`)).toEqual(FLEET);
  },
);

test.each([
  ['from=1795948900000&to=1795948960000', 'from: 1795948900000 seems to be in milliseconds'],
  ['from=1795948900&to=1795948960000000', 'to: 1795948960000000 seems to be in microseconds'],
  ['from=1&to=1795948960000000000', 'seems to be in nanoseconds'],
  ['from=-5&to=5', 'from: “-5” is not a time in Unix seconds'],
  ['from=2026-11-29&to=5', 'from: “2026-11-29” is not a time'],
  ['from=&to=5', 'from: “” is not a time'],
  ['from=1&to=1e400', 'to: “1e400” is not a time'],
  ['from=5&to=4', 'from is not before to'],
  ['from=5&to=5', 'from is not before to'],
  ['range=toString', 'range: “toString” is not a duration from 1s to 10y'],
  ['range=0s', 'range: “0s” is not a duration'],
  ['range=11y', 'range: “11y” is not a duration'],
  ['compare=yesterday', 'compare: “yesterday” is not a duration'],
  ['from=now/d&to=now', 'from: “now/d” is not a time'],
  ['from=now-1h&to=now-2h', 'from is not before to'],
  ['from=1', 'to is missing'],
  ['to=1', 'from is missing'],
])('an invalid time range is rejected with a reason: %s', (search, reason) => {
  for (const path of ['/', '/hosts/a']) {
    const { frozen, refusedTime } = parseRoute(path, `?${search}`);
    expect([frozen, refusedTime]).toEqual([undefined, expect.stringContaining(reason)]);
  }
});

test('a host opened from a historical view keeps the time range', () => {
  expect(formatRoute(hostRoute('a', { start: 1_764_398_000, end: 1_764_398_300 }))).toBe(
    '/hosts/a?from=1764398000&to=1764398300',
  );
});

test('an escaped slash in a path is part of the host id', () => {
  expect(parseRoute('/hosts/a%2Fb', '')).toEqual(hostRoute('a/b'));
});

test.each([
  ['range=3h', 10_800],
  ['range=1h30m', 5_400],
  ['from=now-3h&to=now', 10_800],
  ['from=now-1M', 2_592_000],
])('%s follows the last %d seconds on every page', (search, seconds) => {
  for (const path of [
    '/',
    '/hosts/a',
    '/explore',
    '/top',
    '/alerts',
    '/alerts/history',
    '/system',
    '/dashboards/a',
  ]) {
    const { range, frozen, refusedTime } = parseRoute(path, `?${search}`) as HostRoute;
    expect(secondsOfRange(range)).toBe(seconds);
    expect(frozen).toBeUndefined();
    expect(refusedTime).toBeUndefined();
  }
});

test('relative times that end in the past select a fixed range', () => {
  const { start, end } = parseRoute('/', '?from=now-2d&to=now-1d').frozen!;
  expect(end - start).toBe(86_400);
  expect(end).toBeCloseTo(Date.now() / 1_000 - 86_400, -2);
});

test('a range keeps its length as text', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 3e8 }), (seconds) => {
      expect(secondsOfRange(rangeOfSeconds(seconds))).toBe(seconds);
    }),
  );
});
