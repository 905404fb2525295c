import { expect, test } from 'vitest';
import { findUnexpected, type AcceptedBreak } from './accepted-breaks.ts';

const accepted: AcceptedBreak[] = [
  { surface: 'exports', scope: 'live', items: ['Feed'], replacement: 'None.' },
];

function unexpected(...items: string[]): string[] {
  const breaks = items.map((item) => ({ item, problem: 'removed' }));
  return findUnexpected(breaks, 'exports', accepted).map(({ item }) => item);
}

test('an accepted item covers its members, but not a longer name or another package', () => {
  expect(unexpected('live Feed.read', 'live FeedEvent', 'raft Feed')).toEqual([
    'live FeedEvent',
    'raft Feed',
  ]);
});

test('an accepted item that no longer breaks is reported', () => {
  expect(unexpected()).toEqual(['live Feed']);
});
