import { expect, test } from 'vitest';
import { MissingParts, type Missing } from './missing.ts';

test('a merged gap keeps its cause', () => {
  const gap: Missing = { what: 'history', why: 'down', cause: 'unavailable' };
  const parts = new MissingParts();
  parts.add([{ ...gap, from: 1, to: 2 }]);
  parts.add([{ ...gap, from: 3, to: 4 }]);
  expect(parts.all).toEqual([{ ...gap, from: 1, to: 4 }]);
});

test('the limit on reasons neither hides a cause nor adds one', () => {
  const parts = new MissingParts();
  for (let days = 1; days <= 25; days++)
    parts.add([{ what: 'history', why: `${days} days`, cause: 'expired' }]);
  parts.add([{ what: 'recent', why: 'partition 1', cause: 'unreachable' }]);
  expect(parts.all.slice(20)).toEqual([
    { what: 'recent', why: 'partition 1', cause: 'unreachable' },
    { what: 'report', why: 'and 5 more gaps', cause: 'expired' },
  ]);
});
