/**
 * Generates tokens that balance a ring. A joining member takes over the excess that each existing member owns
 * above its fair share, like the spread-minimising generator of Grafana's dskit.
 *
 * 1. After any number of joins each member owns its share within 1 %, and keys move only to new members.
 * 2. The tokens depend on the join order, so the caller must store them with the members.
 */
import { checkInteger } from '@ringwatch/kernel';
import { HashRing, type RingMember, type RingRange } from './hash-ring.ts';
import { RING_SIZE } from './partition.ts';

const TOKENS = 256;
const TOKENS_MAX = 4_096;

/**
 * Returns tokens for a new member of weight `weight`. All existing `members` must have tokens from this
 * function.
 * @param count approximate number of tokens, 1 to 4,096.
 * @throws {Fault} the same faults as {@link HashRing.of}.
 */
export function spreadTokens(members: readonly RingMember[], weight = 1, count = TOKENS): readonly number[] {
  checkInteger('count', count, { min: 1, max: TOKENS_MAX });
  const ring = HashRing.of(members);
  const ranges = new Map<string, RingRange[]>();
  for (const range of ring.ranges()) {
    const known = ranges.get(range.owner.id);
    if (known === undefined) ranges.set(range.owner.id, [range]);
    else known.push(range);
  }
  if (ranges.size === 0) return Array.from({ length: count }, (_, i) => Math.floor((i * RING_SIZE) / count));
  const total = ring.members.reduce((sum, member) => sum + (member.weight ?? 1), weight);
  const surplus = new Map<string, number>();
  for (const { id, weight: share = 1 } of ring.members) {
    const owned = (ranges.get(id) ?? []).reduce((sum, range) => sum + sizeOf(range), 0);
    surplus.set(id, Math.max(0, owned - (RING_SIZE * share) / total));
  }
  const left = [...surplus.values()].reduce((sum, size) => sum + size, 0);
  // If some members are below their share, the total surplus exceeds the new member's share: scale it down.
  const part = Math.min(1, (RING_SIZE * weight) / total / left);
  return [...surplus].flatMap(([id, size]) => {
    if (size === 0) return [];
    const tokens = Math.max(1, Math.round((count * size) / left));
    return splitRanges(ranges.get(id) as readonly RingRange[], size * part, tokens);
  });
}

/**
 * Returns tokens that split `size` positions off the largest `ranges`, in equal parts. Uses `count` ranges,
 * or more if that is needed to leave about half of each range to its owner.
 */
function splitRanges(ranges: readonly RingRange[], size: number, count: number): number[] {
  const sorted = ranges.toSorted((a, b) => sizeOf(b) - sizeOf(a) || a.start - b.start);
  let sum = 0;
  const largest = sorted.filter((range, i) => {
    const isNeeded = i < count || sum < 2 * size;
    sum += sizeOf(range);
    return isNeeded;
  });
  const tokens: number[] = [];
  let left = Math.round(size);
  // Split the smallest range first, so that the larger ranges can make up any shortfall.
  for (const [i, range] of largest.toReversed().entries()) {
    const taken = Math.min(sizeOf(range) - 1, Math.round(left / (largest.length - i)));
    if (taken <= 0) continue;
    tokens.push(range.start + taken - 1);
    left -= taken;
  }
  return tokens;
}

function sizeOf({ start, end }: RingRange): number {
  return end - start + 1;
}
