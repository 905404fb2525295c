import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nextStep, type GroupMembers, type MoveStep } from './partition-move.ts';

const group = (voters: string[], learners: string[] = [], leader = 'a', caughtUp = true): GroupMembers => ({
  leader,
  voters,
  learners,
  isCaughtUp: () => caughtUp,
});

interface Case {
  readonly title: string;
  readonly wanted: string;
  readonly following?: string;
  readonly members: GroupMembers;
  readonly step: MoveStep | undefined;
}

test.each<Case>([
  { title: 'nothing to do', wanted: 'abc', members: group(['a', 'b', 'c']), step: undefined },
  {
    title: 'a newcomer is a learner first',
    wanted: 'abd',
    members: group(['a', 'b', 'c']),
    step: { kind: 'add', id: 'd' },
  },
  {
    title: 'a learner that lags has no vote yet',
    wanted: 'abd',
    members: group(['a', 'b', 'c'], ['d'], 'a', false),
    step: { kind: 'wait', id: 'd' },
  },
  {
    title: 'a learner that has everything gets a vote',
    wanted: 'abd',
    members: group(['a', 'b', 'c'], ['d']),
    step: { kind: 'promote', id: 'd' },
  },
  {
    title: 'the other leaves after that',
    wanted: 'abd',
    members: group(['a', 'b', 'c', 'd']),
    step: { kind: 'remove', id: 'c' },
  },
  {
    title: 'a learner of an older map goes',
    wanted: 'abc',
    members: group(['a', 'b', 'c'], ['d'], 'a', false),
    step: { kind: 'remove', id: 'd' },
  },
  {
    title: 'a leader that leaves hands over',
    wanted: 'bcd',
    members: group(['a', 'b', 'c', 'd']),
    step: { kind: 'lead', id: 'b' },
  },
  {
    title: 'the first one should lead',
    wanted: 'bac',
    members: group(['a', 'b', 'c']),
    step: { kind: 'lead', id: 'b' },
  },
  {
    title: 'but not before it has everything',
    wanted: 'bac',
    members: group(['a', 'b', 'c'], [], 'a', false),
    step: undefined,
  },
  {
    title: 'a member that only follows is added, and gets no vote',
    wanted: 'abc',
    following: 'd',
    members: group(['a', 'b', 'c']),
    step: { kind: 'add', id: 'd' },
  },
  {
    title: 'nor is it removed',
    wanted: 'abc',
    following: 'd',
    members: group(['a', 'b', 'c'], ['d']),
    step: undefined,
  },
  {
    title: 'a member that only follows from now on loses its vote',
    wanted: 'abd',
    following: 'c',
    members: group(['a', 'b', 'c', 'd']),
    step: { kind: 'demote', id: 'c' },
  },
])('$title', ({ wanted, following = '', members, step }) => {
  expect(nextStep(wanted.split(''), members, following.split(''))).toEqual(step);
});

/** Applies a step. Learners catch up immediately. */
function after({ voters, learners, leader }: GroupMembers, step: MoveStep): GroupMembers {
  const without = (ids: readonly string[]): string[] => ids.filter((id) => id !== step.id);
  switch (step.kind) {
    case 'add':
      return group([...voters], [...learners, step.id], leader);
    case 'promote':
      return group([...voters, step.id], without(learners), leader);
    case 'demote':
      return group(without(voters), [...learners, step.id], leader);
    case 'remove':
      return group(without(voters), without(learners), leader);
    case 'lead':
      return group([...voters], [...learners], step.id);
    case 'wait':
      return group([...voters], [...learners], leader);
  }
}

test('any voter set converges to any other, never with fewer voters than the smaller set', async () => {
  const set = fc.uniqueArray(fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f', 'g'), {
    minLength: 1,
    maxLength: 5,
  });
  const property = fc.property(set, set, set, (present, wanted, others) => {
    const following = others.filter((id) => !wanted.includes(id));
    let members = group(present, [], present[0]);
    for (let steps = 0; ; steps++) {
      const step = nextStep(wanted, members, following);
      if (step === undefined) break;
      expect(steps).toBeLessThan(30);
      members = after(members, step);
      expect(members.voters.length).toBeGreaterThanOrEqual(Math.min(present.length, wanted.length));
      expect(members.voters).toContain(members.leader);
    }
    expect([members.voters.toSorted(), members.leader]).toEqual([wanted.toSorted(), wanted[0]]);
    expect(members.learners.toSorted()).toEqual(following.toSorted());
  });
  await fc.assert(property, { numRuns: 1_000 });
});
