import { expect, test } from 'vitest';
import { formatTimeAmong, formatTimeTick } from './instant.ts';

const at = (text: string): number => new Date(text).getTime() / 1000;
const now = at('2026-11-29T14:05:00');

test('a time includes its date unless all times are from today', () => {
  expect(formatTimeAmong(now, at('2026-11-29T00:00:00'), now)).toBe('14:05:00');
  expect(formatTimeAmong(now, at('2026-11-28T23:59:59'), now)).toBe('11-29 14:05:00');
});

test.each([
  ['2026-11-29T14:05:30', 10, '14:05:30'],
  ['2026-11-29T14:05:00', 60, '14:05'],
  ['2026-11-29T00:00:00', 10, '11-29'],
  ['2026-11-29T00:00:00', 86_400, '11-29'],
])('the tick at %s in steps of %d s is %s', (time, step, label) => {
  expect(formatTimeTick(at(time), step)).toBe(label);
});
