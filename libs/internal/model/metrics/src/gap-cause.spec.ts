import { expect, test } from 'vitest';
import { causeOfGap, GAP_CAUSES, isRetentionGap } from './gap-cause.ts';

test('a cause that a later release has added is unknown', () => {
  expect(causeOfGap({ cause: 'corrupt' })).toBe('corrupt');
  expect(causeOfGap({ cause: 'archived' })).toBeUndefined();
});

test('only expiry and eviction count as retention', () => {
  expect(GAP_CAUSES.filter((cause) => isRetentionGap({ cause }))).toEqual(['expired', 'evicted']);
});
