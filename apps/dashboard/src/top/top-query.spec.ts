import { expect, test } from 'vitest';
import { instanceMatchers } from '../chart/promql-text.ts';
import { formatRoute, parseRoute, TOP, type TopRoute } from '../route.ts';
import { withChanges, type TopResponse } from './ranking.ts';
import { topQueryOf } from './top-query.ts';

const queryOf = (search: string) => topQueryOf(parseRoute('/top', search) as TopRoute, 60);

test('the URL holds all options, and invalid ones fall back to their defaults', () => {
  const search =
    '?metric=load1&function=p95&k=20&order=bottom&label=role%3Ddb&label=a%3Db&range=6h&enlarge=top';
  expect(formatRoute(parseRoute('/top', search))).toBe(`/top${search}`);
  expect(parseRoute('/top', '?function=constructor&k=-1&order=up')).toEqual(TOP);
  expect(parseRoute('/top', '?k=5000')).toMatchObject({ k: 100 });
});

test.each([
  ['?metric=load1&function=last', 'max by (instance) (load1{H})'],
  ['?metric=load1{}&function=last&order=bottom', 'min by (instance) (load1{H})'],
  ['?metric=a.b{m="}"}&function=last', 'max by (instance) ({"a.b", H, m="}"})'],
  ['?metric=on&function=last', 'max by (instance) ({"on", H})'],
  ['?metric={"a.b_total"}', 'sum by (instance) (rate({H, "a.b_total"}[120s]))'],
  ['?metric=x&function=max', 'max by (instance) (max_over_time(x{H}[60s]) or x{H})'],
  ['?expr=x %23 comment', 'max by (instance) ((x # comment\n) and on (instance) up{H})'],
])('the history of %s is %j', (search, expr) => {
  expect(queryOf(search)?.history({ operator: '=~', pattern: 'a' })).toBe(
    expr.replaceAll('H', 'instance=~"a"'),
  );
});

test('the unit follows the metric and the function', () => {
  expect(queryOf('?metric=sent_bytes_total')).toMatchObject({ function: 'rate', unit: 'bytes-per-second' });
  expect(queryOf('?metric=sent_bytes_total&function=last')?.unit).toBe('bytes');
  expect(queryOf('?metric=')).toBeUndefined();
  expect(queryOf('?measure=unknown')).toBeUndefined();
});

test('host matchers select exactly their hosts, and long lists are split', () => {
  const hostIds = [
    'a.b',
    'a|b',
    '(x',
    String.raw`c\d"`,
    ...Array.from({ length: 96 }, (_, i) => `${i}`.padEnd(250, '.')),
  ];
  const patterns = instanceMatchers(hostIds).map(
    (matcher) => JSON.parse(matcher.slice('instance=~'.length)) as string,
  );
  const matches = (id: string): number =>
    patterns.filter((text) => new RegExp(`^(?:${text})$`).test(id)).length;
  expect(hostIds.map(matches)).toEqual(hostIds.map(() => 1));
  expect(['axb', 'a', 'b'].map(matches)).toEqual([0, 0, 0]);
  expect(Math.max(...patterns.map(({ length }) => length))).toBeLessThan(16_384);
});

test('rank changes need a complete earlier ranking', () => {
  const ranking = (ids: string, ...missing: string[]): TopResponse => ({
    hosts: ids.split('').map((hostId) => ({ hostId, value: 1 })),
    total: ids.length,
    missing,
  });
  const gains = (earlier?: TopResponse) => withChanges(ranking('cban'), earlier).map(({ gained }) => gained);
  expect(gains(ranking('abc'))).toEqual([2, 0, -2, 'new']);
  for (const earlier of [undefined, ranking(''), ranking('abc', 'partition 3')])
    expect(new Set(gains(earlier))).toEqual(new Set([undefined]));
});
