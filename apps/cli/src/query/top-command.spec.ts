import { expect, test } from 'vitest';
import { formatRanked } from './top-command.ts';

test.each([
  [0.116838, 'percent', '11.7 %'],
  [1_572_864, 'bytes-per-second', '1.5 MiB/s'],
  [302_400, 'seconds', '3.5 d'],
  [45, 'seconds', '45.0 s'],
  [0.1168384, 'number', '0.116838'],
] as const)('%d as %s reads %s', (value, unit, text) => {
  expect(formatRanked(value, unit)).toBe(text);
});
