import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { seedList } from '../../../tools/services/seeds.mjs';
import { SeededRandom } from '@ringwatch/kernel/fake';
import type { RingMember } from './hash-ring.ts';
import { changesBetween, emptyMap, nextMap, type PartitionMap } from './partition-map.ts';

const REPLICAS = 3;

const named = (count: number, zones = 1): RingMember[] =>
  Array.from({ length: count }, (_, i) => ({ id: `broker-${i}`, zone: `zone-${i % zones}` }));

function initialMap(members: readonly RingMember[], partitions = 64): PartitionMap {
  return nextMap(emptyMap(partitions), members).map;
}

/** Counts the replicas, or only the leaders, assigned to each member. */
function countsOf(map: PartitionMap, members: readonly RingMember[], leaders = false): number[] {
  const ids = map.replicas.flatMap((set) => (leaders ? set.slice(0, 1) : set));
  return members.map(({ id }) => ids.filter((other) => other === id).length);
}

const spreadOf = (counts: readonly number[]): number => Math.max(...counts) - Math.min(...counts);
const added = (from: PartitionMap, to: PartitionMap): number =>
  changesBetween(from, to).reduce((sum, { add }) => sum + add.length, 0);

describe('a new cluster', () => {
  test.each([1, 2, 3, 4, 5, 7, 12, 20, 50])('of %i members is spread evenly', (count) => {
    const members = named(count, 3);
    const { map, limits } = nextMap(emptyMap(64), members);
    const size = Math.min(REPLICAS, count);
    expect(map.replicas.every((set) => new Set(set).size === size && set.length === size)).toBe(true);
    expect(limits.includes('few_members')).toBe(count < REPLICAS);
    if (count % 3 !== 0 && count > 3) return; // Zone constraints take priority over balance.
    expect(spreadOf(countsOf(map, members))).toBeLessThanOrEqual(1);
    expect(spreadOf(countsOf(map, members, true))).toBeLessThanOrEqual(1);
  });

  test('does not depend on the order of its members', () => {
    expect(initialMap(named(7, 3).toReversed())).toEqual(initialMap(named(7, 3)));
  });
});

test('zone constraints take priority over balance, and `limits` reports the imbalance', () => {
  const members = named(4, 1).map((member, i) => ({ ...member, zone: ['a', 'b', 'c', 'c'][i] as string }));
  const { map, limits } = nextMap(emptyMap(16), members);
  expect(countsOf(map, members)).toEqual([16, 16, 8, 8]);
  expect(limits).toEqual(['uneven']);
});

test('with fewer zones than replicas, the zones are used as evenly as possible', () => {
  const { map, limits } = nextMap(emptyMap(16), named(6, 2));
  const zones = new Set(map.replicas.map((set) => new Set(set.map((id) => Number(id.at(-1)) % 2)).size));
  expect([...zones]).toEqual([2]);
  expect(limits).toEqual(['few_zones']);
});

test('replica counts are proportional to weights', () => {
  const members = named(6).map((member, i) => ({ ...member, weight: i < 2 ? 2 : 1 }));
  expect(countsOf(initialMap(members, 128), members)).toEqual([96, 96, 48, 48, 48, 48]);
});

test('the map for a given member list is stable across versions', () => {
  const golden = JSON.parse(
    readFileSync(new URL('../testdata/map.json', import.meta.url), 'utf8'),
  ) as PartitionMap[];
  const current = initialMap(named(5, 2), 16);
  expect([current, nextMap(current, named(6, 2)).map]).toEqual(golden);
});

describe('a membership change', () => {
  test.each([3, 4, 5, 9, 20])(
    'moves at most one share when a member joins or leaves a cluster of %i',
    (count) => {
      const current = initialMap(named(count));
      const grown = nextMap(current, named(count + 1)).map;
      const share = Math.ceil((64 * REPLICAS) / (count + 1));
      expect(added(current, grown)).toBeLessThanOrEqual(share);
      expect(added(grown, nextMap(grown, named(count)).map)).toBeLessThanOrEqual(share);
    },
  );

  test('that changes no member returns the same map', () => {
    const current = initialMap(named(5, 2));
    expect(nextMap(current, named(5, 2)).map).toBe(current);
  });

  test('keeps the replicas of a down member until another member can replace it', () => {
    const members = named(3);
    const current = initialMap(members);
    const isDown = members.map((member, i) => (i === 0 ? { ...member, state: 'down' as const } : member));
    const { map } = nextMap(current, isDown);
    expect(map.replicas.every((set) => set.length === 3 && set[0] !== 'broker-0')).toBe(true);
    const replaced = nextMap(map, [...isDown, { id: 'broker-3' }]).map;
    expect(replaced.replicas.flat()).not.toContain('broker-0');
    const gone = members.map((member, i) => (i === 0 ? { ...member, state: 'leaving' as const } : member));
    expect(nextMap(current, gone).map.replicas.every((set) => set.length === 2)).toBe(true);
  });
});

test('random joins and leaves keep every set full and balanced', () => {
  for (const seed of seedList('PARTITION_MAP_SEEDS', { quick: 12, full: 60 })) {
    const random = new SeededRandom(seed);
    const pick = (count: number): number => Math.floor(random.next() * count);
    const zones = 1 + pick(4);
    let members = named(3 + pick(5), zones);
    let map = initialMap(members, 32);
    for (let step = 0; step < 12; step++) {
      const isJoin = members.length < 4 || (members.length < 14 && pick(2) === 0);
      const id = `broker-${seed}-${step}`;
      const before = members.length;
      if (isJoin) members = [...members, { id, zone: `zone-${pick(zones)}` }];
      else members = members.toSpliced(pick(members.length), 1);
      const { map: next, limits } = nextMap(map, members);
      const faults: string[] = [];
      const must = (holds: boolean, claim: string): void => {
        if (!holds) faults.push(claim);
      };
      must(
        next.replicas.every((set) => new Set(set).size === REPLICAS),
        'every set is full',
      );
      if (zones === 1) {
        must(limits.length === 0, 'no limit');
        must(spreadOf(countsOf(next, members)) <= 1, 'an even spread of replicas');
        must(spreadOf(countsOf(next, members, true)) <= 1, 'an even spread of leaders');
        const share = Math.ceil((32 * REPLICAS) / Math.max(before, members.length));
        must(added(map, next) <= share + 2, 'few moves');
      }
      expect({ seed, step, counts: countsOf(next, members), faults }).toMatchObject({ faults: [] });
      map = next;
    }
  }
});
