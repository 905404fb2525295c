import type { Style } from '@ringwatch/dashboards';
import { expect, test } from 'vitest';
import { findStatePeriods } from './states.ts';

const column = [1, 1, null, 1, 7, 8];

test.each<[Style, string]>([
  [{}, '0-2 1, 3-4 1, 4-5 7, 5-6 8'],
  [{ draw: 'bars' }, '0-1 1, 1-2 1, 3-4 1, 4-5 7, 5-6 8'],
  [{ gaps: 'connect', thresholds: [{ colour: 'green' }, { from: 5, colour: 'red' }] }, '0-4 < 5, 4-6 ≥ 5'],
  [
    {
      mappings: [
        { from: 1, text: 'Up' },
        { missing: true, text: 'Lost', colour: 'red' },
      ],
    },
    '0-2 Up, 2-3 Lost, 3-6 Up',
  ],
])('the style %j has the periods %s', (style, expected) => {
  const periods = findStatePeriods({ column, style, type: 'number' }, { min: 0, max: 8 });
  expect(periods.map(({ first, after, text }) => `${first}-${after} ${text}`).join(', ')).toBe(expected);
});
