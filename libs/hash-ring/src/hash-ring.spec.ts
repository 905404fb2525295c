import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { caseCount } from '../../../tools/services/seeds.mjs';
import { HashRing, MEMBERS_MAX, WEIGHT_MAX, type RingMember } from './hash-ring.ts';
import { xxh32 } from './xxh32.ts';

const LOADER = new URL('../../../tools/load-sources.ts', import.meta.url);
const SOURCE_FLAGS = [`--import=${LOADER.href}`, '--conditions=@ringwatch/source'];

const golden = JSON.parse(readFileSync(new URL('../testdata/ring.json', import.meta.url), 'utf8')) as {
  members: RingMember[];
  replicas: Record<string, string[]>;
};

const idsOf = (members: readonly RingMember[]): string[] => members.map((member) => member.id);
const named = (count: number): RingMember[] =>
  Array.from({ length: count }, (_, i) => ({ id: `broker-${i}` }));
const keys = (count: number): string[] => Array.from({ length: count }, (_, i) => `host-${i}.example`);

const memberArb = fc.record({
  id: fc.string({ minLength: 1, maxLength: 6 }),
  weight: fc.constantFrom(0, 0.25, 1, 2),
  zone: fc.constantFrom('a', 'b', 'c'),
});
const membersArb = fc.uniqueArray(memberArb, { selector: (member) => member.id, minLength: 1, maxLength: 8 });
const TOKENS = { tokensPerWeight: 8 };

/** Brute-force reference: orders the members by the clockwise distance from the key to their tokens. */
function walkByDefinition(members: readonly RingMember[], key: string): RingMember[] {
  const position = xxh32(key);
  const tokens = members.flatMap((member) =>
    Array.from({ length: (member.weight ?? 1) * TOKENS.tokensPerWeight }, (_, i) => ({
      member,
      distance: (xxh32(`${member.id}\0${i}`) - position + 2 ** 32) % 2 ** 32,
    })),
  );
  tokens.sort((a, b) => a.distance - b.distance || (a.member.id < b.member.id ? -1 : 1));
  return [...new Set(tokens.map((token) => token.member))];
}

/** Reference for zone awareness: always picks the first member of the walk from a least used zone. */
function replicasByDefinition(members: readonly RingMember[], key: string, count: number): string[] {
  const left = walkByDefinition(members, key);
  const chosen: RingMember[] = [];
  const usedBy = (zone: string | undefined): number => chosen.filter((member) => member.zone === zone).length;
  while (chosen.length < count && left.length > 0) {
    const least = Math.min(...left.map((member) => usedBy(member.zone)));
    chosen.push(
      ...left.splice(
        left.findIndex((member) => usedBy(member.zone) === least),
        1,
      ),
    );
  }
  return idsOf(chosen);
}

test('replica sets match the brute-force reference for any members, weights, zones and keys', async () => {
  const count = fc.integer({ min: 1, max: 9 });
  const property = fc.property(membersArb, fc.string(), count, (members, key, n) => {
    fc.pre(members.some((member) => member.weight > 0));
    const ring = HashRing.of(members, TOKENS);
    expect(idsOf(ring.replicasOf(key, n))).toEqual(replicasByDefinition(members, key, n));
    expect(ring.ownerOf(key)).toEqual(walkByDefinition(members, key)[0]);
  });
  await fc.assert(property, { numRuns: caseCount(500) });
});

describe('determinism', () => {
  test.each(Object.entries(golden.replicas))('%s keeps its stored replica set', (key, replicas) => {
    expect(idsOf(HashRing.of(golden.members).replicasOf(key, 3))).toEqual(replicas);
  });

  test('the order in which members are given does not matter', () => {
    const reversed = HashRing.of(golden.members.toReversed());
    for (const [key, replicas] of Object.entries(golden.replicas)) {
      expect(idsOf(reversed.replicasOf(key, 3))).toEqual(replicas);
    }
  });

  test('another process builds the same ring', () => {
    const entry = JSON.stringify(new URL('./index.ts', import.meta.url).href);
    const program = `
      const { HashRing } = await import(${entry});
      const ring = HashRing.of(${JSON.stringify(golden.members)});
      const keys = ${JSON.stringify(Object.keys(golden.replicas))};
      const sets = keys.map((key) => [key, ring.replicasOf(key, 3).map((member) => member.id)]);
      console.log(JSON.stringify(Object.fromEntries(sets)));`;
    const argv = [...SOURCE_FLAGS, '--input-type=module', '-e', program];
    expect(JSON.parse(execFileSync(process.execPath, argv, { encoding: 'utf8' }))).toEqual(golden.replicas);
  });
});

describe('movement', () => {
  const sample = keys(20_000);
  const ownersOf = (members: readonly RingMember[]): string[] => {
    const ring = HashRing.of(members);
    return sample.map((key) => ring.ownerOf(key).id);
  };

  test('a join moves keys only to the new member, and a weight increase only to the heavier member', () => {
    const before = ownersOf(named(20));
    const joined = ownersOf(named(21));
    const heavier = ownersOf([...named(19), { id: 'broker-19', weight: 2 }]);
    const moved = joined.filter((owner, i) => owner !== before[i]);
    expect(new Set(moved)).toEqual(new Set(['broker-20']));
    expect(new Set(heavier.filter((owner, i) => owner !== before[i]))).toEqual(new Set(['broker-19']));
    expect(moved.length / sample.length).toBeLessThan((1 / 21) * 1.3);
  });

  test('random joins, leaves and weight changes never move a key between unchanged members', () => {
    const random = new SeededRandom(20_261_120);
    let members: readonly RingMember[] = named(5);
    let owners = ownersOf(members);
    for (let step = 0; step < caseCount(60); step++) {
      const changed = `broker-${Math.floor(random.next() * 12)}`;
      const others = members.filter((member) => member.id !== changed);
      const stays = others.length < 2 || random.next() < 0.7;
      members = stays ? [...others, { id: changed, weight: 0.5 + random.next() * 2 }] : others;
      const next = ownersOf(members);
      const needless = next.filter(
        (owner, i) => owner !== owners[i] && owner !== changed && owners[i] !== changed,
      );
      expect(needless).toEqual([]);
      owners = next;
    }
  });
});

describe('balance', () => {
  const loads = (members: readonly RingMember[]): Map<string, number> => {
    const ring = HashRing.of(members);
    const counts = new Map<string, number>();
    for (const key of keys(100_000))
      counts.set(ring.ownerOf(key).id, (counts.get(ring.ownerOf(key).id) ?? 0) + 1);
    return counts;
  };

  test.each([3, 20, 100])('the most loaded of %i members has less than 1.3 times the mean load', (count) => {
    const max = Math.max(...loads(named(count)).values());
    expect(max / (100_000 / count)).toBeLessThan(1.3);
  });

  test('load is proportional to weight, and a member of weight 0 owns no keys', () => {
    const counts = loads([...named(4), { id: 'big', weight: 4 }, { id: 'drained', weight: 0 }]);
    expect(counts.has('drained')).toBe(false);
    expect(Math.abs((counts.get('big') ?? 0) / 100_000 - 0.5)).toBeLessThan(0.05);
  });
});

describe('replicas', () => {
  const zoned = named(9).map((member, i) => ({ ...member, zone: `zone-${i % 3}` }));

  test('three replicas span three zones, and a larger set extends a smaller one', () => {
    const ring = HashRing.of(zoned);
    for (const key of keys(500)) {
      const nine = ring.replicasOf(key, 9);
      expect(new Set(nine.slice(0, 3).map((member) => member.zone)).size).toBe(3);
      expect(new Set(idsOf(nine)).size).toBe(9);
      for (let n = 1; n < 9; n++) expect(ring.replicasOf(key, n)).toEqual(nine.slice(0, n));
    }
  });

  test('a replica count above the member count returns each member once', () => {
    expect(HashRing.of(named(2)).replicasOf('web-1', 3)).toHaveLength(2);
  });
});

describe('invalid rings', () => {
  test.each([
    { title: 'no members', members: [] },
    { title: 'only drained members', members: [{ id: 'a', weight: 0 }] },
  ])('a ring of $title has no owner', ({ members }) => {
    expect(() => HashRing.of(members).ownerOf('web-1')).toThrow(
      expect.objectContaining({ code: 'failed_precondition' }),
    );
  });

  test.each([
    { title: 'a repeated id', members: [{ id: 'a' }, { id: 'a' }] },
    { title: 'an empty id', members: [{ id: '' }] },
    { title: 'a negative weight', members: [{ id: 'a', weight: -1 }] },
    { title: 'a weight that is not a number', members: [{ id: 'a', weight: Number.NaN }] },
    { title: 'a weight above the limit', members: [{ id: 'a', weight: WEIGHT_MAX + 1 }] },
    { title: 'too many members', members: named(MEMBERS_MAX + 1) },
  ])('$title is rejected', ({ members }) => {
    expect(() => HashRing.of(members)).toThrow(expect.objectContaining({ code: 'invalid_argument' }));
  });
});

test('a ring with zones and weights returns an owner and a full replica set', () => {
  const ring = HashRing.of([
    { id: 'broker-1', zone: 'a' },
    { id: 'broker-2', zone: 'b' },
    { id: 'broker-3', zone: 'b', weight: 2 },
  ]);
  expect(ring.ownerOf('web-1').id).toMatch(/^broker-\d$/);
  expect(ring.replicasOf('web-1', 2)).toHaveLength(2);
});

describe('arguments of the wrong type or out of range throw a coded fault', () => {
  const ring = HashRing.of([{ id: 'a' }, { id: 'b' }]);
  const invalidArgument = expect.objectContaining({ code: 'invalid_argument' });

  test.each(['2', NaN, Infinity, -1, 65, null, {}, [2], true, 1n])('weight %s', (weight) => {
    expect(() => HashRing.of([{ id: 'a', weight: weight as number }])).toThrow(invalidArgument);
  });

  test.each([undefined, null, '', 7, {}])('id %j', (id) => {
    expect(() => HashRing.of([{ id: id as string }])).toThrow(invalidArgument);
  });

  test.each([[undefined], [null], ['a'], 'ab', {}, undefined, null])('members %j', (members) => {
    expect(() => HashRing.of(members as never)).toThrow(invalidArgument);
  });

  test.each([0, -1, 1.5, NaN, 5_000, '8', null])('tokensPerWeight %j', (tokensPerWeight) => {
    expect(() => HashRing.of([{ id: 'a' }], { tokensPerWeight: tokensPerWeight as number })).toThrow(
      invalidArgument,
    );
  });

  test('a zone that is not a string', () => {
    expect(() => HashRing.of([{ id: 'a', zone: 1 as unknown as string }])).toThrow(invalidArgument);
  });

  test.each([undefined, null, 1, {}])('the key %j', (key) => {
    expect(() => ring.ownerOf(key as string)).toThrow(invalidArgument);
    expect(() => ring.replicasOf(key as string, 1)).toThrow(invalidArgument);
  });

  test.each([-1, 1.5, NaN, Infinity, '2', undefined, null])('the count %j', (count) => {
    expect(() => ring.replicasOf('k', count as number)).toThrow(invalidArgument);
    expect(() => ring.replicasAt(0, count as number)).toThrow(invalidArgument);
  });

  test.each([-1, 0.5, 2 ** 32, NaN, '7', undefined])('the position %j', (position) => {
    expect(() => ring.ownerAt(position as number)).toThrow(invalidArgument);
    expect(() => ring.replicasAt(position as number, 2)).toThrow(invalidArgument);
  });
});
