import { expect, test } from 'vitest';
import { parseIsoTime } from './iso-time.ts';

test.each([
  ['2023-11-14T22:13:20Z', 1_700_000_000, false],
  ['2023-11-14t22:13:20.123z', 1_700_000_000.123, false],
  ['2023-11-14 23:13:20,5+0100', 1_700_000_000.5, false],
  ['2023-11-14 16:43:20 -05:30', 1_700_000_000, false],
  ['2023-11-14 22:13:20+00', 1_700_000_000, false],
  ['2023-11-14 22:13:20 UTC', 1_700_000_000, false],
  ['2023-11-14T22:13', 1_699_999_980, true],
  ['2024-02-29', 1_709_164_800, false],
  ['1969-12-31T23:59:59.25Z', -0.75, false],
])('%s is %d', (text, seconds, lacksOffset) => {
  expect(parseIsoTime(text)).toEqual({ seconds, lacksOffset });
});

test.each(['', '03/04/2027', 'next 5', '2027', '2026-02-30', '2023-02-29', '2026-13-01', '2026-01-01T25:00'])(
  '"%s" is refused',
  (text) => {
    expect(parseIsoTime(text)).toBeUndefined();
  },
);
