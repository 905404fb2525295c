import { expect, test } from 'vitest';
import { describeGaps } from './gap-warnings.ts';

test('gaps that differ only in their partition are one warning over all their ranges', () => {
  const gaps = [3, 1, 2].map((partition) => ({
    what: 'recent' as const,
    from: partition,
    why: `cannot reach the leader of partition ${partition}: no quorum`,
  }));
  expect(describeGaps([...gaps, { what: 'history', why: 'Redis is down' }])).toEqual([
    'partial response: data from 1970-01-01T00:00:01.000Z may be missing: ' +
      'cannot reach the leader of partition 3: no quorum; likewise partitions 1, 2',
    'partial response: data may be missing: Redis is down',
  ]);
});
