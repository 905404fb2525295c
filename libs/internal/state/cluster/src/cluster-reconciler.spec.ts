import { FakeClock } from '@ringwatch/kernel/fake';
import { confStateOf } from '@ringwatch/raft';
import { expect, test, vi } from 'vitest';
import { ClusterReconciler } from './cluster-reconciler.ts';
import { encodeControl, type ControlEntry } from './control-entry.ts';
import { ControlState } from './control-state.ts';
import { foundedState, profileOf } from './fake.ts';
import type { MovedGroup } from './group-moves.ts';

const OFFLINE_MS = 8_000;

test('a member that returns while another is being declared down stays active', async () => {
  const ids = ['b1', 'b2', 'b3', 'b4', 'b5'];
  const state = foundedState(ids, 1);
  const clock = new FakeClock();
  const away = new Set(['b4', 'b5']);
  const proposed: ControlEntry[] = [];
  const group = {
    isLeader: true,
    lead: 1,
    term: 1,
    members: confStateOf([1, 2, 3, 4, 5]),
    status: () => Promise.reject(new Error('nothing moves')),
    changeMembers: () => Promise.resolve(),
    transferLeadership: () => Promise.resolve(),
    readIndex: () => Promise.resolve(),
  };
  const propose = async (entry: ControlEntry): Promise<void> => {
    proposed.push(entry);
    away.delete('b5');
  };
  const work = new ClusterReconciler({
    offlineMs: OFFLINE_MS,
    member: profileOf('b1'),
    control: { state, group, timeMs: () => clock.nowMs(), propose },
    partitions: new Map(),
    sights: () => {
      const silentMs = new Map(ids.map((id) => [id, away.has(id) ? 2 * OFFLINE_MS : 0]));
      const there = ids.filter((id) => !away.has(id));
      return new Map(there.map((id) => [id, { atMs: clock.monotonicMs(), silentMs }]));
    },
    clock,
  });
  await work.turn();
  expect(proposed).toEqual([]);
  await clock.advance(OFFLINE_MS);
  await work.turn();
  expect(proposed).toEqual([{ kind: 'state', id: 'b4', state: 'down' }]);
});

test('a member announces its name once', async () => {
  const state = foundedState(['b1', 'b2'], 1);
  const group = {
    isLeader: false,
    lead: 1,
    term: 1,
    members: confStateOf([1, 2]),
    status: () => Promise.reject(new Error('nothing moves')),
    changeMembers: () => Promise.resolve(),
    transferLeadership: () => Promise.resolve(),
    readIndex: () => Promise.resolve(),
  };
  const propose = async (entry: ControlEntry): Promise<void> => {
    state.apply(state.appliedIndex + 1, encodeControl(entry, 0));
  };
  const reconciler = new ClusterReconciler({
    member: { ...profileOf('b2'), name: 'broker-2' },
    control: { state, group, timeMs: () => 0, propose },
    partitions: new Map(),
    sights: () => new Map(),
    clock: new FakeClock(),
  });
  await reconciler.turn();
  await reconciler.turn();
  expect(state.appliedIndex).toBe(1);
  expect(new ControlState(state.snapshot()).members.get('b2')?.name).toBe('broker-2');
});

test.each([
  { voters: [1, 2, 3], isQueried: false },
  { voters: [1, 2], isQueried: true },
])('a pass over the voters $voters queries the Raft thread: $isQueried', async ({ voters, isQueried }) => {
  const state = foundedState(['b1', 'b2', 'b3'], 1);
  const status = vi.fn<MovedGroup['status']>().mockRejectedValue(new Error('no status'));
  const group = {
    isLeader: true,
    lead: 1,
    term: 1,
    members: confStateOf(voters, voters.includes(3) ? [] : [3]),
    status,
    changeMembers: () => Promise.resolve(),
    transferLeadership: () => Promise.resolve(),
    readIndex: () => Promise.resolve(),
  };
  const reconciler = new ClusterReconciler({
    member: profileOf('b1'),
    control: {
      state,
      group: { ...group, isLeader: false },
      timeMs: () => 0,
      propose: () => Promise.resolve(),
    },
    partitions: new Map([[0, group]]),
    sights: () => new Map(),
    clock: new FakeClock(),
  });
  await reconciler.turn().catch(() => undefined);
  expect(status.mock.calls.length > 0).toBe(isQueried);
});
