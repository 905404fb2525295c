import { expect, test } from 'vitest';
import { mergeGaps } from './gap-texts.ts';

const until = (minute: number): string => `data until ${new Date(2026, 10, 29, 6, minute).toISOString()}`;

test('each cause of a gap is stated once, with times in the zone of the page', () => {
  const timeouts = [1, 2, 2, 3].map((minute) => `${until(minute)}: redis: timed out`);
  expect(
    mergeGaps([...timeouts, `${until(1)}: redis: socket closed`, 'recent: partition 3 lags', 'no range']),
  ).toEqual([
    'data until 2026-11-29 06:01:00: redis: timed out (also in 2 other ranges)',
    'recent: partition 3 lags',
    'no range',
  ]);
});
