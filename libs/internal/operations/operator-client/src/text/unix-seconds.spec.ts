import { expect, test } from 'vitest';
import { unixSeconds } from './unix-seconds.ts';

test.each([
  ['1700000000', 1_700_000_000],
  ['1700000000.25', 1_700_000_000.25],
  ['2023-11-14T22:13:20Z', 1_700_000_000],
  ['2023-11-14T22:13:20', 1_700_000_000],
  ['2023-11-14T23:13:20.5+01:00', 1_700_000_000.5],
  ['2023-11-14T22:13', 1_699_999_980],
  ['2023-11-14', 1_699_920_000],
])('%s is a time', (text, seconds) => {
  expect(unixSeconds(text)).toBe(seconds);
});

test.each([
  '',
  'yesterday',
  '-1',
  '1e9',
  '2023-13-40',
  '2026-02-30',
  '2026-04-31T12:00:00Z',
  '14.11.2023',
  '1700000000000',
])('"%s" is refused', (text) => {
  expect(() => unixSeconds(text)).toThrow();
});
