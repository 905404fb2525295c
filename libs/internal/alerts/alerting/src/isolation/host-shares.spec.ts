import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { shareAmongHosts } from './host-shares.ts';
import { divideByPrefix } from './prefix-shares.ts';

test('each next character gets an equal part, and so does the end of an id', () => {
  const divisors = divideByPrefix(['db', 'web-1', 'web-10', 'web-11', 'web-2', 'web-2']);
  expect(Object.fromEntries(divisors)).toEqual({
    db: 2,
    'web-1': 12,
    'web-10': 12,
    'web-11': 12,
    'web-2': 4,
  });
});

test.each([1, 2, 3])('no ids of a sender for web-* displace other hosts (seed %i)', (seed) => {
  const random = new SeededRandom(seed);
  const below = (bound: number) => Math.floor(random.next() * bound);
  const flood = Array.from({ length: 2_000 }, () => {
    const tail = below(36 ** 4).toString(2 + below(35));
    return `web-${'a'.repeat(below(3) * below(500))}${tail}`;
  });
  const others = ['', 'db-1', 'db-2', 'web', 'web1', 'worker'];
  const items = [...flood, ...others].map((hostId) => ({ hostId, labels: {} }));
  const { kept } = shareAmongHosts(items, 50);
  expect(kept).toHaveLength(50);
  expect(kept.map(({ hostId }) => hostId)).toEqual(expect.arrayContaining(others));
});
