import { expect, test } from 'vitest';
import { describeMissing } from './describe-missing.ts';

test('a gap names its bounds, also those outside the range of Date', () => {
  expect(describeMissing({ what: 'recent', why: 'stopped' })).toBe('recent: stopped');
  expect(describeMissing({ what: 'history', from: 0, to: 1e15, why: 'lost' })).toBe(
    'history from 1970-01-01T00:00:00.000Z to 1000000000000000: lost',
  );
});
