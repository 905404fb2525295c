import { expect, test } from 'vitest';
import { parseTime } from './parse-time.ts';

const NOW = 1_800_000_000;

test.each([
  ['1700000000.25', 1_700_000_000.25],
  ['2023-11-14T23:13:20.5+01:00', 1_700_000_000.5],
  ['2023-11-14', 1_699_920_000],
  ['now', NOW],
  ['now-1h', NOW - 3_600],
  ['now+90s', NOW + 90],
  ['now-5m', NOW - 300],
  ['now-500ms', NOW - 0.5],
  ['now-1y2w3d4h5m6s250ms', NOW - (365 + 14 + 3) * 86_400 - 14_706.25],
])('%s is a time', (text, seconds) => {
  expect(parseTime(text, NOW * 1_000)).toBe(seconds);
});

test.each([
  '',
  'now-',
  'now-1',
  'now-h',
  'now1h',
  'now-1x',
  'now-1.5h',
  'now-1m1h',
  'now--1h',
  'now\n',
  '-1h',
])('%j is not a time', (text) => {
  expect(parseTime(text, NOW * 1_000)).toBeUndefined();
});
