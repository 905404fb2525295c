import { expect, test } from 'vitest';
import { causeOfGap, GAP_CAUSES, isRetentionGap } from './gap-cause.ts';

test('a stated cause overrides the text, even if this release does not know it', () => {
  const gap = { what: 'history', why: 'reports are kept for 15 days' };
  expect(causeOfGap({ ...gap, cause: 'corrupt' })).toBe('corrupt');
  expect(causeOfGap({ ...gap, cause: 'archived' })).toBeUndefined();
});

test.each([
  [{ what: 'history', why: 'reports are kept for 15 days' }, 'expired'],
  [{ what: 'history', from: 1, why: 'reports have expired under a retention of 1 day' }, 'expired'],
  [{ what: 'dropped', why: 'older reports were dropped because the store was full' }, 'evicted'],
  [{ what: 'history', why: 'the store lost reports that the log no longer retains' }, 'lost'],
  [{ what: 'recent', why: 'partitions 1, 2 have no reachable replica; check the brokers' }, 'unreachable'],
  [{ what: 'history', from: 1, why: 'Redis is unavailable: certificate has expired' }, undefined],
  [{ what: 'report', why: 'packed reports of no reachable replica cannot be read' }, undefined],
])('the gap %j of an old broker has the cause %s', (gap, cause) => {
  expect(causeOfGap(gap)).toBe(cause);
});

test('only expiry and eviction count as retention', () => {
  expect(GAP_CAUSES.filter((cause) => isRetentionGap({ cause, why: '' }))).toEqual(['expired', 'evicted']);
});
