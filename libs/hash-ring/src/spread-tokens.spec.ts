import { expect, test } from 'vitest';
import { HashRing, type RingMember } from './hash-ring.ts';
import { RING_SIZE } from './partition.ts';
import { movesBetween } from './ring-moves.ts';
import { spreadTokens } from './spread-tokens.ts';

/** Returns each member's part of the ring as a multiple of its fair share. */
function loadsOf(members: readonly RingMember[]): number[] {
  const total = members.reduce((sum, { weight = 1 }) => sum + weight, 0);
  const owned = new Map<string, number>();
  for (const { start, end, owner } of HashRing.of(members).ranges())
    owned.set(owner.id, (owned.get(owner.id) ?? 0) + end - start + 1);
  return members.map(({ id, weight = 1 }) => ((owned.get(id) ?? 0) / RING_SIZE / weight) * total);
}

function joined(members: readonly RingMember[], id: string, weight = 1): RingMember[] {
  return [...members, { id, weight, tokens: spreadTokens(members, weight) }];
}

for (const { count, tags } of [
  { count: 30, tags: [] },
  { count: 100, tags: ['full'] },
])
  test(`up to ${count} members own their share within 1 %`, { tags }, () => {
    let members: RingMember[] = [];
    for (let i = 1; i <= count; i++) {
      const before = members;
      members = joined(before, `broker-${i}`);
      if (i > 10 && i % 10 !== 0) continue;
      expect(Math.max(...loadsOf(members))).toBeLessThanOrEqual(1.01);
      const moves = movesBetween(HashRing.of(before), HashRing.of(members));
      expect(moves.every(({ to }) => to?.id === `broker-${i}`)).toBe(true);
    }
  });

test('ownership is proportional to weight within 1 %', () => {
  let members: RingMember[] = [];
  for (const [i, weight] of [1, 2, 0.5, 4, 1, 1, 3, 0.25].entries())
    members = joined(members, `${i}`, weight);
  expect(loadsOf(members).filter((load) => Math.abs(load - 1) > 0.01)).toEqual([]);
});

test('a join after a leave reduces the imbalance that the leave caused', () => {
  let members: RingMember[] = [];
  for (let i = 0; i < 10; i++) members = joined(members, `broker-${i}`);
  const left = members.slice(1);
  const again = joined(left, 'broker-10');
  expect(Math.max(...loadsOf(again))).toBeLessThan(Math.max(...loadsOf(left)));
});
