import { expect, test } from 'vitest';
import { queryRequest, type QueryFlags } from './query-request.ts';

const NOW = 1_800_000_000;

function requestOf(flags: QueryFlags): object {
  const { endpoint, form } = queryRequest('up', flags, NOW * 1_000);
  return { endpoint, ...Object.fromEntries(form) };
}

test('a query without --start is an instant query', () => {
  expect(requestOf({})).toEqual({ endpoint: 'query', query: 'up' });
  expect(requestOf({ time: 'now+1m', timeout: '5s' })).toMatchObject({ time: `${NOW + 60}`, timeout: '5s' });
  expect(requestOf({ time: '2027-01-15T08:00:00Z' })).toMatchObject({ time: `${NOW}` });
});

test('a range ends now and has about 250 steps by default', () => {
  const range = { endpoint: 'query_range', query: 'up', start: `${NOW - 3_600}`, end: `${NOW}`, step: '15' };
  expect(requestOf({ start: 'now-1h' })).toEqual(range);
  expect(requestOf({ start: 'now' })).toMatchObject({ step: '1' });
  expect(requestOf({ start: 'now-1d', end: 'now-1h30m', step: '5m' })).toMatchObject({
    end: `${NOW - 5_400}`,
    step: '5m',
  });
});

test.each(['now-', 'now-1x', 'now1h', 'yesterday', '2027-02-30'])('the time %s is a usage error', (start) => {
  expect(() => requestOf({ start })).toThrow(`"${start}" is not a valid time`);
});

test('--step without --start is a usage error', () => {
  expect(() => requestOf({ step: '1m' })).toThrow('add --start');
});
