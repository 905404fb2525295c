import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { HashRing, type RingMember } from './hash-ring.ts';
import { RING_SIZE } from './partition.ts';
import { movesBetween } from './ring-moves.ts';

const TOKENS = { tokensPerWeight: 3 };
const membersArb = fc.uniqueArray(
  fc.record({ id: fc.constantFrom('a', 'b', 'c', 'd', 'e'), weight: fc.constantFrom(0.5, 1, 2) }),
  { selector: ({ id }) => id, minLength: 1 },
);

test('ranges cover the ring once and name the owner of each position', async () => {
  const property = fc.property(membersArb, (members) => {
    const ring = HashRing.of(members, TOKENS);
    let next = 0;
    for (const { start, end, owner } of ring.ranges()) {
      expect(start).toBe(next);
      expect([ring.ownerAt(start), ring.ownerAt(end)]).toEqual([owner, owner]);
      next = end + 1;
    }
    expect(next).toBe(RING_SIZE);
  });
  await fc.assert(property);
});

test('moves cover exactly the positions whose owner differs between two rings', async () => {
  const positions = fc.array(fc.integer({ min: 0, max: RING_SIZE - 1 }), { minLength: 20 });
  const property = fc.property(membersArb, membersArb, positions, (before, after, samples) => {
    const [from, to] = [HashRing.of(before, TOKENS), HashRing.of(after, TOKENS)];
    const moves = movesBetween(from, to);
    for (const position of [...samples, ...moves.flatMap(({ start, end }) => [start, end])]) {
      const move = moves.find(({ start, end }) => start <= position && position <= end);
      const [old, next] = [from.ownerAt(position).id, to.ownerAt(position).id];
      expect([move?.from?.id, move?.to?.id]).toEqual(old === next ? [undefined, undefined] : [old, next]);
    }
  });
  await fc.assert(property);
});

test('moves from an empty ring have no previous owner', () => {
  const members: RingMember[] = [{ id: 'a' }];
  const moves = movesBetween(HashRing.of([]), HashRing.of(members));
  expect(moves).toEqual([{ start: 0, end: RING_SIZE - 1, from: undefined, to: members[0] }]);
});
