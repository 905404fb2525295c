import { describe, expect, test } from 'vitest';
import { changesBetween } from '@ringwatch/hash-ring';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import { encodeControl, type ControlEntry } from './control-entry.ts';
import type { ControlState } from './control-state.ts';
import { controlVotersOf, dutiesOf, withPreferredLeader, planOf } from './duties.ts';
import { foundedState, profileOf } from './fake.ts';
import { nextStep } from './partition-move.ts';

const MINUTE_MS = 60_000;

function apply(state: ControlState, entry: ControlEntry, timeMs: number): void {
  expect(state.apply(state.appliedIndex + 1, encodeControl(entry, timeMs))).toBeUndefined();
}

describe('a member that goes silent', () => {
  test('keeps its partitions for a minute, and loses none if it returns by then', () => {
    const state = foundedState(['a', 'b', 'c', 'd']);
    const { map } = state;
    const [down] = dutiesOf(state, ['d'], MINUTE_MS);
    expect(down).toEqual({ kind: 'state', id: 'd', state: 'down' });
    apply(state, down as ControlEntry, MINUTE_MS);
    expect(dutiesOf(state, ['d'], 2 * MINUTE_MS - 1)).toEqual([]);
    expect(dutiesOf(state, ['d'], 2 * MINUTE_MS)).toMatchObject([{ kind: 'map', epoch: map.epoch + 1 }]);
    apply(state, { kind: 'join', member: profileOf('d') }, 2 * MINUTE_MS);
    expect(dutiesOf(state, [], 2 * MINUTE_MS)).toEqual([]);
  });

  test('in the future loses its partitions after the correction', () => {
    const state = foundedState(['a', 'b', 'c', 'd']);
    apply(state, { kind: 'state', id: 'd', state: 'down' }, 500_000 * MINUTE_MS);
    expect(dutiesOf(state, ['d'], MINUTE_MS)).toMatchObject([{ kind: 'map' }]);
  });

  test('gets no partition until it has been back for a minute', () => {
    const state = foundedState(['a', 'b', 'c', 'd']);
    apply(state, { kind: 'state', id: 'd', state: 'down' }, 0);
    apply(state, dutiesOf(state, [], MINUTE_MS)[0] as ControlEntry, MINUTE_MS);
    expect(state.map.replicas.flat()).not.toContain('d');
    apply(state, { kind: 'join', member: profileOf('d') }, 2 * MINUTE_MS);
    expect(dutiesOf(state, [], 3 * MINUTE_MS - 1)).toEqual([]);
    expect(dutiesOf(state, [], 3 * MINUTE_MS)).toMatchObject([{ kind: 'map' }]);
  });
});

describe('the voters of the control group', () => {
  test('are three live members after each of three replacements', () => {
    const state = foundedState(['a', 'b', 'c']);
    for (const [i, id] of ['a', 'b', 'c'].entries()) {
      apply(state, { kind: 'state', id, state: 'down' }, (i + 1) * MINUTE_MS);
      expect(controlVotersOf(state)).toEqual([i + 2, i + 3, i + 1]);
      apply(state, { kind: 'join', member: profileOf(`new-${id}`) }, (i + 1) * MINUTE_MS);
      expect(controlVotersOf(state)).toEqual([i + 2, i + 3, i + 4]);
    }
  });

  test('are at most five, and include a member again when it returns', () => {
    const state = foundedState(['a', 'b', 'c', 'd', 'e', 'f']);
    expect(controlVotersOf(state)).toEqual([1, 2, 3, 4, 5]);
    for (const id of ['a', 'b']) apply(state, { kind: 'state', id, state: 'down' }, 0);
    expect(controlVotersOf(state)).toEqual([3, 4, 5, 6]);
    apply(state, { kind: 'join', member: profileOf('a') }, 1);
    expect(controlVotersOf(state)).toEqual([1, 3, 4, 5, 6]);
  });
});

test('a new member that goes silent before its first assignment gets no partition', () => {
  const state = foundedState(['a', 'b', 'c']);
  apply(state, { kind: 'join', member: profileOf('d') }, 0);
  apply(state, { kind: 'state', id: 'd', state: 'down' }, MINUTE_MS);
  expect(dutiesOf(state, ['d'], MINUTE_MS)).toEqual([]);
});

test('a leaving member is removed once its partitions have moved', () => {
  const state = foundedState(['a', 'b', 'c', 'd']);
  apply(state, { kind: 'state', id: 'a', state: 'leaving' }, 0);
  apply(state, dutiesOf(state, [], 1)[0] as ControlEntry, 1);
  expect(dutiesOf(state, [], 2)).toEqual([]);
  for (const [partition, replicas] of state.map.replicas.entries())
    apply(state, { kind: 'moved', partition, term: 1, replicas }, 3);
  expect(dutiesOf(state, [], 4)).toEqual([{ kind: 'forget', id: 'a' }]);
});

test('a plan predicts the proposals and leaves the state unchanged', () => {
  const state = foundedState(['a', 'b', 'c', 'd']);
  const { map } = state;
  const entry = { kind: 'state', id: 'a', state: 'leaving' } as const;
  const { changes, limits } = planOf(state, entry);
  expect([state.map, state.members.get('a')?.state]).toEqual([map, 'active']);
  apply(state, entry, 1);
  apply(state, dutiesOf(state, [], 1)[0] as ControlEntry, 1);
  expect([changes, limits]).toEqual([changesBetween(map, state.map), []]);
  expect(planOf(state, { kind: 'weight', id: 'b', weight: 0 }).limits).toContain('few_members');
  expect(() => planOf(state, { kind: 'weight', id: 'b', weight: -1 })).toThrow('weight');
  expect(() => planOf(state, { kind: 'weight', id: 'x', weight: 1 })).toThrow('no member x');
});

test('random joins and departures leave every partition on its assigned members', () => {
  for (let seed = 1; seed <= caseCount(15); seed++) {
    const random = new SeededRandom(seed);
    const pick = <T>(of: readonly T[]): T => of[Math.floor(random.next() * of.length)] as T;
    const state = foundedState(['a', 'b', 'c']);
    const up = new Set(['a', 'b', 'c']);
    let timeMs = 0;
    const leaders = state.map.replicas.map(([leader]) => leader as string);
    const learners = state.map.replicas.map((): string[] => []);
    /** Simulates ten seconds of work by the control group's leader and the partition leaders. */
    const work = (): void => {
      timeMs += 10_000;
      const silent = Array.from(state.members.keys()).filter((id) => !up.has(id));
      for (const duty of dutiesOf(state, silent, timeMs)) apply(state, duty, timeMs);
      for (const [partition, { replicas: voters, term }] of state.placements.entries()) {
        const alive = voters.filter((id) => up.has(id));
        if (alive.length <= voters.length / 2) continue;
        const before = leaders[partition] as string;
        const leader = alive.includes(before) ? before : (alive[0] as string);
        leaders[partition] = leader;
        const view = {
          leader,
          voters,
          learners: learners[partition] as string[],
          isCaughtUp: (id: string) => up.has(id),
        };
        const step = nextStep(state.map.replicas[partition] as readonly string[], view);
        if (step === undefined || step.kind === 'wait') continue;
        if (step.kind === 'lead') {
          leaders[partition] = step.id;
          continue;
        }
        learners[partition] = step.kind === 'add' ? [step.id] : [];
        const others = voters.filter((id) => id !== step.id);
        const replicas =
          step.kind === 'promote' ? [...others, step.id] : step.kind === 'remove' ? others : voters;
        if (replicas !== voters) apply(state, { kind: 'moved', partition, term, replicas }, timeMs);
      }
    };
    for (let i = 0; i < 60; i++) {
      const down = Array.from(state.members.keys()).filter((id) => !up.has(id));
      const chance = random.next();
      if (chance < 0.1 && state.members.size < 8) {
        up.add(`n${i}`);
        apply(state, { kind: 'join', member: profileOf(`n${i}`) }, timeMs);
      } else if (chance < 0.2 && down.length === 0) up.delete(pick([...up]));
      else if (chance < 0.5 && down.length > 0) {
        up.add(down[0] as string);
        apply(state, { kind: 'join', member: profileOf(down[0] as string) }, timeMs);
      }
      work();
    }
    for (let i = 0; i < 100; i++) work();
    const placements = state.placements.map(({ replicas }) => replicas.toSorted());
    const wanted = state.map.replicas.map((ids) => ids.toSorted());
    expect({ seed, placements }).toEqual({ seed, placements: wanted });
    expect({ seed, isFull: placements.every((ids) => ids.length === 3) }).toEqual({ seed, isFull: true });
  }
});

test('a voter can take over leadership, and gives up any partition beyond its share', () => {
  const state = foundedState(['a', 'b', 'c', 'd'], 8);
  const leads = (id: string): number => state.map.replicas.filter(([first]) => first === id).length;
  const partition = state.map.replicas.findIndex(
    ([first, ...others]) => first !== 'a' && others.includes('a'),
  );
  const before = state.map.replicas[partition]?.[0] as string;
  apply(state, withPreferredLeader(state, partition, 'a'), 1);
  expect([state.map.replicas[partition]?.[0], leads('a'), leads(before)]).toEqual(['a', 2, 2]);
  expect(dutiesOf(state, [], 2)).toEqual([]);
  const strange = state.map.replicas.findIndex((ids) => !ids.includes('a'));
  for (const other of [strange, 99])
    expect(() => withPreferredLeader(state, other, 'a')).toThrow('is not a voter');
});
