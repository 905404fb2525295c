import { CLUSTER_VERSION } from './cluster-version.ts';
import { expect, test } from 'vitest';
import { encodeControl, type ControlEntry } from './control-entry.ts';
import { ControlState } from './control-state.ts';

const addresses = { http: '', grpc: '', cluster: '', raft: '' };

function fiveBrokers(): ControlState {
  const members = ['a', 'b', 'c', 'd', 'e'].map((id) => {
    return { id, zone: id, weight: 1, version: CLUSTER_VERSION, addresses };
  });
  const replicas = [
    ['a', 'c', 'd'],
    ['c', 'd', 'e'],
  ];
  return ControlState.founded({ clusterId: 'x', partitions: 2, members, replicas });
}

const apply = (state: ControlState, entry: ControlEntry): string | undefined =>
  state.apply(state.appliedIndex + 1, encodeControl(entry, 5_000))?.reason;

test('a recovery gives up the last copies, and a snapshot keeps the time of an empty restart', () => {
  const before = fiveBrokers();
  apply(before, { kind: 'moved', partition: 1, term: 9, replicas: ['c', 'd', 'e'] });
  const copies = [
    { partition: 0, id: 'a' },
    { partition: 1, id: 'b', isEmpty: true },
  ];
  expect(apply(before, { kind: 'recover', lost: ['c', 'd', 'e'], copies })).toBeUndefined();
  const state = new ControlState(before.snapshot());
  expect([0, 1].map((partition) => [...state.copiesOf(partition)])).toEqual([
    [['a', 'complete']],
    [['b', 'complete']],
  ]);
  expect([0, 1].map((partition) => state.copies?.restartedAtMs(partition))).toEqual([undefined, 5_000]);
  expect(state.members.get('c')).toMatchObject({ state: 'leaving', isForcedOut: true });
  expect(apply(state, { kind: 'moved', partition: 1, term: 1, replicas: ['b'] })).toBeUndefined();
});

test.each([
  ['last_member', ['a', 'b', 'c', 'd', 'e'], []],
  ['no_copy', ['c'], [{ partition: 0, id: 'c' }]],
  ['no_copy', ['c'], [{ partition: 2, id: 'a' }]],
])('an invalid recovery is refused with %s and changes nothing', (reason, lost, copies) => {
  const state = fiveBrokers();
  expect(apply(state, { kind: 'recover', lost, copies })).toBe(reason);
  expect(state.snapshot()).toEqual({ ...fiveBrokers().snapshot(), appliedIndex: 1 });
});
