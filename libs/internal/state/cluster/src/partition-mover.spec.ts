import { confStateOf } from '@ringwatch/raft';
import { expect, test } from 'vitest';
import { encodeControl, type ControlEntry, type CopyState } from './control-entry.ts';
import { ControlState } from './control-state.ts';
import { profileOf } from './fake.ts';
import type { MovedGroup } from './group-moves.ts';
import { PartitionMover } from './partition-mover.ts';

/** Returns partition 0, led by a, whose replica on c (node 3) is assigned to d (node 4). */
function moving() {
  const members = ['a', 'b', 'c', 'd'].map((id) => profileOf(id));
  const state = ControlState.founded({ clusterId: 'c', partitions: 1, members, replicas: [['a', 'b', 'c']] });
  const apply = (entry: ControlEntry): void => {
    const fault = state.apply(state.appliedIndex + 1, encodeControl(entry, 0));
    if (fault !== undefined) throw fault;
  };
  const [voters, learners] = [new Set([1, 2, 3]), new Set<number>()];
  const group: MovedGroup = {
    isLeader: true,
    lead: 1,
    term: 1,
    get members() {
      return confStateOf([...voters], [...learners]);
    },
    status: async () => ({
      hardState: { commit: 9 },
      progress: [1, 2, 3, 4].map((id) => ({ id, match: 9, state: 'StateReplicate', isActive: true })),
    }),
    changeMembers: async ({ type, nodeId }) => {
      for (const nodes of [voters, learners]) nodes.delete(nodeId);
      if (type !== 'ConfChangeRemoveNode') (type === 'ConfChangeAddNode' ? voters : learners).add(nodeId);
    },
    transferLeadership: async () => undefined,
  };
  const control = { state, group, timeMs: () => 0, propose: async (entry: ControlEntry) => apply(entry) };
  const mover = new PartitionMover(control, 0, group);
  const assign = (...ids: string[]): void =>
    apply({ kind: 'map', epoch: state.map.epoch + 1, replicas: [ids] });
  assign('a', 'b', 'd');
  return {
    state,
    control,
    group,
    apply,
    assign,
    report: (copy: CopyState) =>
      apply({ kind: 'copy', id: 'd', partitions: [0], state: copy, afterIndex: state.appliedIndex }),
    /** Runs reconciliation passes, and returns the group's voters and learners. */
    settle: async (): Promise<readonly (readonly number[])[]> => {
      for (let pass = 0; pass < 10; pass++) if ((await mover.step({})) === undefined) await mover.report();
      return [[...voters], [...learners]];
    },
  };
}

test('the target joins once its copy is recorded, and replaces the source once it is complete', async () => {
  const { state, report, settle } = moving();
  expect(await settle()).toEqual([[1, 2, 3], []]);
  report('copying');
  expect(await settle()).toEqual([[1, 2, 3], [4]]);
  expect(state.copies?.isReleasable(0, 'c')).toBe(false);
  report('complete');
  expect(await settle()).toEqual([[1, 2, 4], []]);
  expect(state.copies?.isReleasable(0, 'c')).toBe(true);
});

test('an incomplete target replaces a down voter, which stays a learner until the copy ends', async () => {
  const { apply, report, settle } = moving();
  apply({ kind: 'state', id: 'c', state: 'down' });
  report('copying');
  expect(await settle()).toEqual([[1, 2, 4], [3]]);
  report('complete');
  expect(await settle()).toEqual([[1, 2, 4], []]);
});

test('a cancelled move removes its target', async () => {
  const { state, assign, report, settle } = moving();
  report('copying');
  await settle();
  assign('a', 'b', 'c');
  expect(await settle()).toEqual([[1, 2, 3], []]);
  expect(state.copies?.releasableOn('d')).toEqual([0]);
});

test('the group does not change unless the control group has recorded the change', async () => {
  const { control, group, report, settle } = moving();
  report('copying');
  control.propose = () => Promise.reject(new Error('no quorum'));
  await expect(settle()).rejects.toThrow('no quorum');
  expect(group.members).toEqual(confStateOf([1, 2, 3]));
});
