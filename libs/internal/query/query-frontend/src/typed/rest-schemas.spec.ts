import { LIMITS_CEILING } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { checkQuery } from './check-query.ts';
import { aggregateQuery, hostPath, hostsQuery, latestQuery, metricsQuery, topQuery } from './rest-schemas.ts';

test.each(['0', '10', '10.5', '1700000000.123456', '1e11', '5e-7'])('%s is a time', (at) => {
  expect(checkQuery(metricsQuery, { host: 'a', at }).at).toBe(Number(at));
});

test.each([
  '',
  ' ',
  ' 1',
  '1 ',
  '+1',
  '-1',
  '0x10',
  '0b1',
  '1_000',
  '.5',
  '5.',
  '1e',
  'NaN',
  'Infinity',
  '1e999',
  '١',
])('%j is neither a valid time nor a valid limit', (text) => {
  const refusal = expect.objectContaining({ code: 'invalid_argument', reason: 'invalid_query' });
  for (const range of [{ at: text }, { start: text, end: '1e12' }, { start: '0', end: text }]) {
    expect(() => checkQuery(metricsQuery, { host: 'a', ...range })).toThrow(refusal);
  }
  expect(() => checkQuery(hostsQuery, { limit: text })).toThrow(refusal);
});

test.each([
  ['milliseconds', 1e3],
  ['microseconds', 1e6],
  ['nanoseconds', 1e9],
])('a time in %s is rejected with its unit, as a point and at both ends of a range', (unit, perSecond) => {
  const time = String(1_700_000_000 * perSecond);
  for (const range of [{ at: time }, { start: time, end: `${time}0` }, { start: '0', end: time }]) {
    expect(() => checkQuery(metricsQuery, { host: 'a', ...range })).toThrow(unit);
  }
});

test.each(['-1', '-1700000000000', '2026-11-31T10:00:00Z', 'now-1', '1e400'])(
  'the error for the time %j lists the valid formats',
  (at) => {
    const says = /^at: .+ is not a time; use Unix seconds, ISO 8601 .+ now-1h/;
    const detail = expect.stringMatching(says);
    expect(() => checkQuery(metricsQuery, { host: 'a', at })).toThrow(expect.objectContaining({ detail }));
  },
);

test.each([
  ['now', 1_800_000_000],
  ['now-1h30m', 1_799_994_600],
  ['now 1m', 1_800_000_060],
  ['2023-11-14T22:13:20Z', 1_700_000_000],
  ['2023-11-14 22:13:20', 1_700_000_000],
  ['2023-11-14T23:13:20+01:00', 1_700_000_000],
  ['2023-11-14T23:13:20 01:00', 1_700_000_000],
])('%j is the time %d on every route', (text, time) => {
  const nowMs = 1_800_000_000_000;
  expect(checkQuery(latestQuery, { at: text }, nowMs).at).toBe(time);
  expect(checkQuery(metricsQuery, { host: 'a', start: '0', end: text }, nowMs).end).toBe(time);
  expect(checkQuery(topQuery, { metric: 'now', start: text }, nowMs)).toMatchObject({
    metric: 'now',
    start: time,
  });
});

test.each([
  [{ k: '0' }, 'k: 0 is not a whole number of 1 to 1000'],
  [{ k: '1001' }, 'k: 1001 is not'],
  [{ k: '2.5' }, 'k: 2.5 is not'],
  [{ function: 'median' }, 'function: "median" is not one of avg, max, min, last, rate, p95'],
  [{ order: 'up' }, 'order: "up" is not one of top, bottom'],
  [{ expr: 'load1' }, 'give either metric or expr'],
  [{ start: 'now', end: 'now' }, 'start: must be before end'],
  [{ start: 'now-100y' }, 'start: '],
])('a Top-K query with %j is refused', (query, message) => {
  expect(() => checkQuery(topQuery, { metric: 'load1', ...query })).toThrow(message);
});

test.each([
  [{ end: undefined }, 'end: required, and must be a time; use Unix seconds'],
  [{ metric: undefined }, 'metric: required'],
  [{ by: ['role', 'zone'] }, 'by: accepts only one value'],
  [{ range: '1h' }, 'unknown parameter "range"; use metric, start, end, step,'],
])('the error for an aggregate with %o states the remedy', (query, message) => {
  const valid = { metric: 'load1', start: 'now-1h', end: 'now' };
  expect(() => checkQuery(aggregateQuery, { ...valid, ...query })).toThrow(message);
});

test('an error quotes only the start of the value', () => {
  const at = 'x'.repeat(10_000);
  expect(() => checkQuery(metricsQuery, { host: 'a', at })).toThrow(/^.{0,200}$/);
  expect(() => checkQuery(hostsQuery, { limit: '-1' })).toThrow('limit: "-1" is not a whole number');
});

test.each(['0', '1001', '1.5'])('the error for the limit %s states the valid range', (limit) => {
  const says = `limit: ${limit} is not a whole number of 1 to 1000`;
  expect(() => checkQuery(hostsQuery, { limit })).toThrow(says);
});

test('a repeated time parameter is rejected', () => {
  expect(() => checkQuery(metricsQuery, { host: 'a', at: ['1', '2'] })).toThrow('at: ');
});

test('ids and keys of the maximum configurable length are accepted', () => {
  const hostId = 'h'.repeat(LIMITS_CEILING.hostIdBytesMax);
  const key = 'k'.repeat(LIMITS_CEILING.seriesKeyBytesMax);
  expect(checkQuery(metricsQuery, { host: hostId, at: '1', metrics: key }).metrics).toEqual([key]);
  expect(checkQuery(hostPath, { hostId })).toEqual({ hostId });
});

test('a latest query accepts a past time, and then a count of two', () => {
  expect(checkQuery(latestQuery, {})).toMatchObject({ count: 1 });
  expect(checkQuery(latestQuery, { at: '1700000000.5', count: '2' })).toMatchObject({
    at: 1_700_000_000.5,
    count: 2,
  });
});

test.each([
  [{ count: '2' }, 'count: it needs at'],
  [{ at: '1', count: '3' }, 'count: 3 is not a whole number of 1 to 2'],
  [{ at: '1700000000000' }, 'milliseconds'],
  [{ at: 'yesterday' }, 'is not a time; use Unix seconds'],
])('the latest reports are refused for %j', (query, says) => {
  const refusal = expect.objectContaining({
    reason: 'invalid_query',
    message: expect.stringContaining(says),
  });
  expect(() => checkQuery(latestQuery, query)).toThrow(refusal);
});
